"""Keep the temporary files of this program, and of those that it starts, in one folder. Remove it at the end.

A killed program leaves its folder. The next program removes it, because the lock on it is free.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

_PREFIX = "utopia-run-"
_SECONDS = 3.0  # that stopped programs may still write into the folder
_VARIABLE = "TMPDIR"


class _Open(NamedTuple):
    folder: Path
    lock: int  # descriptor
    variable: str | None  # the value before
    python: str | None  # the same for Python's own setting


_open: list[_Open] = []  # at most one


def begin() -> None:
    """Create the folder, and use it for temporary files. Remove folders of killed programs."""
    import tempfile

    before = os.environ.get(_VARIABLE), tempfile.tempdir
    base = Path(tempfile.gettempdir())
    for left in base.glob(f"{_PREFIX}*"):
        with suppress(OSError):  # its program still runs, or it belongs to another user
            os.close(_lock(left))
            _remove(left)
    new = Path(tempfile.mkdtemp(prefix="utopia-new-"))
    lock = _lock(new)  # before it has the name that others look for
    folder = new.rename(base / new.name.replace("utopia-new-", _PREFIX))
    folder.chmod(0o711)  # apt has a user of its own, who must reach files below
    _open.append(_Open(folder, lock, *before))
    os.environ[_VARIABLE] = tempfile.tempdir = str(folder)


def end() -> None:
    """Remove the folder, if there is one. Programs that were asked to stop may still write for a moment."""
    if not _open:
        return
    import tempfile

    folder, lock, variable, tempfile.tempdir = _open.pop()
    os.environ.pop(_VARIABLE, None)
    if variable is not None:
        os.environ[_VARIABLE] = variable
    deadline = time.monotonic() + _SECONDS
    while not _remove(folder) and time.monotonic() < deadline:
        time.sleep(0.05)
    os.close(lock)


def environment() -> dict[str, str]:
    """Return the environment for a program that continues after this one."""
    variables = dict(os.environ)
    if _open:
        variables[_VARIABLE] = str(_open[0].folder.parent)
    return variables


def daemon_environment() -> dict[str, str]:
    """Return the environment for a daemon of the system. The folders of this login may be removed at its end."""
    return {name: value for name, value in os.environ.items() if name not in (_VARIABLE, "XDG_RUNTIME_DIR")}


def _lock(folder: Path) -> int:
    """Lock the folder, and return its descriptor. Raise OSError if another process has the lock."""
    import fcntl

    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        os.close(descriptor)
        raise
    return descriptor


def _remove(folder: Path) -> bool:
    """Remove the folder. Return whether it is gone."""
    with suppress(OSError):
        folder.rmdir()
        return True
    import shutil
    import subprocess

    # Programs that a killed run has started may still write. They cannot find the folder under its new name.
    old = folder.with_suffix(".old")
    with suppress(FileNotFoundError):  # a new attempt
        folder.rename(old)
    # An image that is being built may have mounts of this machine's own folders. `rm` leaves them alone.
    words = ["rm", "-rf", *(["--one-file-system"] if shutil.which("apt-get") else []), str(old)]  # only GNU has it
    subprocess.run(words, capture_output=True, check=False)
    return not old.exists()
