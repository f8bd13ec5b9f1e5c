"""Run Molecule scenarios one after another, and write a table with the last result of each.

The table is build/molecule-runs.md. MACHINES=qemu runs them on virtual machines instead of containers.
"""

from __future__ import annotations

import argparse
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

CHECKOUT = Path(__file__).resolve().parent.parent
SCENARIOS = CHECKOUT / "molecule"
BUILD = CHECKOUT / "build"
RESULTS = BUILD / "molecule-runs.md"
VENV = CHECKOUT / ".venv-molecule" / "bin"
TITLE = "# Molecule scenarios: when each last ran\n\nWritten by molecule/run.py; do not edit. "
TITLE += "`-dirty`: with changes that were not committed.\n\n"
MACHINES = ("docker", "qemu")
STEP = re.compile(r"\[\S+ > \S+\] Execut")  # lines of Molecule that are shown while it runs
NEVER = "never"
LAST_LINES = 60  # last lines of a failed run


class Row(NamedTuple):
    """The last run of a scenario. The field names are the header of the table."""

    scenario: str
    last_run: str = NEVER
    commit: str = ""
    result: str = ""
    seconds: str = ""
    changes: str = ""
    second_run: str = ""
    checks: str = ""
    machines: str = ""


def names(folder: Path = SCENARIOS) -> list[str]:
    """Return every scenario: folders with Molecule's file."""
    return sorted(path.parent.name for path in folder.glob("*/molecule.yml"))


def machines() -> str:
    """Return the driver that creates the machines. The playbooks read the same variable."""
    return os.environ.get("MACHINES") or MACHINES[0]


def row_of(name: str, status: int, text: str, seconds: float, commit: str) -> Row:
    """Return the row for a finished `molecule test`. `text`: its output, without colours."""
    changes = re.findall(rf"{name}: (\d+) changes in ", text)
    checks = re.findall(rf"{name}: (\d+) checks passed", text)
    failed = re.findall(rf"^{name} > (\S+): Executed: Failed", text, re.MULTILINE)
    result = "passed" if status == 0 else f"failed at {failed[0]}" if failed else f"ended with status {status}"
    if status == 0 and not (len(changes) == 2 and checks):
        result = "failed: it does not say what it did"  # a scenario that skips steps proves nothing
    first, second = [*changes, "", ""][:2]
    now = datetime.now(UTC).strftime("%Y-%m-%d %H:%M")
    return Row(name, now, commit, result, f"{seconds:.0f}", first, second, checks[-1] if checks else "", machines())


def table(rows: Sequence[Row]) -> str:
    """Return the table as Markdown."""
    header = [field.replace("_", " ") for field in Row._fields]
    lines = [header, ["---"] * len(header), *rows]
    return "".join(f"| {' | '.join(line)} |\n" for line in lines)


def read(path: Path) -> dict[str, Row]:
    """Return the rows of an existing table."""
    text = path.read_text(encoding="utf-8") if path.is_file() else ""
    cells = [[cell.strip() for cell in line.strip("|\n").split("|")] for line in text.splitlines() if line[:1] == "|"]
    return {row[0]: Row(*row) for row in cells[2:]}


def write(path: Path, new: Row) -> None:
    """Update one row. Remove rows of deleted scenarios, and add rows for those that never ran."""
    rows = {**read(path), new.scenario: new}
    path.parent.mkdir(exist_ok=True)
    path.write_text(TITLE + table([rows.get(name, Row(name)) for name in names()]), encoding="utf-8")


def run_one(name: str, commit: str) -> Row:
    """Run `molecule test -s NAME`, with its output in build/molecule/NAME.log."""
    log = BUILD / "molecule" / f"{name}.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    started = time.monotonic()
    with log.open("w", encoding="utf-8", buffering=1) as output:

        def on_line(line: str) -> None:
            output.write(line)
            if STEP.search(line):
                print(f"  {time.monotonic() - started:4.0f} s  {line.strip()}", flush=True)

        try:
            status = molecule("test", "-s", name, on_line=on_line)
        except KeyboardInterrupt:  # Molecule itself removes the machines only after a failure
            molecule("destroy", "-s", name, on_line=on_line)
            raise
    text = log.read_text(encoding="utf-8")
    row = row_of(name, status, text, time.monotonic() - started, commit)
    if row.result != "passed":
        print("\n".join(text.splitlines()[-LAST_LINES:]), f"\nall of it: {log}", file=sys.stderr, flush=True)
    return row


def molecule(*args: str, on_line: Callable[[str], None]) -> int:
    """Run Molecule and return its exit status. `on_line` gets its output. It finds Ansible only on PATH."""
    path = f"{VENV}{os.pathsep}{os.environ.get('PATH', '')}"
    with subprocess.Popen(
        [str(VENV / "molecule"), *args],
        cwd=CHECKOUT,
        env={**os.environ, "PATH": path, "NO_COLOR": "1", "UTOPIA_TIME_POOL": "no"},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        errors="replace",
        process_group=0,
    ) as child:
        try:
            for line in child.stdout or ():
                on_line(re.sub(r"\x1b\[[0-9;]*m", "", line))
        except KeyboardInterrupt:
            os.killpg(child.pid, signal.SIGTERM)
            child.wait()
            raise
    return child.returncode


def commit_id() -> str:
    """Return the tested commit."""
    words = ["git", "describe", "--always", "--exclude=*", "--dirty"]
    done = subprocess.run(words, cwd=CHECKOUT, capture_output=True, text=True, check=False)
    return done.stdout.strip() or "unknown"


def main(argv: Sequence[str] | None = None) -> int:
    """Run all scenarios, or the named ones. Return 0 if all of them passed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenario", nargs="*", default=[], help="instead of all")
    args = parser.parse_args(argv)
    strange = set(args.scenario) - set(names())
    if strange:
        parser.error(f"no scenario {', '.join(sorted(strange))}; there is: {', '.join(names())}")
    if machines() not in MACHINES:
        parser.error(f"MACHINES is {machines()!r}; choose from: {', '.join(MACHINES)}")
    commit, rows = commit_id(), []
    for name in args.scenario or names():
        print(f"molecule test -s {name}", flush=True)
        rows.append(run_one(name, commit))
        print(f"  {rows[-1].result} in {rows[-1].seconds} s", flush=True)
        write(RESULTS, rows[-1])
    print(f"\n{table(rows)}", end="")
    return 0 if all(row.result == "passed" for row in rows) else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # a cancelled job of CI
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
