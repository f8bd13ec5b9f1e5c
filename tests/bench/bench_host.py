"""Measure the first setup of one host, then its idle processor time and memory: the checkout against 0.6.0, in turn.

    python tests/bench/bench_host.py [--rounds 3] [--warm-up 90] [--seconds 60]

The host is a container with bare Debian and the memory of a 4 GB machine. It gets `bootstrap init --host` and
`bootstrap cluster`. The operator's cache is empty, so the time includes the builds on the host. Nothing else should run
on this computer.
"""

from __future__ import annotations

import argparse
import os
import re
import secrets
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1]))

import yaml
from bench_first_run import alternating, busy_seconds, environment
from clients import host_memory
from labs import sleeping_salt
from labs.bare_hosts import JUMP, USER, Bare, BareHosts
from labs.lab import Run
from labs.older_release import OlderRelease

from bootstrap.drivers.docker_cli import docker
from bootstrap.ssh import known_hosts
from bootstrap.state import journal

OLDER, NEW = "0.6.0", "checkout"
GOAL_SETUP, GOAL_IDLE, GOAL_MEMORY = 1.0, 1.0, 0.6
NAME, NETWORK, ADDRESS = "bench-host", "172.30.166.0/24", "172.30.166.10"
HOST = JUMP  # the only name that lets the operator in directly
WHOLE, COMPUTER = "whole host", "this computer, with its kernel"
BACKUPS = "/srv/backups"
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
    """`setup`: seconds. `idle`: processor seconds a minute, by unit. `memory`: MiB, by unit."""

    setup: float
    idle: Mapping[str, float]
    memory: Mapping[str, float]


@contextmanager
def bare_host(program: Path, memory: int = host_memory.LIMIT) -> Iterator[tuple[Operator, str]]:
    """Yield an operator who has the topology of a new host, and the host's container."""
    with tempfile.TemporaryDirectory(prefix="utopia-host.", dir="/var/tmp") as scratch:
        operator, hosts = Operator(program, Path(scratch)), BareHosts(NAME, NETWORK, ADDRESS, Path(scratch, "keys"))
        try:
            hosts.make([Bare(HOST, ADDRESS, nested=True, memory=f"{memory}m")], routed=True)
            hosts.give_sources(HOST)
            key = known_hosts.fingerprint(hosts.host_keys[HOST]).split()[1]
            access = f"--host={USER}@{ADDRESS}", f"--key={hosts.key}", f"--host-key={ADDRESS}={key}"
            operator.run("init", NAME, *access, f"--domain={NAME}.internal", "--lab")
            hosts.run(HOST, f"mkdir {BACKUPS}")
            _add_backups(operator.folder)
            yield operator, hosts.container(HOST)
        finally:
            hosts.remove()


def _add_backups(folder: Path) -> None:
    """A lab has none by default, but a host in production has."""
    file = folder / NAME / "cluster.yaml"
    topology = yaml.safe_load(file.read_text())
    topology["settings"]["utopia-backup"] = {"destination": BACKUPS}
    file.write_text(yaml.safe_dump(topology, sort_keys=False))
    password = Path(environment(folder)["UTOPIA_STATE_DIR"], NAME, "secrets/given-backup-password")
    password.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    password.touch(mode=0o600)
    password.write_text(secrets.token_hex(24))


def on_host(container: str, script: str) -> str:
    """Run a script as root."""
    return docker("exec", container, "sh", "-c", script, timeout=120)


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
        if name == NEW:
            sleeping_salt.let_sleep(partial(on_host, container))
        time.sleep(warm_up)
        spent, memory = idle(container, seconds), host_memory.by_unit(partial(on_host, container))
        result = Result(setup, spent, memory | {WHOLE: sum(memory.values())})
        print(f"idle: {result.idle[WHOLE]:.2f} processor seconds a minute, and {result.memory[WHOLE]:.0f} MiB")
        operator.run("verify", "--env", NAME)  # a service that has stopped would look frugal
    return result


def compare(title: str, old: Sequence[Mapping[str, float]], new: Sequence[Mapping[str, float]]) -> float:
    """Print each unit's median of all rounds, and return the ratio of the whole host."""
    units = {unit for each in (*old, *new) for unit in each}
    rows = {unit: [statistics.median(each.get(unit, 0) for each in side) for side in (old, new)] for unit in units}
    print(f"\n{title:44}{OLDER:>10}{NEW:>10}")
    for unit, (before, after) in sorted(rows.items(), key=lambda row: -max(row[1])):
        if max(before, after) >= 0.005:
            print(f"{unit:44}{before:10.2f}{after:10.2f}")
    return rows[WHOLE][1] / rows[WHOLE][0]


def report(old: Sequence[Result], new: Sequence[Result]) -> bool:
    """Print the medians of all rounds, and return whether the goals are met."""
    spent = compare("idle processor seconds a minute", [each.idle for each in old], [each.idle for each in new])
    memory = compare("MiB in use", [each.memory for each in old], [each.memory for each in new])
    before, after = (statistics.median(each.setup for each in side) for side in (old, new))
    print(f"\nfirst setup: {after:.0f} s against {before:.0f} s, {after / before:.2f} times; the goal is {GOAL_SETUP}")
    print(f"idle processor time of the {WHOLE}: {spent:.2f} times; the goal is {GOAL_IDLE}")
    print(f"its memory: {memory:.2f} times; the goal is {GOAL_MEMORY}")
    return after / before <= GOAL_SETUP and spent <= GOAL_IDLE and memory <= GOAL_MEMORY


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
