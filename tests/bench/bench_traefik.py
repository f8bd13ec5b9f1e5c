"""Send the same HTTPS requests through our edge and through Traefik, on one host. Both log each request.

    sudo .venv/bin/python tests/bench/bench_traefik.py [--env PATH] [--rounds 3] [--seconds 8] [--small-index]

It needs wrk and micromamba. Traefik writes its default log format to a file, and our lines go on to the index.
A turn ends when its last line has arrived, so that Traefik never pays for our backlog.
The index has its default heap and options, so a computer with less than 11 GB measures --small-index.
Exit with 1 if a goal is missed, a request failed, or a line is missing.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from operator import ge, le
from pathlib import Path
from statistics import median
from typing import NamedTuple

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from beside_nomad.machines import Machine, on_host
from beside_traefik import backend, traefik
from busy_host import host

from bootstrap.health import log_index
from bootstrap.health.net import Login
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster

FILES = Path(backend.__file__).parent
CONNECTIONS = 32
KINDS = {"kept": (), "new": ("--header", "Connection: close")}
GOALS = {  # the bounds of our result, divided by Traefik's
    "kept": {"requests a second": (ge, 1.5), "slowest percent, ms": (le, 0.8), "served and logged a second": (ge, 1.0)},
    "new": {"requests a second": (ge, 1.0), "slowest percent, ms": (le, 0.8)},
}
WARM_LINES = 300_000  # until Java has compiled the code that indexes them
QUIET_SECONDS, LOST_SECONDS = 3, 90  # without a new line: when all have arrived, and when some are missing


class Side(NamedTuple):
    name: str
    port: int
    lines: Callable[[], int]


class Turn(NamedTuple):
    """`lines` includes the requests that were under way at the end. `late`: seconds from then to the last line."""

    requests: int
    seconds: float
    slowest_ms: float
    failed: int
    lines: int
    late: float


FIGURES = {
    "requests a second": lambda turn: turn.requests / turn.seconds,
    "slowest percent, ms": lambda turn: turn.slowest_ms,
    "seconds until the last line": lambda turn: turn.late,
    "served and logged a second": lambda turn: turn.requests / (turn.seconds + turn.late),
}


def with_default_index(folder: Path) -> Path:
    """Write the topology of the busy host, without the settings that make its index small."""
    topology = yaml.safe_load((host.BUSY / "cluster.yaml").read_text())
    for name in ("heap", "java_options"):
        del topology["settings"]["elasticsearch"][name]
    (spec := folder / host.BUSY.name).mkdir()
    (spec / "cluster.yaml").write_text(yaml.safe_dump(topology))
    return spec


def indexed(cluster: Cluster) -> int:
    index = log_index.of(cluster, Login("operator", Secrets(cluster.env).value(log_index.SECRET)))
    ours = {"bool": {"filter": [{"term": {"stream": "access"}}, {"term": {"app": backend.APP}}]}}
    return index.search({"size": 0, "track_total_hits": True, "query": ours}, seconds=60)["hits"]["total"]["value"]


def take_turn(edge: Machine, side: Side, kind: str, seconds: int) -> Turn:
    process = on_host("docker", "inspect", "--format={{.State.Pid}}", edge.container).decode().strip()
    wrk = ["env", f"OPENSSL_CONF={FILES}/openssl.cnf", "wrk", "-s", f"{FILES}/report.lua"]
    wrk += ["-t1", f"-c{CONNECTIONS}", f"-d{seconds}"]
    wrk += ["--header", f"Host: {backend.HOST}", *KINDS[kind], f"https://127.0.0.1:{side.port}/"]
    before = side.lines()
    result = json.loads(on_host("nsenter", "--net", "--target", process, *wrk).splitlines()[-1])
    ended = last = time.monotonic()
    lines = 0
    while time.monotonic() - last < (QUIET_SECONDS if lines >= result["requests"] else LOST_SECONDS):
        if (found := side.lines() - before) > lines:
            lines, last = found, time.monotonic()
        time.sleep(1)
    turn = Turn(**result, lines=lines, late=round(last - ended, 1))
    print(f"  {side.name:8}{kind:5}{turn}", flush=True)
    return turn


def report(kind: str, ours: list[Turn], theirs: list[Turn]) -> bool:
    """Print the medians, and return whether they meet the goals."""
    print(f"\n{kind + ' connections':30}   utopia  traefik    ratio")
    met = True
    for title, figure in FIGURES.items():
        we, they = median(map(figure, ours)), median(map(figure, theirs))
        row = f"{title:30}{we:9.1f}{they:9.1f}"
        if title in GOALS[kind]:
            holds, goal = GOALS[kind][title]
            met &= holds(we / they, goal)
            row += f"{we / they:9.2f}   goal {goal}: {'met' if holds(we / they, goal) else 'missed'}"
        print(row)
    failed = sum(turn.failed for turn in ours + theirs)
    missing = sum(max(0, turn.requests - turn.lines) for turn in ours + theirs)
    print(f"we served {sum(turn.requests for turn in ours)}, and indexed {sum(turn.lines for turn in ours)} lines")
    print(f"{failed} failed, {missing} not logged")
    return met and not failed and not missing


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    host.add_option(parser)
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    parser.add_argument("--seconds", type=int, default=8, help="of each turn (default: 8)")
    parser.add_argument("--small-index", action="store_true", help="512 MB of heap, and only Java's first compiler")
    args = parser.parse_args()
    if min(args.rounds, args.seconds) < 1:
        parser.error("--rounds and --seconds must be at least 1")
    if os.geteuid() or not shutil.which("wrk"):
        parser.error("run it as root, with Debian's package wrk: it enters the edge's network")
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        spec = host.BUSY if args.small_index else with_default_index(folder)
        cluster = stack.enter_context(host.opened(args.env, spec)).cluster
        edge = Machine(cluster.env, cluster.with_role("ingress")[0].name)
        stack.callback(edge.close)
        stack.enter_context(traefik.running(edge, stack.enter_context(backend.deployed(cluster))))
        ours = Side("utopia", cluster.port("ingress", "https"), lambda: indexed(cluster))
        sides = [ours, Side("traefik", traefik.PORT, lambda: traefik.lines(edge))]
        print("warming up", flush=True)
        for side in sides:
            take_turn(edge, side, "kept", 2)
        while not args.small_index and ours.lines() < WARM_LINES:
            if not take_turn(edge, ours, "kept", 2 * args.seconds).lines:
                sys.exit("No line arrives in the log index. `bootstrap status` shows why.")
        turns = {kind: {side: [] for side in sides} for kind in KINDS}
        for number in range(args.rounds):
            print(f"round {number + 1} of {args.rounds}", flush=True)
            for kind in KINDS:
                for side in sides[:: -1 if number % 2 else 1]:
                    turns[kind][side].append(take_turn(edge, side, kind, args.seconds))
        passed = [report(kind, *each.values()) for kind, each in turns.items()]
    return int(not all(passed))


if __name__ == "__main__":
    sys.exit(main())
