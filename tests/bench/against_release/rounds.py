"""Measure the same work with release 0.6.0 and with this checkout, in alternating rounds."""

from __future__ import annotations

import argparse
import os
import resource
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import NamedTuple

from labs.older_release import OlderRelease

RELEASE = "0.6.0"


class Side(NamedTuple):
    """A checkout, and the folder of its Python and its commands."""

    name: str
    root: Path
    programs: Path


class Timed(NamedTuple):
    """`cpu`: the seconds that the command itself has used."""

    seconds: float
    cpu: float
    output: str


def parser(description: str | None) -> argparse.ArgumentParser:
    """Return the options that all these benchmarks have."""
    made = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    made.add_argument("--rounds", type=int, default=3)
    return made


def sides() -> tuple[Side, Side]:
    """Return the release, and this checkout."""
    older = OlderRelease(RELEASE).folder
    return Side(RELEASE, older, older / ".venv/bin"), Side(
        "now", Path(__file__).resolve().parents[3], Path(sys.executable).parent
    )


def utopia(side: Side, folder: Path, settings: Path | None, *words: str) -> Timed:
    """Run a command with the logins in `settings`, or the user's. Raise RuntimeError with its output if it fails."""
    env = os.environ | {"PYTHONPATH": str(side.root)} | ({"XDG_CONFIG_HOME": str(settings)} if settings else {})
    began, used = time.monotonic(), _cpu()
    command = [str(side.programs / "utopia"), *words]
    run = subprocess.run(
        command, cwd=folder, env=env, input="", capture_output=True, text=True, timeout=3600, check=False
    )
    if run.returncode:
        raise RuntimeError(
            f"utopia {words[0]} of {side.name} exited with {run.returncode}:\n{run.stdout[-3000:]}{run.stderr}"
        )
    return Timed(time.monotonic() - began, _cpu() - used, run.stdout)


def _cpu() -> float:
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def alternating(both: tuple[Side, ...], rounds: int, measure: Callable[[Side], float]) -> dict[str, float]:
    """Print each result, and return the medians by name."""
    found: dict[str, list[float]] = {side.name: [] for side in both}
    for number in range(rounds):
        for side in both[:: -1 if number % 2 else 1]:
            found[side.name].append(seconds := measure(side))
            print(f"round {number + 1}  {side.name:6} {seconds:7.1f} s", flush=True)
    return {name: statistics.median(each) for name, each in found.items()}


def verdict(medians: Mapping[str, float], most: float) -> int:
    """Print the ratio, and return 1 if it is above the goal."""
    ratio = medians["now"] / medians[RELEASE]
    print(
        f"medians: {medians['now']:.1f} s against {medians[RELEASE]:.1f} s, a ratio of {ratio:.2f} (at most {most:g})"
    )
    return int(ratio > most)
