"""What plans, `config --later` and `status` say about house rules."""

import asyncio

import pytest
from stand_ins.planning_console import APP, Planning, lines

from services.console.api.config import store_for_later
from services.console.errors import ConsoleError
from services.console.records.facts import gather
from services.console.releases import ends
from services.console.releases.request import Request
from services.console.rules import house, published

run = asyncio.run
GOOD = {"owner": "shop@example.com", "health": "/health", "instances": 2}


@pytest.fixture
def platform():
    made = Planning()
    run(made.deploy(**GOOD))
    return made


def publish(platform, text):
    run(published.write(platform.console.store, text, "operator"))


def refusal(work):
    with pytest.raises(ConsoleError) as caught:
        run(work)
    return caught.value


@pytest.mark.parametrize(("quota", "one_way"), [(1, True), (2, False)])
def test_scaling_down_over_the_quota_warns_and_offers_no_undo(platform, quota, one_way):
    platform.answers["/v2/apps"] = {"apps": [platform.live]}
    publish(platform, f"team-quota: {{default: {{instances: {quota}}}}}")
    assert ("stays over its quota" in run(platform.plan("restart"))["rules"]["text"]) == one_way
    warning = "warning: you cannot undo this without an exception: the way back breaks team-quota"
    assert (warning in lines(run(platform.do("scale", instances=0)))) == one_way
    assert ("utopia scale" not in repr(ends.live(platform.job, 1))) == one_way


def test_a_value_that_is_not_from_the_file_names_its_command(platform):
    def later(**config):
        return store_for_later(platform.console, APP, Request(do="config", config=config), "dev1")

    run(platform.do("scale", instances=3))
    run(later(DEBUG="1"))
    schema = "{properties: {config: {properties: {DEBUG: false, TRACE: false}}, instances: {maximum: 2}}}"
    publish(platform, f"own: {{mine: {{schema: {schema}, why: w}}}}")
    error = refusal(platform.deploy(**GOOD))
    assert [(each["line"], each["fix"]) for each in error.findings] == [
        (0, "if it is stored already, `utopia config unset DEBUG --later` removes it"),
        (0, "it was scaled: `utopia scale file` returns to 2"),
    ]
    assert "utopia.yaml" not in error.next_steps[0]
    assert [each["key"] for each in refusal(later(TRACE="1")).findings] == ["config.TRACE"]
    assert run(later(DEBUG=None))["changes"]


def test_status_names_the_rules_that_stop_the_next_deployment(platform):
    spec = run(gather(platform.console, APP)).spec
    publish(platform, "memory-bounds: {most: 64}\ncpu-bounds: {level: warn, most: 1}")
    assert run(house.blocking(platform.console, spec)) == [
        "the next deployment must fix memory-bounds; see `utopia plan`"
    ]
