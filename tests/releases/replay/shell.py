"""Run the steps of a sequence in bash, as a user with an empty home folder."""

from __future__ import annotations

import asyncio
import contextlib
import os
import shlex
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any, NamedTuple

from releases.probes.declared import ROOT

_HERE = Path(__file__).parent


class Done(NamedTuple):
    status: int
    out: str
    errors: str


class Shell:
    """Steps begin in the folder `work`, and `cd` holds for the next ones."""

    def __init__(self, home: Path, variables: dict[str, str]) -> None:
        self._home, self.work, programs = home, home / "work", home / "bin"
        self.work.mkdir()
        programs.mkdir()
        (home / "folder").write_text(str(self.work))
        (programs / "docker").symlink_to(_HERE.parents[1] / "stand_ins" / "docker.sh")
        for name in ("utopia", "bootstrap"):
            start = shlex.join([sys.executable, "-P", str(_HERE / "launcher.py"), name])
            (programs / name).write_text(f'#!/bin/sh\nexec {start} "$@"\n')
            (programs / name).chmod(0o755)
        self._variables = {
            **{name: os.environ[name] for name in ("UTOPIA_STATE_DIR", "UTOPIA_CACHE_DIR", "XDG_CONFIG_HOME")},
            **{"HOME": str(home), "PATH": f"{programs}:{os.defpath}", "PYTHONPATH": str(ROOT)},
            **{"LC_ALL": "C.UTF-8", "TZ": "UTC", "TERM": "xterm", "USER": "dev1", **variables},
        }

    def files(self) -> dict[str, str]:
        found = (path for path in sorted(self.work.rglob("*")) if path.is_file() and ".git" not in path.parts)
        return {str(path.relative_to(self.work)): path.read_text() for path in found}

    async def run(self, step: dict[str, Any]) -> Done:
        out, errors, mode = self._home / "out", self._home / "errors", step.get("as", "json")
        script = f"cd \"$(<~/folder)\"; trap 'pwd >~/folder' EXIT; trap : TERM; set -o pipefail\n{step['run']}"
        variables = self._variables | {"AS_JSON": "yes" if mode in ("json", "keys", "stream") else ""}
        with contextlib.ExitStack() as closing:
            given, shown, log = subprocess.DEVNULL, *(closing.enter_context(each.open("wb")) for each in (out, errors))
            if mode == "terminal":
                given = shown = _terminal(closing, step.get("types", "n"))
            process = subprocess.Popen(
                ["bash", "-c", script], env=variables, stdin=given, stdout=shown, stderr=log, start_new_session=True
            )
            closing.callback(_end, process)
            is_endless = mode == "stream"
            while process.poll() is None:
                if is_endless and _has_begun(out.read_text()):
                    os.killpg(process.pid, signal.SIGTERM)
                    is_endless = False
                await asyncio.sleep(0.05)
        return Done(process.returncode, out.read_text(), errors.read_text())


def _has_begun(output: str) -> bool:
    return output.endswith("\n") and not output.startswith('{"error"')


def _terminal(closing: contextlib.ExitStack, typed: str) -> int:
    """Return a terminal with one line of input. Further questions get Ctrl-D, so that none waits."""
    ours, theirs = os.openpty()
    closing.callback(os.close, ours)
    closing.callback(os.close, theirs)
    os.write(ours, f"{typed}\n".encode() + b"\x04" * 10)
    loop = asyncio.get_running_loop()
    loop.add_reader(ours, os.read, ours, 1 << 16)
    closing.callback(loop.remove_reader, ours)
    return theirs


def _end(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
