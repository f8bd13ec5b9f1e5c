"""What a plan refuses, because it belongs to another application."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import pytest
from stand_ins.shop_console import Answers
from stand_ins.small_console import small_console

from services.console.errors import ConsoleError
from services.console.releases import plan
from services.console.releases.request import Request

FILE = "name: cart\nteam: shop\nimage: r/cart:1\nport: 8080\n"
OTHERS: list[dict[str, Any]] = [
    {"id": "/pay/db", "env": {"BAMBOO_TCP_PORT": "15000"}},
    {"id": "/pay/old", "labels": {"HAPROXY_0_PORT": "15001"}},
    {"id": "/pay/api", "labels": {"HAPROXY_GROUP": "x"}, "container": {"portMappings": [{"servicePort": 15004}]}},
    {"id": "/pay/plain", "portDefinitions": [{"port": 15005}]},
    {"id": "/shop/cart", "env": {"BAMBOO_TCP_PORT": "15002"}},
    {"id": "/alone"},
]
ROUTES = {"/pay/web": {"Acl": "hdr(host) -i pay.example.com web.pay"}}


@pytest.mark.parametrize(
    ("setting", "problem"),
    [
        ("tcp: 15000", "port 15000 already leads to pay/db"),
        ("tcp: 15001", "port 15001 already leads to pay/old"),
        ("tcp: 15002", ""),
        ("tcp: 15003", ""),
        ("tcp: 15004", "port 15004 already leads to pay/api"),
        ("tcp: 15005", ""),
        ("routes: [pay.example.com]", "pay.example.com already leads to pay/web"),
        ("routes: [db.pay]", "db.pay belongs to team pay"),
        ("routes: [company.pay]", ""),
        ("routes: [new.shop, example.com]", ""),
    ],
)
def test_ports_and_names_of_others(setting: str, problem: str) -> None:
    made = replace(
        small_console(), marathon=Answers({"/v2/apps": {"apps": OTHERS}}), router=Answers({"/api/services": ROUTES})
    )
    making = plan.make(made, "shop/cart", Request(do="deploy", file=FILE + setting))
    if not problem:
        assert asyncio.run(making).draft.changed
        return
    with pytest.raises(ConsoleError, match=problem):
        asyncio.run(making)
