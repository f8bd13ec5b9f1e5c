"""Test `status` with the newest log lines of each node."""

from __future__ import annotations

import pytest

from bootstrap.base import paths
from bootstrap.health import View, log_index, log_probe, logs
from bootstrap.health.logs import Seen
from bootstrap.health.net import Login, UnansweredError
from bootstrap.topology import config


@pytest.fixture
def view(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    (paths.state_dir("small") / "ca").mkdir(parents=True)
    (paths.state_dir("small") / "ca" / "ca.crt").write_text("CERTIFICATE\n")
    return View(config.load("small"), logins={log_index.SECRET: Login("operator", "s3cret")})


def found(view, monkeypatch, **seen):
    nodes = {node.name: Seen(3) for node in view.cluster.nodes} | {
        name.replace("_", "-"): s for name, s in seen.items()
    }
    monkeypatch.setattr(logs, "ask", lambda *_args, **_more: {name: s for name, s in nodes.items() if s})
    return {health.node: health for health in logs.check(view)}


@pytest.mark.parametrize(
    ("seen", "state", "detail"),
    [
        (Seen(3.4), "ok", "newest line 3 s old"),
        (Seen(3.4, waiting=7), "ok", "newest line 3 s old, 7 wait to be shipped"),
        (Seen(200), "degraded", "newest line 200 s old"),
        (
            Seen(3, waiting=7, full=1.0),
            "degraded",
            "newest line 3 s old, 7 wait to be shipped; the buffer is full and reading waits",
        ),
        (
            Seen(3, lost=5, refused=1),
            "degraded",
            "newest line 3 s old; 5 lines were lost and 1 rejected",
        ),
        (Seen(3, unread_bytes=5 << 20), "ok", "newest line 3 s old, 5 MB of containers' logs are not read yet"),
        (
            Seen(3, dropped=(("journal", 9),), dropped_ago=7200),
            "ok",
            "newest line 3 s old; dropped lines: up to 9 of the journal (the last 120 min ago)",
        ),
        (Seen(3, stuck=True), "degraded", "newest line 3 s old; the access log does not reach the index"),
        (Seen(3, error="timeout"), "degraded", "newest line 3 s old; counters are missing: timeout"),
        (None, "failed", "no line of it was ever found"),
    ],
)
def test_a_node(view, monkeypatch, seen, state, detail):
    health = found(view, monkeypatch, agent_1=seen)["agent-1"]
    assert (health.state, health.detail) == (state, detail)
    assert bool(health.next_step) == health.wrong


@pytest.mark.parametrize(
    ("log", "setting", "unit"),
    [
        ("access", "access-log.sample", "access-log-sender"),
        ("containers", "log-canary.rescue_megabytes", "rsyslog"),
        ("journal", "base.journal_max_use", "systemd-journald"),
    ],
)
def test_advice_after_a_drop(view, monkeypatch, log, setting, unit):
    health = found(view, monkeypatch, agent_1=Seen(3, dropped=((log, 7),), dropped_ago=60))["agent-1"]
    assert health.state == "degraded"
    assert "(the last 1 min ago); this ends an hour after the last drop" in health.detail
    assert setting in health.detail
    assert health.next_step.endswith(f"-u {unit}")


def test_the_last_canary_is_reported(view, monkeypatch):
    assert "no canary" in found(view, monkeypatch)[""].detail
    log_probe.keep("small", {"agent-1": 0.7, "agent-2": 1.25})
    assert found(view, monkeypatch)[""].detail == "the last canary, 0 min ago, was found after 1.2 s"


def test_an_index_that_is_away(view, monkeypatch):
    def away(*_args, **_more):
        raise UnansweredError("10.0.0.1 refuses connections")

    monkeypatch.setattr(logs, "ask", away)
    (health,) = logs.check(view)
    assert (health.state, health.detail) == ("failed", "the index cannot be queried: 10.0.0.1 refuses connections")


def test_before_the_environment_is_made(view):
    (health,) = logs.check(View(view.cluster))
    assert health.state == "failed"


def test_the_answer_of_the_index():
    bucket = {
        "key": "agent-1",
        "newest": {"value": 0.0},
        "reports": {
            "last": {"hits": {"hits": [{"_source": {"json": {"waiting": 2, "lost": 1, "refused": 0, "full": 0.5}}}]}}
        },
    }

    class Index:
        def search(self, _query, *, seconds):
            return {"aggregations": {"nodes": {"buckets": [bucket]}}}

    seen = logs.ask(Index(), seconds=1)["agent-1"]
    assert (seen.waiting, seen.lost, seen.refused, seen.full) == (2, 1, 0, 0.5)
    assert seen.age > 1e9
