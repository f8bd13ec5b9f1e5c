"""An application that a restore has forgotten is deployed where it still runs on its data."""

import asyncio

import pytest
from stand_ins.planning_console import Planning


@pytest.mark.parametrize(
    ("app", "kind", "host"),
    [("/shop/cart", "instance", "agent-3"), ("/shop/cart", "run", "agent-1"), ("/shop/db", "instance", "agent-1")],
)
def test_data_stays_with_its_newer_instance(app, kind, host):
    planning = Planning()
    planning.answers["/v2/recovery"] = {"newer": [{"app": app, "kind": kind, "host": "agent-3"}]}
    asyncio.run(planning.deploy(data="/data"))
    assert planning.host == host
