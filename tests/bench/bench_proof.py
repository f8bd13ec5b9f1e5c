"""Measure the share of one core that an agent's proof takes, with the work of the engine and of the log shipper.

    python tests/bench/bench_proof.py

It needs the running cluster `local`, and compares the CPU time of the whole machine with and without proofs.
The scheduler's and the exporter's queries count too. Exit with 1 at 1 % or more.
"""

from __future__ import annotations

import asyncio
import http.client
import json
import socket
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from lab import NAME, SPEC, container

from bootstrap.topology import config
from bootstrap.topology.firewall import PROOF_PORT
from services.common import node_proof

SECONDS, QUERIES = 55, 22  # between two proofs, on average
ROUNDS, PROOFS = 5, 5
MOST = 0.01


def cpu_seconds(engine: str, node: str) -> float:
    connection = http.client.HTTPConnection("docker")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(engine)
    connection.request("GET", f"/containers/{container(NAME, node)}/stats?stream=false&one-shot=true")
    return json.load(connection.getresponse())["cpu_stats"]["cpu_usage"]["total_usage"] / 1e9


async def prove(address: str) -> None:
    for fresh in [True, *[False] * QUERIES] * PROOFS:
        result = await node_proof.fetch(address, PROOF_PORT, 60, fresh=fresh)
        assert not (result.problems or result.unproven), result


def main() -> int:
    agent = config.load(SPEC).with_role("mesos-agent")[-1]
    command = ["docker", "context", "inspect", "--format", "{{.Endpoints.docker.Host}}"]
    engine = subprocess.check_output(command, text=True).strip().removeprefix("unix://")
    costs = []
    for _ in range(ROUNDS):
        began, first = time.monotonic(), cpu_seconds(engine, agent.name)
        asyncio.run(prove(str(agent.address)))
        second = cpu_seconds(engine, agent.name)
        time.sleep(time.monotonic() - began)  # the same time without proofs
        costs.append((second - first - (cpu_seconds(engine, agent.name) - second)) / PROOFS)
    cost = statistics.median(costs)
    print(f"one proof: {cost:.3f} s of CPU time ({min(costs):.3f} to {max(costs):.3f})")
    print(f"every {SECONDS} s: {cost / SECONDS:.2%} of one core (goal: below {MOST:.0%})")
    return int(cost / SECONDS >= MOST)


if __name__ == "__main__":
    sys.exit(main())
