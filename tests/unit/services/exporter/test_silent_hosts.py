"""Only a host whose kernel gives no answer is silent."""

from __future__ import annotations

import asyncio
import json
import socket

from harness.free_ports import free_port

from services.exporter.metrics import Metrics
from services.exporter.sources import silent_hosts


def reported(file):
    metrics = Metrics()
    asyncio.run(silent_hosts.collect(metrics, str(file)))
    return [line for line in metrics.text().decode().splitlines() if not line.startswith("#")]


def test_a_busy_or_stopped_exporter_is_no_dead_host(tmp_path):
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
