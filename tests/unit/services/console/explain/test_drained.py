"""Drained hosts get no new data, do not count as capacity, and are named where people look."""

import asyncio

import pytest
from stand_ins.planning_console import APP, Planning
from stand_ins.small_console import serving, token_of

from services.console.errors import ConsoleError, Exit
from services.console.explain import reports, waiting
from services.console.pages.session import COOKIE
from services.console.platform import marathon, mesos

BLOCKED = {"app": f"/{APP}", "task": "", "state": "blocked", "reason": "data", "message": ""}
ALL = ("agent-1", "agent-2", "agent-3", "agent-4")


def drain(planning, *hosts, **more):
    found = [{"host": host, "by": "anna", "state": "drained", "stop": [], "tasks": [], **more} for host in hosts]
    planning.answers["/v2/drains"] = {"drains": found}
    return {each["host"]: each for each in found}


def test_new_data_avoids_drained_hosts():
    planning = Planning()
    drain(planning, "agent-1", "agent-2")
    with pytest.raises(ConsoleError, match="`data` cannot go to agent-1"):
        asyncio.run(planning.deploy(data="/data", place={"only": {"host": "agent-1"}}))
    asyncio.run(planning.deploy(data="/data"))
    assert planning.host == "agent-3"


def test_drained_hosts_are_no_capacity():
    planning = Planning()
    drain(planning, "agent-1")
    with pytest.raises(ConsoleError) as caught:
        asyncio.run(planning.deploy(instances=4, place={"apart": "host"}))
    assert (caught.value.status, caught.value.lines[-1]) == (
        Exit.NO_CAPACITY,
        "agent-1 is drained, and does not count.",
    )


def test_data_stays_deployable_until_its_downtime_is_accepted():
    planning = Planning()
    asyncio.run(planning.deploy(data="/data"))
    drain(planning, "agent-1")
    asyncio.run(planning.deploy(data="/data", memory=100))
    drain(planning, "agent-1", stop=[f"/{APP}"])
    with pytest.raises(ConsoleError) as caught:
        asyncio.run(planning.deploy(data="/data", memory=200))
    assert caught.value.cause == "its host agent-1 is drained"
    planning.answers["/v2/queue"] = {"queue": []}
    (problem,) = asyncio.run(reports.explanation(planning.console, APP))["problems"]
    assert problem["text"] == "Its host agent-1 is drained. anna has stopped it until the host returns."
    assert problem["next"][0].startswith("utopia data move shop/cart")


def test_an_instance_that_waits_does_not_count_on_drained_hosts():
    planning = Planning()
    asyncio.run(planning.deploy())
    app, agents = marathon.parse(planning.live), mesos.agents(planning.answers["/master/slaves"]["slaves"])
    queue = {"processedOffersSummary": {"rejectSummaryLastOffers": [{"reason": "AgentMaintenance", "declined": 3}]}}
    assert waiting.with_drains(app, queue, agents, drain(planning, *ALL[:3])) is None
    assert waiting.with_drains(app, queue, agents, drain(planning, *ALL)).text.endswith("all hosts are drained.")


def test_status_why_and_the_hosts_name_the_way_out():
    planning = Planning()
    asyncio.run(planning.deploy(data="/data"))
    drain(planning, "agent-1", state="blocked", tasks=[BLOCKED], by="<anna>")
    planning.answers |= {"/v2/queue": {"queue": []}, "/v2/tasks": {"tasks": []}, "/v2/apps": {"apps": [planning.live]}}

    async def texts():
        token = await token_of(planning.console)
        async with serving(planning.console) as client:
            paths, headers = ("", f"/{APP}", f"/{APP}/why"), {"Authorization": f"Bearer {token}"}
            answers = [await (await client.get(f"/v1/apps{path}", headers=headers)).text() for path in paths]
            paths, headers = ("/hosts/agent-1", "/hosts"), {"Cookie": f"{COOKIE}={token}", "Accept": "text/html"}
            return answers, [await (await client.get(path, headers=headers)).text() for path in paths]

    answers, pages = asyncio.run(texts())
    for text in (*answers, pages[0]):
        assert "agent-1 is being drained, but the application keeps its data there." in text
        assert "utopia data move shop/cart" in text
    assert "being drained by &lt;anna&gt;, blocked" in pages[1]
