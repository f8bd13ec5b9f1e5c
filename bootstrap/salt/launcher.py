"""Start Salt's master, API or minion with our workarounds for the pinned Salt. Runs in Salt's own Python.

A node has this file under the name of each program.
"""

from __future__ import annotations

import copy
import ctypes
import functools
import gc
import importlib
import json
import os
import ssl
import sys
import sysconfig
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

_PILLAR_OPTIONS = ("ext_pillar", "decrypt_pillar", "minion_data_cache", "pillar_opts", "pillar_merge_lists")
_SCAN_OPTIONS = ("cython_enable", "enable_zip_modules", "optimization_order")
_SCAN_RESULTS = ("file_mapping", "suffix_map", "suffix_order")
_OF_JOBS = ("salt.state", "salt.utils.state", "salt.utils.systemd", "salt.utils.pkg.deb", "salt.modules.file")
_LONG_ARGUMENTS = ("states.apply", "peers.update")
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


def _read_pillars_directly(root: str = "/srv/utopia/pillar") -> None:
    """Let the master merge a node's two JSON files itself. For each job of each node, Salt would set up its loaders.

    With other options or a damaged file, Salt still does the work. It has verified the id against the minion's key.
    """
    master, verify, merging = map(
        importlib.import_module, ("salt.master", "salt.utils.verify", "salt.utils.dictupdate")
    )
    compiled = master.AESFuncs._sync_pillar

    def pillar(functions: Any, load: dict[str, Any]) -> Any:
        opts, found = functions.opts, dict[str, Any]()
        special = any(map(opts.get, _PILLAR_OPTIONS)) or load.get("ext") or load.get("pillarenv")
        if special or opts["pillar_roots"] != {"base": [root]} or not verify.valid_id(opts, load.get("id")):
            return compiled(functions, load)
        try:
            for name in ("cluster", f"nodes/{load['id']}"):
                merging.update(found, json.loads(Path(root, f"{name}.sls").read_bytes().removeprefix(b"#!json")))
        except (OSError, ValueError, TypeError):
            return compiled(functions, load)
        return merging.update(found, load.get("pillar_override") or {})

    master.AESFuncs._sync_pillar = pillar


def _shorten_returns() -> None:
    """Let the master drop the arguments that a return repeats. Five processes would decode up to 40 kB for each node.

    The job's own record and event have them. A job that a node has started itself has neither.
    """
    jobs: Any = importlib.import_module("salt.utils.job")
    store = jobs.store_job

    def store_shorter(opts: Any, load: dict[str, Any], *args: Any, **options: Any) -> Any:
        if load.get("fun") in _LONG_ARGUMENTS and load.get("jid") != "req":
            load["fun_args"] = [each for each in load.get("fun_args", ()) if isinstance(each, str)]
        return store(opts, load, *args, **options)

    jobs.store_job = store_shorter


def _read_tokens_directly(config: str = "/etc/salt/master") -> None:
    """Let the API check a token with the master's function and store. For each event, it would connect and ask."""
    auth, configs = map(importlib.import_module, ("salt.auth", "salt.config"))
    store, lock = functools.cache(lambda: auth.LoadAuth(configs.master_config(config))), threading.Lock()

    def token(_resolver: Any, name: str) -> Any:
        with lock:  # Salt's loaders are not safe for threads
            return store().get_tok(name)

    auth.Resolver.get_token = token


def _names(folder: str) -> set[str]:
    try:
        return set(os.listdir(folder)) - {"__pycache__"}  # noqa: PTH208 - paths would cost what this saves
    except OSError:  # Salt skips such a folder too
        return set()


def _remember_extensions() -> None:
    """Let Salt read the entry points of all packages only if pip has changed some."""
    points: Any = importlib.import_module("salt.utils.entrypoints")
    read, packages = points.iter_entry_points, Path(sysconfig.get_path("purelib"))
    known = functools.lru_cache(lambda _changed, group, name: read(group, name))
    points.iter_entry_points = lambda group, name=None: known(packages.stat().st_mtime_ns, group, name)


def _remember_keys() -> None:
    """Let Salt check the primes of a private key once. It does so for each connection, which takes 80 ms."""
    keys = importlib.import_module("salt.crypt").PrivateKey
    load = keys.__init__

    @functools.lru_cache(maxsize=8)
    def loaded(*args: Any, **options: Any) -> Any:
        key = object.__new__(keys)
        load(key, *args, **options)
        return vars(key)

    keys.__init__ = lambda key, *args, **options: key.__dict__.update(loaded(*args, **options))


def _remember_grains() -> None:
    """Let the master collect the facts of its machine once, not several times in each process. No state sees them."""
    loader: Any = importlib.import_module("salt.loader")
    collect, known = loader.grains, {}

    def grains(opts: Any, *args: Any, **options: Any) -> Any:
        if (name := opts.get("id")) not in known or args or options:
            known[name] = collect(opts, *args, **options)
        return copy.deepcopy(known[name])

    loader.grains = grains


def _count_no_options() -> None:
    """For each `if opts:`, Salt would look up all of its 350 options."""
    importlib.import_module("salt.utils.optsdict").OptsDict.__bool__ = lambda opts: "id" in opts or len(opts) > 0


def _prepare_jobs() -> None:
    """Let the minion import and search once what each job, a copy of its process, would need."""
    minions, loader = importlib.import_module("salt.minion").Minion, importlib.import_module("salt.loader")
    set_up = minions._setup_core

    def set_up_more(minion: Any) -> None:
        set_up(minion)
        for name in _OF_JOBS:
            importlib.import_module(name)
        loader.states(minion.opts, minion.functions, minion.utils, loader.serializers(minion.opts))
        loader.render(minion.opts, minion.functions)
        loader.proxy(minion.opts)

    minions._setup_core = set_up_more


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
    _remember_extensions()
    _remember_keys()
    _count_no_options()
    if program == "salt-minion":
        _prepare_jobs()
    else:
        _remember_grains()
    if program == "salt-master":
        _read_pillars_directly()
        _shorten_returns()
    if program == "salt-api":
        clear_errors_before_io()
        _read_tokens_directly()
    return getattr(scripts, program.replace("-", "_"))()


if __name__ == "__main__":
    sys.exit(_main(Path(sys.argv[0]).name))
