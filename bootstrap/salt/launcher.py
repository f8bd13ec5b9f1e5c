"""Start Salt's master, API or minion with our workarounds for the pinned Salt. Runs in Salt's own Python.

A node has this file under the name of each program. A patch needs a fault of Salt, or must save 5 % of the
CPU time of a second run. None touches tokens, keys or pillar data: it could hide a security fix.
"""

from __future__ import annotations

import ctypes
import gc
import importlib
import os
import ssl
import sys
import sysconfig
from collections.abc import Callable
from pathlib import Path
from typing import Any

_SCAN_OPTIONS = ("cython_enable", "enable_zip_modules", "optimization_order")
_SCAN_RESULTS = ("file_mapping", "suffix_map", "suffix_order")
_NEW_OBJECTS = 5000  # between two collections


def clear_errors_before_io() -> None:
    """Empty the thread's queue before each read and write, as OpenSSL's manual demands (CPython issue 148594).

    On Debian 13, a write to a closed connection leaves an error there. From then on, the thread drops each request that
    it has to wait for. Each run closes its event stream, so all threads of the API would soon be affected.
    """
    # The library that Python uses. A built-in module has no file; None then means the program itself.
    clear = ctypes.CDLL(getattr(sys.modules["_ssl"], "__file__", None)).ERR_clear_error

    def clearing(method: Callable[..., Any]) -> Callable[..., Any]:
        def call(*args: Any, **options: Any) -> Any:
            clear()
            return method(*args, **options)

        return call

    for name in ("read", "send"):  # recv, recv_into and sendall call these
        setattr(ssl.SSLSocket, name, clearing(getattr(ssl.SSLSocket, name)))


def _remember_modules() -> None:
    """Let Salt search its folders of modules only if they have other files. It does so dozens of times for each job."""
    loaders = importlib.import_module("salt.loader.lazy").LazyLoader
    scan = loaders._refresh_file_mapping
    known: dict[str, tuple[list[set[str]], list[Any]]] = {}
    own, fixed = f"{sysconfig.get_path('purelib')}/salt/", set[str]()  # a new Salt is restarted

    def refresh(loader: Any) -> None:
        options = [loader.opts.get(name) for name in _SCAN_OPTIONS]
        kind = repr((loader.module_dirs, sorted(loader.disabled), loader.static_modules, options))
        files = [fixed if folder.startswith(own) else _names(folder) for folder in loader.module_dirs]
        if (before := known.get(kind)) and before[0] == files:
            for name, result in zip(_SCAN_RESULTS, before[1], strict=True):
                setattr(loader, name, result.copy())
        else:
            scan(loader)
            known[kind] = files, [getattr(loader, name).copy() for name in _SCAN_RESULTS]

    loaders._refresh_file_mapping = refresh


def _names(folder: str) -> set[str]:
    try:
        return set(os.listdir(folder)) - {"__pycache__"}  # noqa: PTH208 - paths would cost what this saves
    except OSError:  # Salt skips such a folder too
        return set()


def _count_no_options() -> None:
    """For each `if opts:`, Salt would look up all of its 350 options."""
    importlib.import_module("salt.utils.optsdict").OptsDict.__bool__ = lambda opts: "id" in opts or len(opts) > 0


def _import_salt() -> Any:
    """Return Salt's programs. The garbage collector leaves modules alone, and in a job all that it has inherited."""
    gc.disable()
    sys.modules["git"] = None  # type: ignore[assignment]  # only for gitfs, and its import starts a program
    scripts = importlib.import_module("salt.scripts")
    importlib.import_module("salt.minion")
    gc.freeze()
    gc.set_threshold(_NEW_OBJECTS)
    gc.enable()
    os.register_at_fork(after_in_child=gc.freeze)
    return scripts


def _main(program: str) -> Any:
    scripts = _import_salt()
    _remember_modules()
    _count_no_options()
    if program == "salt-api":
        clear_errors_before_io()
    return getattr(scripts, program.replace("-", "_"))()


if __name__ == "__main__":
    sys.exit(_main(Path(sys.argv[0]).name))
