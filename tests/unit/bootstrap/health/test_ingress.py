"""Test `status` with answers of HAProxy and the provider of the edge."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from bootstrap.health import View, ingress
from bootstrap.health.net import Answer, Login, UnansweredError
from bootstrap.topology import config

WELL = {
    "applied": True,
    "view_age_seconds": 12.4,
    "apps": 3,
    "rules": 2,
    "problems": 0,
    "last_error": None,
    "marathon": {"error": None},
    "zookeeper": {"enabled": True, "connected": True, "error": None},
}


@pytest.fixture
def check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Return a function that checks the edge of `local` against answers by (port, path)."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    view = View(config.load("local"), logins={ingress.SECRET: Login("operator", "x")}, seconds=0.5)

    def run(answers: dict[tuple[int, str], Any]) -> tuple[str, str, str]:
        def get(_address: str, port: int, path: str, **_more: Any) -> Answer:
            found = answers.get((port, path), (404, ""))
            if isinstance(found, str):
                raise UnansweredError(found)
            return Answer(found[0], {}, found[1].encode())

        monkeypatch.setattr(ingress, "get", get)
        (health,) = ingress.check(view)
        return health.state, health.detail, health.next_step

    return run


def healthz(status: int = 200, **changes: Any) -> dict[tuple[int, str], Any]:
    return {(8000, "/healthz"): (status, json.dumps({**WELL, **changes}))}


def test_all_is_well(check) -> None:
    assert check(healthz())[:2] == ("ok", "3 applications, 2 rules; its view of Marathon is 12 s old")


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"applied": False, "last_error": "not valid"}, "HAProxy does not have the current routes (not valid)"),
        ({"view_age_seconds": 400.0, "marathon": {"error": "refused"}}, "400 s old; Marathon: refused"),
        ({"view_age_seconds": None}, "has not read Marathon yet"),
        ({"zookeeper": {"enabled": True, "connected": False, "error": "lost"}}, "ZooKeeper: lost"),
    ],
)
def test_what_is_wrong_is_reported_with_its_journal(check, changes: dict[str, Any], words: str) -> None:
    state, detail, next_step = check(healthz(503, **changes))
    assert state == "degraded"
    assert words in detail
    assert next_step.endswith("-u utopia-router")


def test_a_wrong_rule_is_its_applications_affair_and_shown(check) -> None:
    state, detail, _ = check(healthz(problems=2))
    assert state == "ok"
    assert "2 rules or labels are wrong: see /api/problems" in detail


def test_an_application_without_a_server_is_reported(check) -> None:
    app = {"id": "/shop", "healthChecks": [{}], "tasksHealthy": 1, "tasks": [{"healthCheckResults": []}]}
    edge = {**healthz(), (8000, "/api/routes"): (200, json.dumps({"/shop": {"backends": {"shop": []}}}))}
    scheduler = {
        (8080, "/v2/apps?embed=apps.counts&embed=apps.deployments"): (200, json.dumps({"apps": [app]})),
        (8080, "/v2/apps/shop?embed=app.counts&embed=app.deployments&embed=app.tasks"): (200, json.dumps({"app": app})),
    }
    state, detail, next_step = check(edge | scheduler)
    assert state == "degraded"
    assert detail.startswith("has a route but no server for /shop: the scheduler")
    assert "/v2/apps/shop/restart" in next_step
    assert check(edge)[0] == "ok", "a silent scheduler is no fault of the edge"


def test_haproxy_is_away(check) -> None:
    state, detail, next_step = check({(80, "/utopia-status"): "refuses connections", **healthz()})
    assert (state, detail) == ("failed", "HAProxy refuses connections")
    assert next_step.endswith("-u haproxy")


def test_the_provider_is_away(check) -> None:
    state, detail, _ = check({(8000, "/healthz"): "refuses connections"})
    assert (state, detail) == (
        "degraded",
        "HAProxy serves, but its routes are not updated: utopia-router refuses connections",
    )


def test_a_login_that_is_refused(check) -> None:
    assert "rejects the operator's login" in check({(8000, "/healthz"): (401, "")})[1]


def test_a_provider_that_only_says_that_it_runs(check) -> None:
    assert check({(8000, "/status"): (200, "OK")})[:2] == ("ok", "HAProxy serves, utopia-router runs")
    state, detail, _ = check({(8000, "/status"): (200, "OK"), (8000, "/api/state"): (200, "null")})
    assert (state, detail.endswith("cannot read the applications or the rules")) == ("degraded", True)
    assert "answers 404 to /status" in check({})[1]
