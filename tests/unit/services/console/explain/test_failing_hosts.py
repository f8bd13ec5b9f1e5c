"""Hosts that fail their proof get no new data, are no capacity, and are named by `utopia why`."""

import asyncio

import pytest
from stand_ins.planning_console import APP, Planning

from services.console.errors import ConsoleError
from services.console.explain import reports

LINE = "agent-1 fails its proof, and gets no new instances: cannot pull"


def fail(planning):
    planning.answers["/v2/drains"] = {"drains": [], "failing": {"agent-1": "cannot pull"}}


def test_no_capacity_and_no_place_for_new_data():
    planning = Planning()
    fail(planning)
    with pytest.raises(ConsoleError) as caught:
        asyncio.run(planning.deploy(instances=4, place={"apart": "host"}))
    assert caught.value.lines[-1] == LINE
    asyncio.run(planning.deploy(data="/data"))
    assert planning.host == "agent-2"


def test_data_stays_deployable_and_why_names_its_host():
    planning = Planning()
    asyncio.run(planning.deploy(data="/data"))
    fail(planning)
    asyncio.run(planning.deploy(data="/data", memory=100))
    planning.answers["/v2/queue"] = {"queue": []}
    problems = asyncio.run(reports.explanation(planning.console, APP))["problems"]
    assert problems[0]["text"] == "Its host agent-1 fails its proof."


def test_why_an_instance_waits():
    planning = Planning()
    asyncio.run(planning.deploy())
    fail(planning)
    for agent in planning.answers["/master/slaves"]["slaves"][1:]:
        agent["unreserved_resources_full"] = []
    summary = {"rejectSummaryLastOffers": [{"reason": "AgentMaintenance", "declined": 1}]}
    planning.answers["/v2/queue"] = {"queue": [{"app": planning.live, "count": 1, "processedOffersSummary": summary}]}
    (problem,) = asyncio.run(reports.explanation(planning.console, APP))["problems"]
    assert problem["lines"][-1] == LINE
    assert "drained" not in str(problem)
