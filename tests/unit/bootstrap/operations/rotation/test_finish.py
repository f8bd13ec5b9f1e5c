"""A rotation ends only when the servers reject the old password and accept the new one."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bootstrap.base.errors import NotReadyError, RefusedError
from bootstrap.health.net import Login
from bootstrap.operations.rotation import check, finish, steps
from bootstrap.phases import Context
from bootstrap.state import rotation
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config, plan

PLAN = plan.make(config.load("local"))
NAME = "elasticsearch-shipper"


@pytest.fixture
def context(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Context:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    Secrets("local").create([NAME])
    made = Context(PLAN, lambda *_, **__: None)
    assert made.authority.ca_path
    return made


@pytest.mark.parametrize(
    ("users", "problem"),
    [({"shipper-2"}, ""), ({"shipper", "shipper-2"}, "accepts the old password"), (set(), "rejects the new password")],
)
def test_it_tries_both(context: Context, monkeypatch: pytest.MonkeyPatch, users: set[str], problem: str) -> None:
    def get(address: str, *_: Any, login: Login, **__: Any) -> Any:
        return SimpleNamespace(
            status=200 if login.user in (users if address.endswith(".12") else {"shipper-2"}) else 401
        )

    monkeypatch.setattr(finish, "get", get)
    monkeypatch.setattr(finish, "SECONDS", 0.0)
    phase = steps.phases(PLAN, [NAME], rotation.Record())[-1]
    rotation.begin("local", [NAME], [NAME], [NAME])
    for stage in rotation.STAGES:
        rotation.enter("local", stage, lambda: None)
    if problem:
        with pytest.raises(NotReadyError) as caught:
            finish.run(context, phase)
        assert list(caught.value.lines) == [f"{NAME} at control-2:9200: {problem}"]
    else:
        finish.run(context, phase)
    assert rotation.read("local").stage == ("retire" if problem else "")


@pytest.mark.parametrize(("asked", "stays"), [("all", False), ("passwords", False), ("ca", True)])
def test_a_removed_login_loses_its_password(context, asked, stays):
    Secrets("local").create(["login-gone"])
    rotation.begin("local", [asked], [], [])
    finish.run(context, steps.phases(PLAN, [NAME], rotation.Record())[-1])
    assert Secrets("local").names() == (NAME, *["login-gone"] * stays)


def test_it_does_not_start_with_a_dead_node(context: Context, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(check.presence, "find_dead", lambda _: {"agent-2": "its machine does not run"})
    first: Any = steps.phases(PLAN, ["all"], rotation.Record())[0]
    with pytest.raises(RefusedError) as caught:
        check.run(context, first)
    assert caught.value.next_step.endswith("bootstrap node remove agent-2")
