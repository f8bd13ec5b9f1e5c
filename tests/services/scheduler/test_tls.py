"""Schedulers that ran without TLS get it while they restart one after another."""

from __future__ import annotations

import http.client
import json
import signal
import ssl
from pathlib import Path
from typing import Any

from samples.self_signed import certificate


def test_schedulers_get_tls_one_after_another(schedulers: Any, tmp_path: Path) -> None:
    file = tmp_path / "node.pem"
    file.write_bytes(certificate("node"))
    tls = dict.fromkeys(("certificate", "key", "ca"), str(file))
    for each in (*schedulers.standbys, schedulers.leader):  # as `bootstrap cluster` does
        each.process.end(signal.SIGTERM)
        config = Path(each.process.command[-1])
        config.write_text(json.dumps({**json.loads(config.read_text()), **tls}))
        schedulers.restore()
        leader = schedulers.leader
        for other in schedulers.members:
            other.until(lambda other=other: other.ask("GET", "/v2/apps").status == 200, 60, "does not reach the leader")
            assert other.get("/v2/leader") == {"leader": leader.address}
    for each in schedulers.members:
        context = ssl.create_default_context(cafile=file)
        connection = http.client.HTTPSConnection(each.address, timeout=60, context=context)
        connection.request("GET", "/ping")
        assert connection.getresponse().status == 401  # it speaks TLS, and wants a login
        connection.close()
