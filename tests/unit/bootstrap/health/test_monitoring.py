"""Test `status` with alerts of Prometheus, and without Prometheus."""

from __future__ import annotations

import json
from typing import Any

import pytest
from samples.more_topologies import with_originals

from bootstrap.base import paths
from bootstrap.cli.status import rows, screen
from bootstrap.health import View, alerts, metrics, monitoring
from bootstrap.health.net import Answer, Login, UnansweredError
from bootstrap.health.status import Status
from bootstrap.topology import config

ALERT = {
    "state": "firing",
    "labels": {"alertname": "AgentGone", "severity": "critical", "node": "control-1"},
    "annotations": {"summary": "only 1 of 2", "runbook": "bootstrap status names it"},
}


@pytest.fixture
def view(tmp_path, monkeypatch) -> View:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    (paths.state_dir("local") / "ca").mkdir(parents=True)
    (paths.state_dir("local") / "ca" / "ca.crt").write_text("CERTIFICATE\n")
    login = Login("operator", "s3cret")
    return View(config.load("local"), login, logins={alerts.SECRET: login, "marathon-operator": login})


@pytest.fixture
def services(monkeypatch):
    """Return the answers by path, none at first. A service without an answer is down."""
    known: dict[str, Any] = {}

    def get(address: str, port: int, path: str, **_more: Any) -> Answer:
        name = path.partition("?")[0]
        if name not in known:
            raise UnansweredError("refuses connections")
        return Answer(200, {}, json.dumps(known[name]).encode())

    monkeypatch.setattr(alerts, "get", get)
    monkeypatch.setattr(metrics, "get", get)
    return known


def test_what_fires_is_shown(view, services):
    services |= {"/-/ready": {}, "/api/v1/alerts": {"data": {"alerts": [ALERT, {**ALERT, "state": "pending"}]}}}
    found = alerts.check(view)
    assert [entry.state for entry in found] == ["ok", "firing"]
    assert found[1].detail == "AgentGone (critical): only 1 of 2; bootstrap status names it"
    assert any("AgentGone" in row[3] for row in rows(found * 20)), "never folded into a row of well nodes"


@pytest.mark.parametrize(("severity", "verdict"), [("critical", "1 problem"), ("warning", "healthy, 1 warning")])
def test_the_verdict_agrees_with_the_alerts_above_it(view, services, severity, verdict):
    alert = {**ALERT, "labels": {**ALERT["labels"], "severity": severity}}
    services |= {"/-/ready": {}, "/api/v1/alerts": {"data": {"alerts": [alert]}}}
    found = Status("local", tuple(alerts.check(view)), 0.5)
    lines = screen(found, 80, 24)
    assert "AgentGone" in lines[0]
    assert lines[-1] == f"local: {verdict} (0.5 s)"
    assert (found.exit_status == 0) is found.as_json()["healthy"] is (severity == "warning")
    assert found.as_json()["found"][1]["severity"] == severity


@pytest.mark.parametrize(("routine", "operating"), [(True, True), (True, False), (False, True)])
def test_an_alert_that_an_operation_may_have_ended_is_only_a_warning(view, services, routine, operating):
    alert = {**ALERT, "annotations": ALERT["annotations"] | ({"routine": "yes"} if routine else {})}
    services |= {"/-/ready": {}, "/api/v1/alerts": {"data": {"alerts": [alert]}}}
    services["/api/v1/query"] = {"data": {"result": [{"metric": {}, "value": [0, "1"]}] * operating}}
    _, row = alerts.check(view)
    assert ("may be over" in row.detail) is (not row.wrong) is (routine and operating)


def test_unknown_alerts_are_not_taken_for_none(view, services):
    services["/-/ready"] = {}
    assert [(entry.state, entry.detail) for entry in alerts.check(view)] == [
        ("degraded", "its alerts are unknown: prometheus refuses connections")
    ]


def test_a_server_that_is_down(view, services):
    found = alerts.check(view)
    assert [entry.state for entry in found] == ["failed", "failed"]
    assert all("refuses connections" in entry.detail and entry.next_step for entry in found)


def test_exporters_are_asked_for_where_prometheus_does_not_know_them(view, services, monkeypatch):
    up = [{"metric": {"node": node.name}, "value": [0, "1"]} for node in view.cluster.nodes[:-1]]
    services["/api/v1/query"] = {"data": {"result": up}}
    asked = []

    def open_ports(targets, **_more):
        asked.extend(targets)
        return dict.fromkeys(asked, "refuses connections")

    monkeypatch.setattr(monitoring, "open_ports", open_ports)
    found = monitoring.check(view)
    last = view.cluster.nodes[-1]
    assert asked == [(str(last.address), 9105)]
    assert [entry.node for entry in found if entry.wrong] == [last.name]
    del services["/api/v1/query"]
    asked.clear()
    monitoring.check(view)
    assert len(asked) == len(view.cluster.nodes), "without Prometheus every node is asked"


def test_a_provider_that_tells_its_vendor_is_not_asked(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    found = monitoring.check(View(config.load(with_originals(tmp_path))))
    assert {entry.state for entry in found} == {"unasked"}


def test_metrics(view, services):
    rows = [("agents", "2"), ("cpus_share", "0.5"), ("applications", "3")]
    answer = [{"metric": {"metric": name}, "value": [0, value]} for name, value in rows]
    services["/api/v1/query"] = {"data": {"result": answer}}
    found = metrics.ask(view)
    assert found.source == "prometheus"
    assert found.line == "agents 2, cpus reserved 50%, applications 3 (from prometheus)"


def test_metrics_of_the_services_themselves(view, services):
    services["/metrics/snapshot"] = {"master/slaves_active": 2.0, "master/tasks_running": 5, "other": 1}
    services["/metrics"] = {"gauges": {"marathon.apps.active.gauge": {"value": 3}}}
    found = metrics.ask(view)
    assert found.source == "services"
    assert found.values == {"agents": 2, "tasks": 5, "applications": 3}


def test_nobody_knows_any(view, services):
    assert metrics.ask(view) == metrics.Metrics()
    assert metrics.ask(view).line == ""
