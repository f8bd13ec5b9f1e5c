"""What the real router and scheduler would refuse, the plan refuses."""

import asyncio

import pytest
from harness.waiting import eventually
from labs.console_lab import HOST, AnswerError, utopia_yaml

from services.console.platform import marathon
from services.console.platform.service import Service


def refusal(lab, app, **settings):
    with pytest.raises(AnswerError) as caught:
        lab.client().ask("POST", f"/v1/apps/{app}/plan", {"do": "deploy", "file": utopia_yaml(app, **settings)})
    return str(caught.value)


@pytest.mark.parametrize("route", ["utopia.localhost", "utopia.localhost/path"])
def test_the_host_of_the_console(lab, app, route):
    assert f"{route} belongs to the platform (console)" in refusal(lab, app, routes=route)


def test_what_another_tool_has_taken(lab, app):
    async def create():
        scheduler = Service("Marathon", [f"http://{HOST}:{lab.scheduler.port}"], login=("console", "secret"))
        definition = {"cmd": "x", "instances": 0, "labels": {"HAPROXY_0_VHOST": "taken.example"}}
        await marathon.put(scheduler, f"/{app}/inner", definition)
        await scheduler.close()

    asyncio.run(create())
    eventually(lambda: f"/{app}/inner" in lab._get(lab.router.port, "/api/routes"), 60, lab.logs)
    said = refusal(lab, app, routes="taken.example")
    assert f"taken.example belongs to /{app}/inner" in said
    assert f"must have different ids: /{app}" in said
    assert f"/{app}" not in lab.rules()
