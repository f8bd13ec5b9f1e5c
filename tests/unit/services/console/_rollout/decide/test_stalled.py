"""With the original Marathon, the console stops one old instance of a roll that cannot begin otherwise."""

import asyncio
from types import SimpleNamespace

import pytest

from services.console.platform.marathon import parse
from services.console.releases import _stalled_rolls


def task(name, version="1", state="TASK_RUNNING", alive=True):
    return {"id": name, "version": version, "state": state, "healthCheckResults": [{"alive": alive}]}


def rolling(*tasks, **fields):
    app = {"id": "/shop/db", "version": "2", "instances": len(tasks), "tasks": tasks, "healthChecks": [{}]}
    return app | {"upgradeStrategy": {"maximumOverCapacity": 0.0}, "deployments": [{"id": "d"}]} | fields


CASES = {
    "the only instance": (rolling(task("a")), "a"),
    "an unhealthy one first": (rolling(task("a"), task("b", alive=False)), "b"),
    "the next one": (rolling(task("a", "2"), task("b")), "b"),
    "the new one does not serve yet": (rolling(task("a", "2", alive=False), task("b")), ""),
    "the new one has not started": (rolling(task("b"), instances=2), ""),
    "one stops already": (rolling(task("a", state="TASK_KILLING"), task("b"), instances=1), ""),
    "unknown version": (rolling(task("a", "")), ""),
    "all are new": (rolling(task("a", "2")), ""),
    "only scaled": (rolling(task("a"), versionInfo={"lastConfigChangeAt": "1"}), ""),
    "no deployment": (rolling(task("a"), deployments=[]), ""),
    "new ones start first": (rolling(task("a"), upgradeStrategy={"maximumOverCapacity": 0.5}), ""),
}


@pytest.mark.parametrize(("app", "stopped"), CASES.values(), ids=CASES)
def test_which_task_blocks(app, stopped):
    assert _stalled_rolls.blocker(parse(app)) == stopped


def test_marathon_has_time_for_its_own_move(monkeypatch):
    stops, now = [], 0

    async def request(method, path, **_):
        if method == "DELETE":
            stops.append((now, path))
        return SimpleNamespace(status=200, document={"app": rolling(task("a" if now < 3 else "b"))})

    monkeypatch.setattr(_stalled_rolls, "time", SimpleNamespace(monotonic=lambda: now))
    rolls = _stalled_rolls.StalledRolls(SimpleNamespace(request=request))
    while now < 10:
        asyncio.run(rolls.free("/shop/db"))
        now += 1
    assert stops == [(8, "/v2/apps/shop/db/tasks/b")]
