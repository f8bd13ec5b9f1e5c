"""Test the output of a run on a terminal, in a pipe, and in the log."""

from __future__ import annotations

import fcntl
import os
import pty
import re
import signal
import struct
import subprocess
import sys
import termios
import time
from collections.abc import Callable
from pathlib import Path

import pytest
from harness.limits import stretched

from bootstrap.base import paths
from bootstrap.base.board import MOST_LINES

PROGRAM = """
import pathlib, sys, threading
from bootstrap import cli
from bootstrap.base.errors import ExitStatus
from bootstrap.base.events import Kind
from bootstrap.cli import cluster

log, mode = sys.argv[1:]
sys.argv[1:] = ["cluster"]

def run(args, report):
    with report.run("test", 40, pathlib.Path(log)):
        for number in range(30):
            report.progress(f"phase-{number}", "on 2 nodes", kind=Kind.START)
            report.progress(f"phase-{number}", "a step", node="node-1")
            report.progress(f"phase-{number}", "ok      a state", node="node-1", kind=Kind.DETAIL)
        report.progress("phase-0", "2 changes", node="node-1", kind=Kind.RESULT)
        report.progress("phase-0", "2 changes (0.1 s)", kind=Kind.END)
        if mode == "wait":
            threading.Event().wait(600)
    report.line("the result")
    return ExitStatus.OK

cluster.run = run
sys.exit(cli.main())
"""
ESCAPE = re.compile(r"\x1b\[([?\d;]*)([A-Za-z])|[\r\n]|[^\x1b\r\n]+")


class Terminal:
    """As much of a terminal as the display uses: lines, moves up, and erased lines."""

    def __init__(self) -> None:
        self.lines = [""]
        self.row = self.column = self.most = 0
        self.codes: set[str] = set()

    def feed(self, text: str) -> None:
        for found in ESCAPE.finditer(text):
            count, command = found[1], found[2]
            self.codes |= {f"{count}{command}"} if command else set()
            if command == "A":
                self.row -= int(count or 1)
            elif command == "K":
                self.lines[self.row] = ""
            elif command:
                assert command in "mhl", f"the display sends {found[0]!r}"
            elif found[0] == "\r":
                self.column = 0
            elif found[0] == "\n":
                self.row += 1
                self.lines += [""] * (self.row + 1 - len(self.lines))
            else:
                line = self.lines[self.row].ljust(self.column)
                self.lines[self.row] = line[: self.column] + found[0] + line[self.column + len(found[0]) :]
                self.column += len(found[0])
            self.most = max(self.most, sum(map(bool, self.lines)))


def at_terminal(log: Path, *, interrupt: bool, size: tuple[int, int] = (50, 100), **more: str) -> tuple[Terminal, int]:
    """Run the program on a terminal; what it showed, and its exit status."""
    child, terminal = pty.fork()
    if child == 0:
        fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", *size, 0, 0))
        environment = {**os.environ, "TERM": "xterm", **more}
        os.chdir(paths.CHECKOUT)
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # it is ignored where the tests run in the background
        os.execve(sys.executable, [sys.executable, "-c", PROGRAM, str(log), "wait" if interrupt else ""], environment)
    shown = ""
    while interrupt and "phase-" not in shown:
        shown += os.read(terminal, 4096).decode()
    if interrupt:
        os.write(terminal, b"\x03")
    try:
        while more_shown := os.read(terminal, 4096):
            shown += more_shown.decode(errors="replace")
    except OSError:  # the child's end of the terminal is closed
        pass
    _, status = os.waitpid(child, 0)
    os.close(terminal)
    screen = Terminal()
    screen.feed(shown)
    return screen, os.waitstatus_to_exitcode(status)


def test_an_interrupted_run_leaves_a_clean_screen(tmp_path: Path) -> None:
    screen, status = at_terminal(tmp_path / "run.log", interrupt=True)
    assert [line for line in screen.lines if line] == [
        f"log: {tmp_path}/run.log",
        "interrupted: run the same command again, it continues from here",
    ]
    assert (status, 5 < screen.most <= MOST_LINES) == (130, True)


def test_a_small_terminal_is_not_overrun(tmp_path: Path) -> None:
    screen, _ = at_terminal(tmp_path / "run.log", interrupt=True, size=(8, 30))
    assert screen.most < 8


def test_a_terminal_that_cannot_move_its_cursor_gets_lines(tmp_path: Path) -> None:
    screen, status = at_terminal(tmp_path / "run.log", interrupt=False, TERM="dumb")
    assert (status, screen.codes) == (0, set())
    assert [line for line in screen.lines if line][-1] == "the result"


def test_no_colours_where_they_are_not_wanted(tmp_path: Path) -> None:
    screen, _ = at_terminal(tmp_path / "run.log", interrupt=True, NO_COLOR="1")
    styles = {code for code in screen.codes if code.endswith("m")}
    assert screen.most > 5 and styles <= {"0m", "1m"}


def piped(log: Path, *options: str) -> subprocess.CompletedProcess[str]:
    program = PROGRAM.replace('["cluster"]', repr(["cluster", *options]))
    command = [sys.executable, "-c", program, str(log), ""]
    return subprocess.run(command, capture_output=True, text=True, cwd=paths.CHECKOUT, check=True)


def test_a_pipe_gets_a_line_per_phase_and_changed_node(tmp_path: Path) -> None:
    done = piped(tmp_path / "run.log")
    assert done.stdout == "the result\n"
    assert [line.split("s ", 1)[1] for line in done.stderr.splitlines()] == [
        "[phase-0] node-1: 2 changes",
        "[phase-0] 2 changes (0.1 s)",
    ]
    assert "[phase-7] node-1: a step" in piped(tmp_path / "run.log", "--verbose").stderr


def test_the_log_has_every_step_and_is_the_owners_alone(tmp_path: Path) -> None:
    log = tmp_path / "run.log"
    log.write_text("of the run before")
    piped(log)
    assert "[phase-29] node-1: ok      a state\n" in log.read_text()
    assert log.stat().st_mode & 0o777 == 0o600
    assert (tmp_path / "run.log.1").read_text() == "of the run before"


@pytest.mark.parametrize(
    ("number", "last"),
    [
        (signal.SIGTERM, ["log: {log}", "interrupted: run the same command again, it continues from here"]),
        (signal.SIGHUP, ["node-1: 2 changes", "2 changes (0.1 s)"]),  # no one reads a closed terminal
    ],
    ids=["terminated", "terminal closed"],
)
def test_a_stopped_run_stops_its_programs_and_says_no_more(
    number: signal.Signals, last: list[str], tmp_path: Path
) -> None:
    started = tmp_path / "pid"
    step = f"""
            from bootstrap.base import process
            def work():
                command = ["sh", "-c", "echo $$ > {started}.new && mv {started}.new {started} && exec sleep 600"]
                try:
                    process.run(command)
                except process.StoppedError:  # an executor keeps it
                    pass
                finally:
                    report.progress("phase-0", "failed: sleep", kind=Kind.FAILED)
            threading.Thread(target=work, daemon=True).start()
            threading.Event().wait(600)
"""
    program = PROGRAM.replace("            threading.Event().wait(600)\n", step.lstrip("\n"))
    python = ["env", f"--default-signal={number.name.removeprefix('SIG')}", sys.executable]  # `nohup` ignores SIGHUP
    command = [*python, "-c", program, str(tmp_path / "run.log"), "wait"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, cwd=paths.CHECKOUT) as run:
        wait_until(started.exists)
        run.send_signal(number)
        _, output = run.communicate(timeout=300)
    assert run.returncode == 130
    said = [line.rpartition("] ")[2] for line in output.splitlines()]
    assert said[-2:] == [text.format(log=tmp_path / "run.log") for text in last]
    state = Path(f"/proc/{started.read_text().strip()}/stat")
    wait_until(lambda: not state.exists() or ") Z " in state.read_text())


def wait_until(holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + stretched(300)
    while not holds():
        assert time.monotonic() < deadline
        time.sleep(0.02)
