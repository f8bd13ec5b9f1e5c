"""Test what `status` reports about operations under way."""

from __future__ import annotations

import json
import shlex

import pytest

from bootstrap.health import View, exits, marathon, notices, overview, status
from bootstrap.health.net import Answer, Login, UnansweredError
from bootstrap.ssh.lock import Holder
from bootstrap.state import rotation
from bootstrap.topology import config
from utopia_lib.model.definition.labels import DATABASE, STANDBY

DRAIN = {"host": "agent-1.local.utopia", "by": "ops@laptop", "since": 86400, "state": "drained", "tasks": []}


@pytest.fixture
def view(tmp_path, monkeypatch) -> View:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    return View(config.load("local"), logins={"marathon-operator": Login("operator", "s3cret")}, seconds=30)


def test_drains_are_read_from_any_scheduler_that_answers(view, monkeypatch):
    tasks = [{"app": "/shop/db", "state": "blocked"}, {"app": "/shop/web", "state": "moving"}]
    blocked = {**DRAIN, "host": "172.30.10.22", "state": "blocked", "tasks": tasks}

    def get(address, *_more, **_options):
        if not address.endswith(".13"):
            raise UnansweredError("refuses connections")
        return Answer(200, {}, json.dumps({"drains": [DRAIN, blocked]}).encode())

    monkeypatch.setattr(notices, "get", get)
    assert [(notice.text, notice.next_step) for notice in notices.drains(view)] == [
        ("agent-1: drained; ops@laptop, since 1970-01-02 00:00 UTC", "bootstrap node resume agent-1 --env local"),
        (
            "agent-2: drain blocked by /shop/db; ops@laptop, since 1970-01-02 00:00 UTC",
            "bootstrap node drain agent-2 --env local",
        ),
    ]


def test_a_scheduler_without_drains(view, monkeypatch):
    monkeypatch.setattr(notices, "get", lambda *_more, **_options: Answer(404, {}, b"not found"))
    assert notices.drains(view) == []


def test_a_rotation_that_is_not_complete(view, monkeypatch):
    assert notices.rotation(view) == []
    monkeypatch.setattr(rotation, "read", lambda env: rotation.Record(asked=("passwords",), stage="offer"))
    assert [notice.next_step for notice in notices.rotation(view)] == ["bootstrap rotate passwords --env local"]


def test_the_holder_of_the_lock(view, monkeypatch):
    assert notices.lock(view) == []
    holder = Holder("ops", "laptop", "bootstrap upgrade", 7, 0, "token")
    monkeypatch.setattr(exits, "over_ssh", lambda *_more: holder.line())
    assert [notice.text for notice in notices.lock(view)] == [f"held by {holder}"]


def test_applications_without_a_healthy_instance_are_named_but_no_problem(view, monkeypatch):
    checked = {"instances": 2, "healthChecks": [{}], "tasksRunning": 2}
    apps = [
        {"id": "/shop/sick", **checked, "tasksHealthy": 0},
        {"id": "/shop/half", **checked, "tasksHealthy": 1},
        {"id": "/shop/stopped", "instances": 0},
        {"id": "/shop/unchecked", "instances": 1, "tasksRunning": 1},
        {"id": "/shop/cart.mail", "instances": 1, "tasksRunning": 0},
    ]
    monkeypatch.setattr(marathon, "read", lambda *_more, **_options: {"apps": apps})
    (notice,) = notices._unhealthy(view)
    found = status.Status("local", (), 0, notices=(notice,))
    assert (notice.next_step, found.exit_status) == ("utopia why -a shop/cart", 0)
    assert "unhealthy no healthy instance of shop/cart.mail, shop/sick" in overview.Overview(found, 80, 24).lines(
        [], []
    )


def test_a_failed_unit_is_shown_before_its_alert_fires(view, monkeypatch):
    assert notices._failed_units(view) == [], "without Prometheus"
    monkeypatch.setattr(notices.alerts, "query", lambda *_, **__: {r"agent-1 mnt-my\x2ddisk.mount": 1, "edge-1 b": 1})
    (notice,) = notices._failed_units(view)
    assert notice.text == r"failed: mnt-my\x2ddisk.mount on agent-1, b on edge-1"
    here, _, remote = notice.next_step.partition(" -- ")
    assert here == "bootstrap ssh --env local agent-1"
    assert shlex.split(" ".join(shlex.split(remote))) == ["journalctl", "-n", "50", "-u", r"mnt-my\x2ddisk.mount"]


@pytest.mark.parametrize(("role", "way"), [("admin", "restore shop/db --at latest --to"), ("none", "no backup exists")])
def test_a_database_that_is_down_gets_its_way_back(view, monkeypatch, role, way):
    apps = [{"id": "/shop/db", "instances": 1, "labels": {"utopia-database": "postgres:17"}}]
    monkeypatch.setattr(marathon, "read", lambda *_more, **_options: {"apps": apps})
    monkeypatch.setattr(notices, "BACKUP_ROLE", role)
    found = status.Status("local", (), 0, notices=tuple(notices._unhealthy(view)))
    assert way in found.notices[1].text
    assert found.verdict == ("healthy, 1 warning", 0)


@pytest.mark.parametrize("healthy", ["shop/db", "shop/db-twin", ""])
def test_a_pair_gets_no_advice_to_restore(view, monkeypatch, healthy):
    member = {"instances": 1, "healthChecks": [{}], "labels": {DATABASE: "postgres:17", STANDBY: "1"}}
    apps = [{"id": f"/{name}", "tasksHealthy": int(name == healthy), **member} for name in ("shop/db", "shop/db-twin")]
    monkeypatch.setattr(marathon, "read", lambda *_more, **_options: {"apps": [*apps, {"id": "/a/b", "instances": 1}]})
    found = {notice.kind: notice.text for notice in notices._unhealthy(view)}
    if healthy:
        text = "one of two members is healthy, so no restore is needed: shop/db"
        assert found == {"standby": text, "unhealthy": "no healthy instance of a/b"}
    else:
        assert found["unhealthy"] == "no healthy instance of a/b, shop/db, shop/db-twin"
        assert "restore" not in str(found)
