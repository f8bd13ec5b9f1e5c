"""Run the `docker` program, or `podman` where there is none."""

from __future__ import annotations

import functools
import io
import json
import os
import re
import shutil
import subprocess
import tempfile
from collections import deque
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import IO, Any, cast

from utopia.client.screen import redrawing
from utopia_lib.base.errors import Exit, UtopiaError

Show = Callable[[str], None]  # gets each line of progress

PLATFORM = "linux/amd64"  # of the hosts
_LINES = 15  # of the output that an error shows
_ADVICE = {  # a part of the output -> the next step
    "buildx component is missing": "install Docker's plugin buildx: build secrets need BuildKit",
    "requires BuildKit": "install Docker's plugin buildx, and set DOCKER_BUILDKIT=1",
    "manifest unknown": "check the name and the tag of the image, or push it",
    "x509: ": "let Docker or Podman trust the CA of that registry",
}


def silent(_line: str) -> None:
    """Show no progress."""


def program() -> str:
    """Return the path of the program. Raise UtopiaError if there is none."""
    found = shutil.which("docker") or shutil.which("podman")
    if found is None:
        raise _no_engine("neither `docker` nor `podman` is installed", "install Docker")
    return found


def command_name() -> str:
    """Return the program's name, for commands that a message suggests."""
    return "podman" if shutil.which("podman") and not shutil.which("docker") else "docker"


def is_podman() -> bool:
    """Return whether the program is Podman, which may be installed under the name `docker`."""
    return not _version(program()).startswith("Docker version")


def run(words: Sequence[str], *, what: str, environment: Mapping[str, str] | None = None) -> str:
    """Return the output of `docker WORDS`. `what` names the step in an error: "the image cannot be built"."""
    result = attempt(words, environment=environment)
    if result.returncode:
        raise _failed(what, result.stderr.strip().splitlines()[-_LINES:])
    return result.stdout


def attempt(
    words: Sequence[str], *, environment: Mapping[str, str] | None = None, seconds: float | None = None
) -> subprocess.CompletedProcess[str]:
    """Return the result of `docker WORDS`, also if it failed.

    Raise UtopiaError if there is no Docker engine, and subprocess.TimeoutExpired after `seconds`.
    """
    result = _result([program(), *words], environment, seconds)
    if result.returncode:
        _check_engine()
    return result


def pipe(words: Sequence[str], *, pieces: Iterable[bytes] = (), output: IO[bytes] | None = None, what: str) -> None:
    """Run `docker WORDS` with an input or an output that may be too large for memory."""
    with tempfile.TemporaryFile() as log:
        process = subprocess.Popen([program(), *words], stdin=subprocess.PIPE, stdout=output or log, stderr=log)
        try:
            with suppress(BrokenPipeError):  # it has failed, and its log has the reason
                cast("IO[bytes]", process.stdin).writelines(pieces)
        except BaseException:
            process.kill()
            raise
        finally:
            process.communicate()
        if process.returncode:
            _check_engine()
            log.seek(0)
            raise _failed(what, redrawing.of(log.read().decode(errors="replace").strip())[-_LINES:])


def start(words: Sequence[str], environment: Mapping[str, str] | None = None) -> subprocess.Popen[str]:
    """Start `docker WORDS`, with all its output in `stdout`. Carriage returns stay, for `redrawing`."""
    process = subprocess.Popen(
        [program(), *words],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        errors="replace",
        env={**os.environ, **(environment or {})},
    )
    cast("io.TextIOWrapper", process.stdout).reconfigure(newline="\n")
    return process


def watch(
    words: Sequence[str], show: Show, *, what: str, environment: Mapping[str, str], hidden: Sequence[str] = ()
) -> list[str]:
    """Show the output of `docker WORDS` as it comes, without the `hidden` texts. Return its last lines."""
    last: deque[str] = deque(maxlen=2 * _LINES)  # BuildKit quotes the Dockerfile below the error
    is_usage = False  # npm prints its manual below an error, which would push that out

    def masked(line: str) -> str:
        return functools.reduce(lambda rest, text: rest.replace(text, "***"), hidden, line)

    with start(words, environment) as process:
        try:
            # Twice, because a colour can split a secret, and a secret can have control characters.
            for line in map(masked, redrawing.lines(map(masked, process.stdout or ()))):
                if line:
                    is_usage = bool(re.search(r"npm (error|ERR!)" + ("" if is_usage else " Usage:"), line))
                    last.extend(() if is_usage else [line])
                    show(line)
        except BaseException:
            process.terminate()
            raise
    if process.returncode:
        _check_engine()
        raise _failed(what, last)
    return list(last)


def inspect(kind: str, name: str, *, what: str) -> dict[str, Any]:
    """Return what `docker KIND inspect NAME` reports."""
    found: dict[str, Any] = json.loads(run([kind, "inspect", name], what=what))[0]
    return found


@functools.cache
def _version(path: str) -> str:
    return _result([path, "--version"]).stdout


def _result(
    command: Sequence[str], environment: Mapping[str, str] | None = None, seconds: float | None = None
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        env={**os.environ, **(environment or {})},
        stdin=subprocess.DEVNULL,
        timeout=seconds,
        check=False,
    )


def _check_engine() -> None:
    """Raise UtopiaError if no engine answers. The words for that differ between programs and versions."""
    result = _result([program(), "version"])
    if result.returncode:
        raise _no_engine(result.stderr.strip().rpartition("\n")[2], "start Podman" if is_podman() else "start Docker")


def _failed(what: str, lines: Sequence[str]) -> UtopiaError:
    steps = [step for text, step in _ADVICE.items() if any(text in line for line in lines)]
    return UtopiaError(f"{what}; nothing was changed", Exit.INVALID, lines=lines, next_steps=steps)


def _no_engine(reason: str, step: str) -> UtopiaError:
    return UtopiaError(
        "no Docker engine answers on this machine",
        Exit.ENGINE,
        cause=reason,
        next_steps=[f"{step}, or name a finished image in utopia.yaml: `image: ...`"],
    )
