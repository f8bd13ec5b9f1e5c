"""Spare a run of states the work that the pinned Salt repeats. Every state is still rendered and checked.

The replacements hold in the process of one job, until its run ends.
"""

import contextlib
import functools
import gc
import hashlib
import inspect
import marshal
import os
import sys
import time
from pathlib import Path

import jinja2
import salt.state
import salt.utils.args
import salt.utils.atomicfile
import salt.utils.hashutils
import salt.version

ARTIFACTS = "/var/cache/utopia/artifacts/"
QUIET_SECONDS = 2  # a second write within one tick of the file system's clock would leave the same times
_OPERATORS = "site/"  # their templates may have secrets, or filters such as `strftime` that Jinja calls as it compiles
_VERSIONS = hashlib.sha256(f"{salt.version.__version__} {jinja2.__version__} {sys.version}".encode()).digest()
_HEAD = 2 * len(_VERSIONS)
_OBJECTS = 200_000  # new ones between two collections of garbage


@contextlib.contextmanager
def taken(sums, test):
    """Take the shortcuts inside the block. `sums`: path -> SHA-256 of all files that the master serves."""
    ours = {digest for path, digest in sums.items() if not path.startswith(_OPERATORS)}
    with contextlib.ExitStack() as stack:

        def replace(owner, name, make, *args):
            stack.callback(setattr, owner, name, getattr(owner, name))
            setattr(owner, name, make(getattr(owner, name), *args))

        stack.callback(gc.set_threshold, *gc.get_threshold())
        gc.set_threshold(_OBJECTS)
        templates = stack.enter_context(_kept("utopia-templates", lambda key: key[0] in ours))
        digests = stack.enter_context(_kept("utopia-digests", lambda key: Path(key[0]).exists()))
        replace(jinja2.Environment, "compile", _compiling_once, templates, ours)
        replace(salt.utils.hashutils, "get_hash", _hashing_once, digests, test)
        replace(salt.utils.args, "get_function_argspec", _inspecting_once)
        replace(salt.state.State, "format_slots", _only_with_slots)
        yield


def _compiling_once(compile_anew, known, ours):
    """Keep the code of our templates, by their text. What they render is never kept: it has secrets."""

    def compiled(environment, source, *names, **how):
        digest = hashlib.sha256(source.encode()).hexdigest() if isinstance(source, str) else ""
        if how or digest not in ours:
            return compile_anew(environment, source, *names, **how)
        settings = [value for value in vars(environment).values() if isinstance(value, str | bool | None)]
        key = digest, repr((names, settings))
        if key not in known:
            known[key] = compile_anew(environment, source, *names)
        return known[key]

    return compiled


def _hashing_once(hash_anew, known, test):
    """Let a dry run read an artifact only if the kernel has recorded a change. A real run, which uses it, reads it."""

    def hashed(path, form="sha256", *args, **options):
        if not str(path).startswith(ARTIFACTS):
            return hash_anew(path, form, *args, **options)
        found, key = Path(path).stat(), (os.fspath(path), form)
        version = found.st_ino, found.st_size, found.st_mtime_ns, found.st_ctime_ns  # `touch` cannot set ctime
        if test and key in known and known[key][0] == version:
            return known[key][1]
        is_quiet = time.time() - found.st_ctime > QUIET_SECONDS
        digest = hash_anew(path, form, *args, **options)
        if is_quiet:
            known[key] = version, digest
        return digest

    return hashed


def _inspecting_once(inspect_anew):
    known = functools.cache(inspect_anew)

    def inspected(func, is_class_method=None):
        plain = inspect.unwrap(func)
        found = (known if inspect.isfunction(plain) else inspect_anew)(plain, is_class_method)
        return found._replace(args=list(found.args))

    return inspected


def _only_with_slots(format_slots):
    """Salt copies every argument of every state to look for a slot."""
    return lambda state, cdata: format_slots(state, cdata) if "__slot__:" in repr(cdata) else None


@contextlib.contextmanager
def _kept(name, is_needed):
    """Yield a dict that later runs get again. Its file lies beside Salt's modules, where only root can write."""
    path = Path(__opts__["cachedir"], name)
    before = _read(path)
    known = dict(before)
    yield known
    if known != before:
        both = _read(path) | known  # another run may have ended while this one waited
        content = marshal.dumps({key: value for key, value in both.items() if is_needed(key)})
        # A full disk must not hide the results of the states. Without the file, the next run is only slower.
        with contextlib.suppress(OSError), salt.utils.atomicfile.atomic_open(str(path), "wb") as file:
            file.write(_head(content) + content)


def _read(path):
    file = path.read_bytes() if path.exists() else b""
    return marshal.loads(file[_HEAD:]) if file[:_HEAD] == _head(file[_HEAD:]) else {}  # noqa: S302 - root's own file


def _head(content):
    return _VERSIONS + hashlib.sha256(content).digest()
