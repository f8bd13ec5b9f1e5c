"""Free resources in the master's documents."""

from __future__ import annotations

import asyncio
import socket
from types import SimpleNamespace
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from services.console.platform import service
from services.console.platform.mesos import Agent, address, agents, roles, slaves
from services.console.platform.shared import Shared


def scalar(name: str, value: float, **more: Any) -> dict[str, Any]:
    return {"name": name, "type": "SCALAR", "scalar": {"value": value}, "role": "*", **more}


def ports(first: int, last: int) -> dict[str, Any]:
    return {"name": "ports", "type": "RANGES", "ranges": {"range": [{"begin": first, "end": last}]}, "role": "*"}


RESERVED = {"role": "shop", "reservations": [{"type": "STATIC", "role": "shop"}]}
DOCUMENT = {
    "id": "S1",
    "hostname": "agent-1",
    "pid": "slave(1)@10.0.0.1:5051",
    "active": True,
    "attributes": {"rack": "r1", "generation": 2.0, "disks": "{a, b}"},
    "domain": {"fault_domain": {"region": {"name": "eu"}, "zone": {"name": "eu-1"}}},
    "unreserved_resources_full": [scalar("cpus", 4), scalar("mem", 1000), ports(31000, 31999)],
    "reserved_resources_full": {"shop": [scalar("mem", 500, **RESERVED)]},
    "used_resources_full": [scalar("mem", 300), scalar("mem", 100, **RESERVED), ports(31005, 31005)],
}


def test_an_agent() -> None:
    assert agents([DOCUMENT]) == [
        Agent(
            id="S1",
            hostname="agent-1",
            free={"cpus": 4, "mem": 700, "disk": 0, "gpus": 0},
            ports=((31000, 31999),),
            used_ports=((31005, 31005),),
            attributes={"rack": "r1", "generation": "2", "disks": "{a,b}"},
            region="eu",
            zone="eu-1",
        )
    ]
    assert address(DOCUMENT) == "http://10.0.0.1:5051"


def test_disconnected_agents_have_no_free_resources() -> None:
    assert agents([{**DOCUMENT, "active": False}]) == []


@pytest.mark.parametrize(
    ("definition", "free"),
    [
        ({}, 700),
        ({"role": "shop"}, 1100),
        ({"role": "shop", "acceptedResourceRoles": ["shop"]}, 400),
        ({"role": "shop", "acceptedResourceRoles": ["*"]}, 700),
    ],
)
def test_reservations(definition: dict[str, Any], free: float) -> None:
    (agent,) = agents([DOCUMENT], roles(definition))
    assert agent.free["mem"] == free


def test_a_frozen_former_leader_is_not_awaited():
    """Reports give up before its request does, and would then name no host for a restore."""

    async def handle(_):
        return web.json_response({"slaves": [DOCUMENT]})

    async def read():
        async with RawTestServer(handle) as leader:
            masters = service.Service(
                "Mesos", [f"http://127.0.0.1:{frozen.getsockname()[1]}", str(leader.make_url(""))]
            )
            try:
                return await asyncio.wait_for(
                    slaves(SimpleNamespace(mesos=masters, shared=Shared())), service.SECONDS - 1
                )
            finally:
                await masters.close()

    with socket.create_server(("127.0.0.1", 0)) as frozen:
        assert asyncio.run(read()) == [DOCUMENT]
