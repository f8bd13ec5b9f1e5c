"""Time `make cluster` on a fresh machine, and its second run: the last commit against the last release, in turn.

    make bench-first-run [ROUNDS=3]

Each run gets a new checkout without `.venv`, and empty caches: ours, and those of pip, Maven and npm. Docker and the
build tools are installed before, and are not timed. The engine must have no machines or images of ours.
"""

from __future__ import annotations

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).parents[1]))

from harness import clean_machine
from labs.released import COMMITS

from bootstrap import __version__
from bootstrap.base import engine, paths
from bootstrap.drivers import image
from bootstrap.drivers.docker_cli import docker

OLDER = [commit for version, commit in COMMITS.items() if version != __version__][-1]
GOAL, GOAL_AGAIN = 0.6, 0.5
REPEATS = 3
COMMAND = ("make", "cluster")
_OF_THE_CALLER = ("ENV", "MAKEFLAGS", "MAKELEVEL", "MFLAGS", "PYTHONPATH", "VIRTUAL_ENV")


class Timing(NamedTuple):
    """One run. `cpu`: seconds of the whole machine. `again`: median seconds of the runs that follow it."""

    commit: str
    status: int
    seconds: float
    cpu: float
    again: float = 0


def ours() -> list[str]:
    """Return the containers, networks and images that `clean` would remove."""
    listings = {"container": ("--all", "--format={{.Names}}"), "network": ("--format={{.Name}}",)}
    listings["image"] = ("--format={{.Repository}}:{{.Tag}}",)
    found = {
        f"{kind} {name}"
        for kind, options in listings.items()
        for label in clean_machine.LABELS
        for name in docker(kind, "ls", *options, f"--filter=label={label}").split()
    }
    return sorted(found)


def clean() -> None:
    """Remove all that `ours` lists."""
    for label in clean_machine.LABELS:
        clean_machine.remove(label)


def environment(folder: Path) -> dict[str, str]:
    """Return the variables of a user who has never run anything."""
    kept = {name: value for name, value in os.environ.items() if name not in _OF_THE_CALLER}
    places = ("UTOPIA_CACHE_DIR", "UTOPIA_STATE_DIR", "XDG_CONFIG_HOME", "PIP_CACHE_DIR", "npm_config_cache")
    return {
        **kept,
        **{name: str(folder / name.lower()) for name in places},
        "MAVEN_OPTS": f"{kept.get('MAVEN_OPTS', '')} -Dmaven.repo.local={folder / 'maven'}",
        "PATH": ":".join(part for part in kept["PATH"].split(":") if not part.endswith(".venv/bin")),
    }


def busy_seconds() -> float:
    """Return the processor time of the whole machine since its boot."""
    user, nice, system, _idle, _waiting, hard, soft = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + hard + soft) / os.sysconf("SC_CLK_TCK")


def timed(commit: str, checkout: Path, variables: dict[str, str]) -> Timing:
    """Run the command once."""
    began, cpu = time.monotonic(), busy_seconds()
    done = subprocess.run(COMMAND, cwd=checkout, env=variables, stdin=subprocess.DEVNULL, check=False)
    return Timing(commit, done.returncode, time.monotonic() - began, busy_seconds() - cpu)


def measure(commit: str) -> Timing:
    """Run the command in a new checkout of `commit`, and remove what it has made."""
    print(f"--- {' '.join(COMMAND)} of {commit}, at a load of {os.getloadavg()[0]:.1f}", flush=True)
    with tempfile.TemporaryDirectory(prefix="utopia-first-run.", dir="/var/tmp") as scratch:
        checkout = Path(scratch) / "checkout"
        checkout.mkdir()
        files = subprocess.check_output(["git", "archive", commit], cwd=paths.CHECKOUT)
        subprocess.run(["tar", "-x"], input=files, cwd=checkout, check=True)
        os.sync()
        try:
            variables = environment(Path(scratch))
            timing = timed(commit, checkout, variables)
            if not timing.status:
                later = [timed(commit, checkout, variables) for _ in range(REPEATS)]
                status = next((each.status for each in later if each.status), 0)
                timing = timing._replace(status=status, again=statistics.median(each.seconds for each in later))
            print(f"--- {line(timing)}", flush=True)
        finally:
            clean()
    return timing


def alternating(sides: Sequence[str], rounds: int) -> list[str]:
    """Return the turns of all rounds. The side that ends a round begins the next one."""
    return [side for number in range(rounds) for side in sides[:: -1 if number % 2 else 1]]


def line(timing: Timing) -> str:
    """Return the result of a run."""
    failed = f", FAILED with status {timing.status}" if timing.status else ""
    again = f", second run {timing.again:.1f} s" if timing.again else ""
    return f"{timing.commit}: {timing.seconds:.0f} s, {timing.cpu:.0f} CPU seconds{again}{failed}"


def main() -> int:
    """Return 1 if a run has failed, and 2 if something is in the way."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--remove", action="store_true", help="first remove ALL local machines and images of ours")
    parser.add_argument("--rounds", type=int, choices=range(1, 10), default=3)
    args = parser.parse_args()
    engine.ensure(lambda _node, text: print(text), image.programs())
    if found := ours():
        print("removing:" if args.remove else "in the way:", *found, sep="\n    ", flush=True)
        if not args.remove:
            print("To remove them with their data, and then measure: make bench-first-run REMOVE=yes")
            return 2
        clean()
    engine.install(image.programs(), lambda _node, text: print(text), why="both runs need it")
    head = subprocess.check_output(["git", "rev-parse", "--short=8", "HEAD"], cwd=paths.CHECKOUT, text=True).strip()
    # What the first run leaves in other caches helps the older one.
    timings = [measure(commit) for commit in alternating((head, OLDER), args.rounds)]
    print("", *map(line, timings), sep="\n")
    if any(timing.status for timing in timings):
        return 1
    for figure, title, goal in (("seconds", "first run", GOAL), ("again", "second run", GOAL_AGAIN)):
        new, old = (
            statistics.median(getattr(each, figure) for each in timings if each.commit == commit)
            for commit in (head, OLDER)
        )
        print(f"{title}: {new:.1f} s against {old:.1f} s, {new / old:.2f} times; the goal is {goal}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
