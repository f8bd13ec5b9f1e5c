"""Deploy an application through Marathon's API, and change it while clients use it.

The tests share one application, and run in their order. Each leaves it healthy.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from clients.marathon_api import MarathonApi, web_app
from harness.waiting import eventually
from labs.lab import say
from loads.steady_client import SteadyClient

from bootstrap.topology.model import Cluster

pytestmark = pytest.mark.e2e

APP = "/e2e/web"
HOST = "web.e2e.localhost"


@pytest.fixture(scope="module")
def edge(local: Cluster) -> str:
    """Return the address of an edge node."""
    return str(local.with_role("ingress")[0].address)


@pytest.fixture(scope="module")
def web(marathon: MarathonApi, edge: str) -> Iterator[str]:
    """Create an application with two instances, and remove it after the tests."""
    marathon.remove(APP)
    marathon.create(web_app(APP, HOST))
    served(edge, "one")
    yield APP
    marathon.remove(APP)


def served(edge: str, version: str) -> None:
    """Wait until this version answers, and no other."""

    def answers() -> set[str]:
        with SteadyClient(edge, 80, HOST) as client:
            eventually(lambda: client.seen.requests >= 40, 60, "requests were not answered")
        failed = {""} if client.seen.failures else set()
        return failed | {body.split(" ")[0] for body in client.seen.bodies}

    eventually(lambda: answers() == {version}, 60, f"{HOST} is not served by {version}")


def tasks_of(client: SteadyClient) -> set[str]:
    """Return the tasks that answered."""
    return {body.split(" ")[1] for body in client.seen.bodies}


def test_scaling_loses_no_request(web: str, marathon: MarathonApi, edge: str) -> None:
    """Every instance serves, and no other."""
    before = marathon.running(web)
    with SteadyClient(edge, 80, HOST) as client:
        up = marathon.change(web, {"instances": 10})
        grown = marathon.running(web)
        eventually(lambda: tasks_of(client) == grown, 60, "not all ten instances serve")
        down = marathon.change(web, {"instances": 2})
    say(f"2 to 10 to 2 under load: up {up:.1f} s, down {down:.1f} s; {client.summary()}")
    assert before < grown
    assert len(grown) == 10
    assert len(marathon.running(web)) == 2
    client.expect_no_failure()


@pytest.mark.nightly
def test_a_rolling_update_within_capacity_loses_no_request(web: str, marathon: MarathonApi, edge: str) -> None:
    marathon.change(web, {"instances": 4})
    old = marathon.running(web)
    strategy = {"minimumHealthCapacity": 0.5, "maximumOverCapacity": 0}
    with SteadyClient(edge, 80, HOST) as client:
        marathon.ask("PUT", f"/v2/apps{web}", {"env": {"VERSION": "two"}, "upgradeStrategy": strategy})
        fewest, most = len(old), len(old)
        while marathon.get("/v2/deployments"):
            tasks = marathon.app(web)["tasks"]
            most = max(most, len(tasks))
            fewest = min(fewest, len([task for task in tasks if alive(task)]))
        served(edge, "two")
    say(f"update of 4 instances, at least 2 of at most 4 at any time: {client.summary()}")
    assert (fewest >= 2, most <= 4) == (True, True), (fewest, most)
    assert not old & marathon.running(web)
    client.expect_no_failure()


def alive(task: dict[str, object]) -> bool:
    """Return whether every health check has a result, and every result is good."""
    results = task.get("healthCheckResults")
    return isinstance(results, list) and bool(results) and all(result["alive"] for result in results)


@pytest.mark.nightly
def test_a_broken_version_is_rolled_back_and_nobody_notices(web: str, marathon: MarathonApi, edge: str) -> None:
    old = marathon.running(web)
    with SteadyClient(edge, 80, HOST) as client:
        strategy = {"minimumHealthCapacity": 1, "maximumOverCapacity": 1}
        answer = marathon.ask("PUT", f"/v2/apps{web}", {"cmd": "exit 3", "upgradeStrategy": strategy})
        eventually(
            lambda: "lastTaskFailure" in marathon.get(f"/v2/apps{web}?embed=app.lastTaskFailure")["app"],
            60,
            "the broken version did not fail",
        )
        rollback = marathon.ask("DELETE", f"/v2/deployments/{answer['deploymentId']}")
        assert rollback["deploymentId"] != answer["deploymentId"]
        marathon.settled()
    assert marathon.running(web) == old, "healthy tasks of the old version were replaced"
    client.expect_no_failure()
