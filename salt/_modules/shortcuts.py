"""Spare a run of states the compiling of our templates. Every state is still rendered and checked.

The replacement holds in the process of one job, until its run ends.
"""

import contextlib
import hashlib
import marshal
import sys
from pathlib import Path

import jinja2
import salt.utils.atomicfile
import salt.version

_OPERATORS = "site/"  # their templates may have secrets, or filters such as `strftime` that Jinja calls as it compiles
_VERSIONS = hashlib.sha256(f"{salt.version.__version__} {jinja2.__version__} {sys.version}".encode()).digest()
_HEAD = 2 * len(_VERSIONS)


@contextlib.contextmanager
def taken(sums):
    """Reuse compiled templates inside the block. `sums`: path -> SHA-256 of all files that the master serves."""
    roles = tuple(path.removesuffix("role.yaml") for path in sums if path.endswith("/role.yaml"))  # also theirs
    sums = {path: digest for path, digest in sums.items() if not path.startswith(roles)}
    ours = {digest for path, digest in sums.items() if not path.startswith(_OPERATORS)}
    compile_anew = jinja2.Environment.compile
    with _kept("utopia-templates", lambda key: key[0] in ours) as templates:
        jinja2.Environment.compile = _compiling_once(compile_anew, templates, ours)
        try:
            yield
        finally:
            jinja2.Environment.compile = compile_anew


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
