"""Measure the bytes of one request in the log index, with release 0.5.0 and with this checkout.

    sudo .venv/bin/python tests/bench/bench_index.py [--rounds 3] [--requests 10000] [--rate 200]

Each side has its own templates of HAProxy and of the index, its own receiver and its own sender. All run on loopback.
The index is merged into one segment. Exit with 1 if a goal is missed.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import shutil
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / each) for each in (".", "tests", "tests/services/router", "tests/services/logs")]

from access_lab import KEY, PROGRAMS, SECONDS, AccessLog  # noqa: E402 - after the path is known
from harness.free_ports import free_port  # noqa: E402
from harness.waiting import eventually  # noqa: E402
from labs import older_release  # noqa: E402
from loads import visitors  # noqa: E402
from real_servers.secured_log_index import SecuredLogIndex  # noqa: E402
from router_lab import HOST, Edge, Marathon, task, vhost  # noqa: E402
from shipper_lab import Index  # noqa: E402

OLDER = "0.5.0"
GOALS = {"today": 0.75, "today, save_space": 0.5}
_EDGE, _INDEX = "services/router/haproxy/files/haproxy.cfg.j2", "salt/elasticsearch"


class Release(NamedTuple):
    """`variants`: settings of the index, by their title."""

    root: Path
    programs: Path
    variants: dict[str, dict[str, Any]]


def serve(release: Release, access: AccessLog, folder: Path, args: argparse.Namespace, seed: int) -> None:
    """Send the requests through the release's edge. Their lines then wait on disk."""
    os.environ.update(EDGE_LOG=f"{HOST}:{access.port}", EDGE_LOG_KEY=KEY)
    marathon, port = Marathon(), free_port()
    for host in visitors.HOSTS:
        tasks = [task(f"{host}-{number}", port) for number in range(3)]
        marathon.put(vhost(f"/site/{host.partition('.')[0]}", host, tasks))
    settings = {"template": str(release.root / _EDGE), "syslog_address": str(folder / "dev-log")}
    edge = Edge(folder, marathon, settings | {"trusted_proxies": [f"{HOST}/32"]})
    with ExitStack() as stack:
        marathon.start()
        stack.callback(marathon.stop)
        stack.callback(edge.stop)
        edge.start().settled()
        access.start_receiver()
        asyncio.run(visitors.visit(edge.http, port, args.requests, args.rate, seed))
    access.await_receiver()
    access.stop("receiver")
    if any(access.spool.glob("*.open")):  # without a sender, only the next receiver completes them
        access.start_receiver()
        eventually(lambda: not any(access.spool.glob("*.open")), SECONDS, "some segments stay open")
        access.stop("receiver")


def store(index: SecuredLogIndex, access: AccessLog, requests: int) -> float:
    """Send the lines that wait, and return the bytes of each. The index is empty afterwards."""
    before = access.counters()["sent"]
    access.start_sender(index=index.for_sender)
    access.settle(before + requests)
    access.stop("sender")
    for step in ("_refresh", "_forcemerge?max_num_segments=1", "_refresh", "_flush"):
        index.ask("POST", f"/applogs-*/{step}")
    found = index.ask("GET", "/applogs-*/_stats/docs,store")
    index.ask("DELETE", "/" + ",".join(found["indices"]))
    total = found["_all"]["primaries"]
    assert total["docs"]["count"] == requests, total
    return total["docs"]["total_size_in_bytes"] / requests


def measure(release: Release, index: SecuredLogIndex, args: argparse.Namespace, seed: int) -> dict[str, float]:
    """Return the bytes of a request for each variant."""
    found = {}
    with tempfile.TemporaryDirectory() as name, ExitStack() as stack:
        folder = Path(name)
        access = AccessLog(folder, Index(), release.programs)
        stack.callback(access.close)
        serve(release, access, folder, args, seed)
        shutil.copytree(access.spool, folder / "lines")
        for title, settings in release.variants.items():
            shutil.copytree(folder / "lines", access.spool, dirs_exist_ok=True)
            index.install_template(release.root / _INDEX, **settings)
            found[title] = store(index, access, args.requests)
            print(f"  {title:20}{found[title]:6.0f} bytes", flush=True)
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    parser.add_argument("--requests", type=int, default=10_000, help="of each turn (default: 10000)")
    parser.add_argument("--rate", type=int, default=200, help="requests a second (default: 200)")
    args = parser.parse_args()
    if min(args.rounds, args.requests, args.rate) < 1:
        parser.error("--rounds, --requests and --rate must be at least 1")
    if os.geteuid() or not shutil.which("haproxy"):
        parser.error("run it as root, with Debian's package haproxy: it starts the index as another user")
    rounds = []
    with tempfile.TemporaryDirectory() as name, ExitStack() as stack:
        older_release.unpack(OLDER, Path(name), _EDGE, _INDEX, "salt/access-log")
        releases = [
            Release(Path(name), Path(name, "salt/access-log/files"), {OLDER: {}}),
            Release(ROOT, PROGRAMS, dict(zip(GOALS, ({}, {"save_space": True}), strict=True))),
        ]
        index = SecuredLogIndex()
        stack.callback(index.stop)
        index.start()
        for number in range(args.rounds):
            print(f"round {number + 1} of {args.rounds}", flush=True)
            first, second = (measure(each, index, args, number) for each in releases[:: -1 if number % 2 else 1])
            rounds.append(first | second)
    sizes = {title: median(each[title] for each in rounds) for title in rounds[0]}
    print(f"\n{OLDER:20}{sizes[OLDER]:6.0f} bytes")
    met = {title: sizes[title] / sizes[OLDER] <= goal for title, goal in GOALS.items()}
    for title, goal in GOALS.items():
        verdict = "met" if met[title] else "missed"
        print(f"{title:20}{sizes[title]:6.0f} bytes, {sizes[title] / sizes[OLDER]:.2f} times; goal {goal}: {verdict}")
    return int(not all(met.values()))


if __name__ == "__main__":
    sys.exit(main())
