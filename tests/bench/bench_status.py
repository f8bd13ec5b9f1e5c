"""Measure `status` with 1,000 agents: the queries, and the screen. The machines are sockets on loopback.

.venv/bin/python tests/bench/bench_status.py
"""

from __future__ import annotations

import asyncio
import json
import os
import resource
import tempfile
import threading
import time
from dataclasses import replace
from ipaddress import IPv4Address

from bootstrap.cli.status import screen
from bootstrap.health import self_check, status
from bootstrap.topology import config
from bootstrap.topology.model import Cluster, Node, Port

AGENTS, PORT = 1000, 18022


def environment() -> Cluster:
    """Return one master and the agents. SSH and Mesos have ports of this program."""
    small = config.load("small")
    ports = {"base": Port("ssh", PORT, "tcp"), "mesos-master": Port("http", PORT + 1, "tcp")}
    ports["mesos-agent"] = Port("http", PORT, "tcp")
    roles = {name: replace(role, ports=(ports[name],)) if name in ports else role for name, role in small.roles.items()}
    first = IPv4Address("127.72.0.1")
    agents = (Node(f"agent-{n}", first + n, ("docker", "mesos-agent")) for n in range(1, AGENTS + 1))
    return replace(small, driver="ssh", roles=roles, nodes=(Node("control-1", first, ("mesos-master",)), *agents))


async def serve(cluster: Cluster, active: list[Node], ready: threading.Event) -> None:
    async def ssh(_reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"SSH-2.0-bench\r\n")
        writer.close()

    async def master(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        page = {"master/elected": 1, "registrar/log/recovered": 1, "flags": {}}
        if b"/slaves" in await reader.readuntil(b"\r\n\r\n"):
            page = {"slaves": [{"pid": f"slave(1)@{node.address}:5051", "active": True} for node in active]}
        writer.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(page).encode())
        writer.close()

    async def proven(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b'HTTP/1.0 200 OK\r\n\r\n{"problems": {}, "unproven": {}, "failing": {}}')
        writer.close()

    self_check.PROOF_PORT = PORT + 2
    addresses = [str(node.address) for node in cluster.nodes]
    async with (
        await asyncio.start_server(ssh, addresses, PORT),
        await asyncio.start_server(proven, addresses, self_check.PROOF_PORT),
        await asyncio.start_server(master, addresses[0], PORT + 1),
    ):
        ready.set()
        await asyncio.Event().wait()


def main() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    cluster, ready = environment(), threading.Event()
    active = list(cluster.nodes[1:])
    status.operator = lambda _env: status.Login("operator", "bench")
    threading.Thread(target=asyncio.run, args=(serve(cluster, active, ready),), daemon=True).start()
    assert ready.wait(60), "the sockets did not open"
    for lost in (0, 300):
        del active[AGENTS - lost :]
        began = time.process_time()
        lines = screen(status.ask(cluster, seconds=60), 80, 24)
        print(*lines, f"{lost} lost agents: {time.process_time() - began:.2f} s of CPU, with the sockets\n", sep="\n")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        os.environ["UTOPIA_STATE_DIR"] = folder
        main()
