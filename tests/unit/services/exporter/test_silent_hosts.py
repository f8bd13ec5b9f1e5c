"""A host is silent if its kernel gives no answer, or if none of its programs does."""

from __future__ import annotations

import asyncio
import json
import socket
from contextlib import AsyncExitStack

import pytest
from harness.free_ports import free_port
from harness.limits import stretched

from services.exporter.metrics import Metrics
from services.exporter.sources import silent_hosts


def reported(file):
    metrics = Metrics()
    asyncio.run(silent_hosts.collect(metrics, str(file)))
    return [line for line in metrics.text().decode().splitlines() if not line.startswith("#")]


@pytest.mark.parametrize("exporter", ["answers", "hangs"])
@pytest.mark.parametrize("ssh", ["answers", "hangs", "refuses"])
def test_a_host_is_frozen_only_if_two_programs_hang(monkeypatch, exporter, ssh):
    is_frozen = exporter == ssh == "hangs"
    monkeypatch.setattr(silent_hosts, "_ANSWER_SECONDS", 0.1 if is_frozen else stretched(0.5))

    async def ask():
        async with AsyncExitStack() as stack:

            async def port_of(state):
                if state == "answers":
                    server = await asyncio.start_server(lambda _, writer: writer.close(), "127.0.0.1", 0)
                    return (await stack.enter_async_context(server)).sockets[0].getsockname()[1]
                own = stack.enter_context(socket.socket())
                own.bind(("127.0.0.1", 0))
                if state == "hangs":
                    own.listen()
                return own.getsockname()[1]

            monkeypatch.setattr(silent_hosts, "_SSH_PORT", await port_of(ssh))
            return await silent_hosts._is_silent("127.0.0.1", await port_of(exporter))

    assert asyncio.run(ask()) is is_frozen


def test_a_busy_or_stopped_exporter_is_no_dead_host(tmp_path, monkeypatch):
    monkeypatch.setattr(silent_hosts, "_SSH_PORT", free_port())
    with (
        socket.create_server(("127.0.0.1", 0)) as busy,
        socket.create_server(("127.0.0.1", 0), backlog=0) as dead,
        socket.create_connection(dead.getsockname()),  # its queue is full, so Linux drops the next packets
    ):
        ports = {"busy": busy.getsockname()[1], "stopped": free_port(), "dead": dead.getsockname()[1]}
        facts = {"roles": ["admin", "alerts"], "stopped": ["admin"]}
        hosts = {name: {"address": f"127.0.0.1:{port}", **facts} for name, port in ports.items()}
        (tmp_path / "hosts").write_text(json.dumps(hosts))
        assert reported(tmp_path / "hosts") == [
            'utopia_host_silent{host="dead",roles="admin, alerts",stopped="admin"} 1.0'
        ]


def test_before_prometheus_is_set_up_no_host_is_silent(tmp_path):
    assert reported(tmp_path / "missing") == []
