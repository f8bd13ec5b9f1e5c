"""Measure the first setup of one host, and then its idle processor time: the checkout against release 0.5.0, in turn.

    python tests/bench/bench_host.py [--rounds 3] [--warm-up 90] [--seconds 60]

The host is a container with bare Debian and the memory of a 4 GB machine. It gets `bootstrap init --host` and
`bootstrap cluster`. The operator's cache is empty, so the time includes the builds on the host. Nothing else should run
on this computer.
"""

from __future__ import annotations

import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1]))

from bench_first_run import alternating, busy_seconds, environment
from clients import host_memory
from labs.bare_hosts import JUMP, USER, Bare, BareHosts
from labs.lab import Run
from labs.older_release import OlderRelease

from bootstrap.drivers.docker_cli import docker
from bootstrap.ssh import known_hosts
from bootstrap.state import journal

OLDER, NEW = "0.5.0", "checkout"
GOAL_SETUP, GOAL_IDLE = 0.6, 1.0
NAME, NETWORK, ADDRESS = "bench-host", "172.30.166.0/24", "172.30.166.10"
HOST = JUMP  # the only name that lets the operator in directly
WHOLE, COMPUTER = "whole host", "this computer, with its kernel"
CGROUPS = Path("/sys/fs/cgroup")


@dataclass(frozen=True)
class Operator:
    """A user of one release's `bootstrap`, who keeps everything in `folder`."""

    program: Path
    folder: Path

    def run(self, *words: str) -> Run:
        """Run a command that must succeed."""
        variables, began = environment(self.folder), time.monotonic()
        variables.pop("PYTHONDONTWRITEBYTECODE", None)
        done = subprocess.run(
            [self.program, *words],
            cwd=self.folder,
            env=variables,
            input="",
            capture_output=True,
            text=True,
            check=False,
        )
        return Run(done.returncode, done.stdout, done.stderr, time.monotonic() - began).expect()


@dataclass(frozen=True)
class Result:
    """`setup`: seconds. `idle`: processor seconds a minute, by unit."""

    setup: float
    idle: Mapping[str, float]


@contextmanager
def bare_host(program: Path) -> Iterator[tuple[Operator, str]]:
    """Yield an operator who has the topology of a new host, and the host's container."""
    with tempfile.TemporaryDirectory(prefix="utopia-host.", dir="/var/tmp") as scratch:
        operator, hosts = Operator(program, Path(scratch)), BareHosts(NAME, NETWORK, ADDRESS, Path(scratch, "keys"))
        try:
            hosts.make([Bare(HOST, ADDRESS, nested=True, memory=f"{host_memory.LIMIT}m")], routed=True)
            hosts.give_sources(HOST)
            key = known_hosts.fingerprint(hosts.host_keys[HOST]).split()[1]
            access = f"--host={USER}@{ADDRESS}", f"--key={hosts.key}", f"--host-key={ADDRESS}={key}"
            operator.run("init", NAME, *access, f"--domain={NAME}.internal", "--lab")
            yield operator, hosts.container(HOST)
        finally:
            hosts.remove()


def set_up(operator: Operator, *options: str) -> float:
    """Print the phases of `bootstrap cluster`, and return its seconds."""
    os.sync()
    before = busy_seconds()
    run = operator.run("cluster", "--env", NAME, *options)
    print(f"setup: {run.seconds:.1f} s, {busy_seconds() - before:.0f} processor seconds of this computer")
    events = list(journal.read(Path(environment(operator.folder)["UTOPIA_STATE_DIR"], NAME)))
    for event in events:
        if event["event"] == "phase-end":
            print(f"    {event['name']:26}{event['seconds']:6.1f} s, until {event['time'] - events[0]['time']:5.1f}")
    return run.seconds


def cgroup_of(container: str) -> Path:
    """Return the cgroup v2 with all processes of a host. systemd also keeps that hierarchy beside cgroup v1."""
    top = CGROUPS / "unified" if (CGROUPS / "unified").exists() else CGROUPS
    pid = docker("inspect", "--format={{.State.Pid}}", container).strip()
    return top / re.findall(r"(?m)^0::/(.*)/init\.scope$", Path(f"/proc/{pid}/cgroup").read_text())[0]


def used(groups: Iterable[Path]) -> dict[Path, float]:
    """Return the processor seconds of cgroups, including those of processes that have exited."""
    found = {}
    for group in groups:
        with suppress(OSError):  # a job has ended; the host's total has its time
            found[group] = int((group / "cpu.stat").read_text().split()[1]) / 1e6
    return found


def idle(container: str, seconds: float) -> dict[str, float]:
    """Return processor seconds a minute, by unit."""
    own = cgroup_of(container)
    tasks = own / "docker"
    units = [own / "init.scope", *own.rglob("*.service")]
    before, computer = used([own, tasks, *units]), busy_seconds()
    time.sleep(seconds)
    spent = {group: now - before[group] for group, now in used(before).items() if now >= before[group]}
    computer = busy_seconds() - computer
    rows = {unit.name: spent[unit] for unit in units if unit in spent}
    rows["containers"], whole = spent[tasks], spent[own]
    rows |= {"jobs of timers, and others": whole - sum(rows.values()), WHOLE: whole, COMPUTER: computer}
    return {name: value * 60 / seconds for name, value in rows.items()}


def measure(name: str, program: Path, warm_up: float, seconds: float) -> Result:
    """Set up a host, measure it, and remove it."""
    print(f"--- {name}, at a load of {os.getloadavg()[0]:.1f}")
    with bare_host(program) as (operator, container):
        setup = set_up(operator)
        time.sleep(warm_up)
        result = Result(setup, idle(container, seconds))
        print(f"idle: {result.idle[WHOLE]:.2f} processor seconds a minute")
        operator.run("verify", "--env", NAME)  # a service that has stopped would look frugal
    return result


def report(old: Sequence[Result], new: Sequence[Result]) -> bool:
    """Print the medians of all rounds, and return whether both goals are met."""
    units = {unit for result in (*old, *new) for unit in result.idle}
    rows = {unit: [statistics.median(each.idle.get(unit, 0) for each in side) for side in (old, new)] for unit in units}
    print(f"\n{'idle processor seconds a minute':44}{OLDER:>10}{NEW:>10}")
    for unit, (before, after) in sorted(rows.items(), key=lambda row: -max(row[1])):
        if max(before, after) >= 0.005:
            print(f"{unit:44}{before:10.2f}{after:10.2f}")
    before, after = (statistics.median(each.setup for each in side) for side in (old, new))
    ratio = rows[WHOLE][1] / rows[WHOLE][0]
    print(f"\nfirst setup: {after:.0f} s against {before:.0f} s, {after / before:.2f} times; the goal is {GOAL_SETUP}")
    print(f"idle processor time of the {WHOLE}: {ratio:.2f} times; the goal is {GOAL_IDLE}")
    return after / before <= GOAL_SETUP and ratio <= GOAL_IDLE


def main() -> int:
    """Return 1 if a goal is missed."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--warm-up", type=float, default=90, help="seconds between the setup and the measurement")
    parser.add_argument("--seconds", type=float, default=60, help="of the measurement; timers need whole minutes")
    args = parser.parse_args()
    if args.rounds < 1 or args.seconds <= 0 or args.warm_up < 0:
        parser.error("--rounds and --seconds must be positive, and --warm-up must not be negative")
    sys.stdout.reconfigure(line_buffering=True)
    programs = {NEW: Path(sys.executable).parent, OLDER: OlderRelease(OLDER).folder / ".venv/bin"}
    results: dict[str, list[Result]] = {name: [] for name in programs}
    for name in alternating(list(programs), args.rounds):  # what the first leaves in a cache helps the older one
        results[name].append(measure(name, programs[name] / "bootstrap", args.warm_up, args.seconds))
    return int(not report(results[OLDER], results[NEW]))


if __name__ == "__main__":
    sys.exit(main())
