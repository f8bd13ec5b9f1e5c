"""An application without a server at the edge is reported, but never while its tasks are on their way there."""

import datetime

import pytest

from bootstrap.health import unserved

NOW = datetime.datetime(2026, 1, 1, 12, tzinfo=datetime.UTC)
OLD, NEW = "2026-01-01T11:00:00.000Z", "2026-01-01T11:59:59.000Z"


def tasks(state="TASK_RUNNING", **result):
    return {"tasks": [{"state": state, "healthCheckResults": [{"alive": True, "firstSuccess": OLD, **result}]}]}


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({}, unserved.LEFT_OUT),
        ({"tasks": [{"healthCheckResults": []}]}, unserved.NO_RESULTS),
        ({"deployments": [{"id": "1"}]}, None),
        ({"tasksHealthy": 0}, None),
        ({"healthChecks": []}, None),
        ({"readinessChecks": [{}]}, None),
        (tasks(firstSuccess=NEW), None),
        (tasks(lastFailure=NEW), None),
        (tasks(alive=False), None),
        (tasks("TASK_KILLING"), None),
    ],
)
def test_cause(changes, cause):
    app = {"id": "/shop", "healthChecks": [{"intervalSeconds": 5}], "tasksHealthy": 1, **tasks(), **changes}
    found = unserved.find({"/shop": {"backends": {"a": []}}}, lambda _path: {"apps": [app], "app": app}, NOW)
    assert found.get("/shop") == cause


def test_the_scheduler_is_not_queried_if_all_routes_have_servers():
    routes = {"/shop": {"backends": {"a": [{"task": "1"}]}}, "/worker": {"backends": {}}}
    assert unserved.find(routes, pytest.fail, NOW) == {}
