"""Read sudo's password from a prompt or a 0600 file, keep it in memory, and send it on stdin only.

`driver.sudo_password` is "ask" or the path of a file. Child processes without a terminal receive typed passwords
through an inherited pipe.
"""

from __future__ import annotations

import contextlib
import json
import os
import stat
import threading
from collections.abc import Iterable, Iterator
from pathlib import Path

from bootstrap.base import terminal
from bootstrap.base.errors import SudoError
from utopia_lib.base import reading_files

ASK = "ask"
PIPE_VARIABLE = "UTOPIA_SUDO_PIPE"  # contains the number of a file descriptor, never a password
MARK = "end-of-sudo-password"
# `sudo -k` always asks, so the password never becomes part of the command's own input. If
# sudo needs no password, the loop skips it: the command's input starts after the mark.
AS_ROOT = (
    "sudo",
    "-k",
    "-S",
    "-p",
    "",
    "sh",
    "-c",
    f'while IFS= read -r line && [ "$line" != {MARK} ]; do :; done; exec "$@"',
    "sh",
)
PROBE = "sudo -k -S -p '' true"  # the only input is the password, so a wrong one is tried once and nothing else is sent

_known: dict[str, str] = {}
_lock = threading.Lock()


def of(source: str) -> str:
    """Return the password. Raise SudoError if there is none."""
    with _lock:
        if source not in _known:
            _known.update(_inherited())
        if source not in _known:
            _known[source] = _asked() if source == ASK else _read(Path(source))
        return _known[source]


def before_input(source: str) -> bytes:
    """Return the input that a command with AS_ROOT reads before its own input."""
    return f"{of(source)}\n{MARK}\n".encode()


@contextlib.contextmanager
def handed_over(sources: Iterable[str]) -> Iterator[tuple[int, ...]]:
    """Yield file descriptors for `pass_fds` of a child that needs typed passwords; () if there are none.

    The caller sets PIPE_VARIABLE to the first descriptor, so that the child finds them.
    """
    if ASK not in set(sources):
        yield ()
        return
    answers = json.dumps({ASK: of(ASK)}).encode()
    reading, writing = os.pipe()
    try:
        os.write(writing, answers)
        os.close(writing)
        yield (reading,)
    finally:
        os.close(reading)


def _inherited() -> dict[str, str]:
    number = os.environ.pop(PIPE_VARIABLE, "")
    if not number:
        return {}
    with os.fdopen(int(number), "rb") as pipe:
        return dict(json.loads(pipe.read()))


def _asked() -> str:
    answer = terminal.secret("sudo password of the hosts: ")
    if answer is None:
        raise SudoError(
            "sudo's password is to be asked for, and there is no terminal",
            where="driver.sudo_password: ask",
            next_step="run it in a terminal, or write the password into a file of mode 0600 and its path into"
            " driver.sudo_password",
        )
    return answer


def _read(path: Path) -> str:
    try:
        facts = path.stat()
        password = reading_files.one_line(path)
    except OSError as error:
        raise SudoError(
            f"the file with sudo's password cannot be read: {error.strerror or error}",
            where=str(path),
            next_step="write the password there (one line, mode 0600), or set driver.sudo_password: ask",
        ) from error
    if facts.st_mode & (stat.S_IRWXG | stat.S_IRWXO):
        raise SudoError(
            "the file with sudo's password can be read by others",
            where=f"{path}, mode {stat.S_IMODE(facts.st_mode):04o}",
            next_step=f"chmod 600 {path}; and think about whether the password is still a secret",
        )
    return password
