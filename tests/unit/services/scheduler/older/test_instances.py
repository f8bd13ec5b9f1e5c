"""Test who runs the health checks of an instance whose record has none. tests/releases opens real records."""

from __future__ import annotations

import pytest

from services.scheduler.definitions import parse
from services.scheduler.instances.instance import Instance
from services.scheduler.older.instances import add_checks

VERSION = "2026-01-01T00:00:00.000Z"


@pytest.mark.parametrize(
    ("protocols", "healthy", "checks"),
    [
        ([], None, []),
        (["HTTP"], True, [("AGENT", 0)]),
        (["MESOS_TCP"], None, [("AGENT", 0)]),
        (["MESOS_TCP", "TCP"], True, [("AGENT", 0), ("TCP", 31000)]),
        (None, False, [("AGENT", 0)]),  # its definition is gone
    ],
)
def test_checks(protocols: list[str] | None, healthy: bool | None, checks: list[tuple[str, int]]) -> None:
    document = {"id": "/a", "cmd": "serve", "healthChecks": [{"protocol": each} for each in protocols or ()]}
    instance = Instance(
        "a.instance-1", "/a", VERSION, "*", "S", "h", {}, None, None, (31000,), VERSION, healthy=healthy
    )
    add_checks(instance, {}, None if protocols is None else parse.app(document, version=VERSION))
    assert [(check.kind, check.port) for check in instance.checks] == checks
    assert [result.alive for result in instance.health] == [healthy] * len(checks)
