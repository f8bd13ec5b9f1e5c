"""Run the client, an export or an import inside the instance of a database, as `utopia exec` would."""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
from collections.abc import Callable
from contextlib import closing, nullcontext
from pathlib import Path

from utopia import atomic
from utopia.cli import exec as exec_command
from utopia.console import exec_session, websocket
from utopia.console.client import Console, app_path
from utopia.errors import Exit, UtopiaError
from utopia.screen import layout, streams
from utopia.screen.output import Screen

_KEPT = 1 << 16  # bytes of error output


def connect(args: argparse.Namespace, screen: Screen, app: str) -> int:
    """Return the exit status of the client."""
    own = {"app": app, "command": ["database", "connect", *args.command], "process": "", "instance": ""}
    return exec_command.run(argparse.Namespace(**vars(args) | own, no_terminal=False), screen)


def export(screen: Screen, console: Console, app: str, target: str) -> None:
    """Write a dump to a file, which appears only when it is complete, or for `-` to standard output."""
    with Path(os.devnull).open("rb") as nothing:
        if target == "-":
            _run(console, app, "export", nothing.fileno(), lambda data: streams.write(1, data))
            return
        path = Path(target).resolve()
        with tempfile.TemporaryDirectory(prefix=".utopia-", dir=path.parent) as folder:
            (draft := Path(folder, path.name)).touch(0o600)
            try:
                with draft.open("wb") as file:
                    _run(console, app, "export", nothing.fileno(), file.write)
            except OSError as error:
                raise UtopiaError(f"cannot write {target}", Exit.INVALID, cause=error.strerror or "") from error
            atomic.put(draft, path)
    screen.json({"app": app, "file": target, "bytes": path.stat().st_size})
    screen.line(f"Exported {app} to {target} ({path.stat().st_size:,} bytes).")


def load(screen: Screen, console: Console, app: str, source: str) -> None:
    """Replace the data by a dump from a file, or for `-` from standard input."""
    output = bytearray()
    with nullcontext(sys.stdin.buffer) if source == "-" else Path(source).open("rb") as file:
        screen.line(f"Loading the dump beside the present data of {app}...")
        _run(console, app, "import", file.fileno(), output.extend)
    former = output.decode(errors="replace").strip()
    screen.json({"app": app, "former": former})
    screen.line(f"{app} has the imported data. Its former data is kept.")
    screen.line(f"undo: utopia exec -a {app} -- database use {former}")
    screen.lines(layout.steps("next: ", [f"utopia exec -a {app} -- database delete {former}    frees its space"]))


def _run(console: Console, app: str, action: str, source: int, write: Callable[[bytes], object]) -> None:
    errors = bytearray()

    def receive(number: int, data: bytes) -> None:
        (write if number == 1 else errors.extend)(data)
        del errors[:-_KEPT]

    with closing(websocket.connect(console, app_path(app, "exec"))) as socket:
        session = exec_session.Session(socket, source, lambda: (0, 0))
        session.start({"command": ["database", action]})
        status = session.run(receive)
    if status:
        lines = errors.decode(errors="replace").splitlines()[-15:]
        cause = lines.pop().removeprefix("error: ") if lines else f"exit status {status}"
        result = "the dump is incomplete" if action == "export" else "no data was deleted"
        steps = [f"utopia logs -a {app}"]
        if any("role" in line and "does not exist" in line for line in lines):
            steps = ["write the dump with `pg_dump -Fc`, or with `--no-owner --no-acl`"]
        what = f"the {action} of {app} has failed; {result}"
        raise UtopiaError(what, Exit.PROBLEM, lines=lines, cause=cause, next_steps=steps)
