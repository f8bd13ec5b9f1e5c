"""What the dashboard shows of hosts."""

from __future__ import annotations

from typing import Any

from services.console.explain import hosts


def scalar(name: str, value: float) -> dict[str, Any]:
    return {"name": name, "role": "*", "scalar": {"value": value}}


NOW = 1_800_000_000.0
AGENT = {
    "id": "a1",
    "hostname": "agent-1",
    "active": True,
    "attributes": {"rack": "r1"},
    "resources": {"cpus": 8, "mem": 16384, "disk": 1000},
    "unreserved_resources_full": [scalar("cpus", 8), scalar("mem", 16384), scalar("disk", 1000)],
    "used_resources_full": [scalar("cpus", 4.8), scalar("mem", 6554)],
}
GONE = {"id": "a2", "hostname": "agent-2", "active": False}
ID = "shop_cart.instance-{}0000-0000-0000-0000-000000000000._app.1"


def task(name: str, host: str, state: str = "TASK_RUNNING") -> dict[str, str]:
    return {"id": ID.format(name), "appId": "/shop/cart", "host": host, "state": state}


TASKS = [task("5d3e", "agent-1"), task("b2f0", "agent-1"), task("91ac", "agent-3", "TASK_UNREACHABLE")]


def test_free_and_lost_hosts() -> None:
    contacts = {"agent-1": NOW - 500, "agent-2": NOW - 360, "agent-4": NOW - 7300, "agent-5": NOW - 60}
    active, gone, lost, forgotten = hosts.rows([GONE, AGENT], TASKS, contacts, NOW)
    assert active == {
        "host": "agent-1",
        "state": "active",
        "used": 0.6,
        "memory": "9,830 of 16,384",
        "cpu": "3.2 of 8.0",
        "disk": "1,000 of 1,000",
        "attributes": {"rack": "r1"},
        "instances": 2,
    }
    assert (gone["host"], gone["state"], gone["memory"], gone["instances"]) == (
        "agent-2",
        "no contact for 6 min",
        "",
        0,
    )
    assert (lost["host"], lost["state"], lost["instances"]) == ("agent-3", "no contact", 1)
    assert (forgotten["host"], forgotten["state"]) == ("agent-4", "no contact for 2 h")


def test_without_marathon_the_number_of_instances_is_unknown() -> None:
    assert [row["instances"] for row in hosts.rows([AGENT], None, {}, NOW)] == [None]


def test_the_instances_of_a_host() -> None:
    assert hosts.instances(TASKS, "agent-3") == [{"app": "shop/cart", "id": "91ac", "state": "no contact"}]
    assert [row["id"] for row in hosts.instances(TASKS, "agent-1")] == ["5d3e", "b2f0"]


def test_capacity_leaves_out_hosts_that_take_no_instances() -> None:
    agents = [{**AGENT, "hostname": f"a{cpus}", "used_resources": {"cpus": cpus, "mem": 0}} for cpus in (1, 2, 5)]
    assert hosts.capacity([*agents, GONE], {"a1": {}}) == (2, (32768, 32768, 16384), (16, 9, 6))
    assert hosts.capacity([], {}) == (0, (0, 0, 0), (0, 0, 0))
