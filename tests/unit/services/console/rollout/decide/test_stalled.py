"""With the original Marathon, the console stops one old instance of a roll that cannot begin otherwise."""

from dataclasses import replace

import pytest
from unit.services.console.rollout.decide.snapshots import APP, snapshot

from services.console.platform.marathon import parse
from services.console.rollout.decide import stalled
from services.console.rollout.decide.rules import decide
from services.console.rollout.effects import Kill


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
    assert stalled.blocker(parse(app)) == stopped


@pytest.mark.parametrize(("is_original", "expected"), [(True, [(8, Kill(APP, "b"))]), (False, [])])
def test_marathon_has_time_for_its_own_move(is_original, expected):
    stops, marks = [], {}
    for now in range(9):
        given = snapshot("watching", parse(rolling(task("a" if now < 3 else "b"))), is_original=is_original)
        decision = decide(replace(given, clock=now, marks=marks), stalled.free)
        stops, marks = [*stops, *((now, each) for each in decision.requests)], decision.marks
    assert stops == expected
