"""Test `status` of services with a host name at the edge: each node, with a command that shows why it fails."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bootstrap.health import View, sites
from bootstrap.health.net import Answer, UnansweredError
from bootstrap.topology import config


def test_each_node_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))

    def get(address: str, port: int, path: str, **_more: Any) -> Answer:
        assert (port, path) == (8070, "/health")
        if address.endswith(".13"):
            raise UnansweredError("refuses connections")
        return Answer(200 if address.endswith(".11") else 503, {}, b"")

    monkeypatch.setattr(sites, "get", get)
    found = sites.check_of("console")(View(config.load("local")))
    assert [(row.node, row.state, row.detail) for row in found] == [
        ("control-1", "ok", "answers over TLS"),
        ("control-2", "failed", "utopia-console answers 503 to /health"),
        ("control-3", "failed", "utopia-console refuses connections"),
    ]
    assert found[2].next_step.endswith("control-3 -- journalctl -n 50 -u utopia-console")


def test_the_services_own_reason_is_quoted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(sites, "get", lambda *_, **__: Answer(503, {}, b"docker-registry does not answer\n"))
    (row,) = sites.check_of("registry")(View(config.load("local")))
    assert row.detail == "utopia-registry answers 503 to /health: docker-registry does not answer"
