"""Send the same HTTPS requests through our edge and through Traefik, on one host. Both log each request.

    sudo .venv/bin/python tests/bench/bench_traefik.py [--env PATH] [--rounds 3] [--seconds 8]

It needs wrk and micromamba. Traefik writes its default log format to a file, and our lines go on to the index.
A turn ends when its last line has arrived, so that Traefik never pays for our backlog.
Exit with 1 if a goal is missed, a request failed, or a line is missing.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from typing import NamedTuple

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
RATE_GOAL, SLOWEST_GOAL = 1.5, 0.8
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
    ratios = []
    for title, figure in FIGURES.items():
        we, they = median(map(figure, ours)), median(map(figure, theirs))
        ratios.append(we / they if they else float("nan"))
        print(f"{title:30}{we:9.1f}{they:9.1f}{ratios[-1]:9.2f}".removesuffix("nan"))
    failed = sum(turn.failed for turn in ours + theirs)
    missing = sum(max(0, turn.requests - turn.lines) for turn in ours + theirs)
    met = ratios[0] >= RATE_GOAL and ratios[1] <= SLOWEST_GOAL
    print(f"we served {sum(turn.requests for turn in ours)}, and indexed {sum(turn.lines for turn in ours)} lines")
    print(f"{failed} failed, {missing} not logged; goals {RATE_GOAL} and {SLOWEST_GOAL}: {'met' if met else 'missed'}")
    return met and not failed and not missing


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    host.add_option(parser)
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    parser.add_argument("--seconds", type=int, default=8, help="of each turn (default: 8)")
    args = parser.parse_args()
    if min(args.rounds, args.seconds) < 1:
        parser.error("--rounds and --seconds must be at least 1")
    if os.geteuid() or not shutil.which("wrk"):
        parser.error("run it as root, with Debian's package wrk: it enters the edge's network")
    with ExitStack() as stack:
        cluster = stack.enter_context(host.opened(args.env)).cluster
        edge = Machine(cluster.env, cluster.with_role("ingress")[0].name)
        stack.callback(edge.close)
        stack.enter_context(traefik.running(edge, stack.enter_context(backend.deployed(cluster))))
        ours = Side("utopia", cluster.port("ingress", "https"), lambda: indexed(cluster))
        sides = [ours, Side("traefik", traefik.PORT, lambda: traefik.lines(edge))]
        print("warming up", flush=True)
        for side in sides:
            take_turn(edge, side, "kept", 2)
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
