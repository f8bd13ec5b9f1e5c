"""The pages for hosts, routes and alerts."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import pytest
from clients.browser import ask, login
from stand_ins import large_platform
from stand_ins.shop_console import Answers, console
from stand_ins.small_console import Tree

from services.console.platform.context import Console

TASK = {"id": "shop_cart.instance-5d3e0000-0000-0000-0000-000000000000._app.1", "appId": "/shop/cart"}
SERVICES = {"/shop/cart": {"Acl": "hdr(host) -i cart.localhost"}, "/old": {"Acl": "path_beg /old"}}
ALERT = {
    "labels": {"alertname": "AgentsLost", "severity": "critical", "env": "local"},
    "annotations": {"summary": "An agent is <gone>."},
    "state": "firing",
    "activeAt": "2026-12-18T14:02:11.482Z",
}


@pytest.fixture
def platform() -> Console:
    made = asyncio.run(console())
    made.marathon.documents = {  # type: ignore[attr-defined]
        **made.marathon.documents,  # type: ignore[attr-defined]
        "/v2/tasks": {"tasks": [{**TASK, "host": "agent-1", "state": "TASK_RUNNING"}]},
    }
    slaves: Any = [{"id": "a", "hostname": "agent-1", "active": True, "resources": {"mem": 1024, "cpus": 2}}]
    problems = [{"app": "/shop/cart", "source": "rule", "message": "cart.localhost leads to shop/old, too"}]
    return replace(
        made,
        mesos=Answers({"/master/slaves": {"slaves": slaves}}),
        router=Answers({"/api/services": SERVICES, "/api/problems": {"problems": problems}}),
        metrics=Answers({"/api/v1/alerts": {"data": {"alerts": [ALERT]}}}),
    )


@pytest.mark.parametrize(
    ("path", "texts"),
    [
        ("/hosts", ["1 host", "agent-1 active 0 of 1,024 0.0 of 2.0 unknown 1"]),
        ("/hosts/agent-1", ["state active", "shop/cart 5d3e running"]),
        (
            "/routes",
            ["shop/cart cart.localhost", "/old a rule that was not made by utopia", "1 problem", "shop/old, too"],
        ),
        ("/alerts", ["AgentsLost firing, critical An agent is <gone>. env local 2026-12-18 14:02:11"]),
    ],
)
def test_pages(platform: Console, path: str, texts: list[str]) -> None:
    page = ask(platform, path, token=login(platform))
    assert page.status == 200
    assert [text for text in texts if text not in page.text] == [], page.text


def test_routes_that_our_router_serves(platform: Console) -> None:
    """They also come from labels. Bamboo has only `/api/services`."""
    served = {"/shop/cart": {"routes": ["cart.localhost", ":10101"], "backends": {}}}
    platform.router.documents = {**platform.router.documents, "/api/routes": served}  # type: ignore[attr-defined]
    page = ask(platform, "/routes", token=login(platform))
    assert "shop/cart cart.localhost, :10101" in page.text
    assert "/old a rule" not in page.text


def test_long_lists_have_pages_and_a_search() -> None:
    large = asyncio.run(large_platform.platform(apps=60, tasks=60, hosts=120, tree=Tree()))
    token = login(large)
    for query, hosts, text in (
        ("", ["agent-0000", "agent-0049"], "120 hosts, page 1 of 3"),
        ("?page=3", ["agent-0100", "agent-0119"], "120 hosts, page 3 of 3"),
        ("?find=rack+r7", ["agent-0007", "agent-0047", "agent-0087"], "3 hosts Host"),
        ("?order=full", ["agent-0015", "agent-0031"], "120 hosts, page 1 of 3"),
        ("?find=none", [], "No host matches."),
    ):
        page = ask(large, f"/hosts{query}", token=token)
        assert text in page.text
        assert [host for host in hosts if f'id="host-{host}"' not in page.html] == []
    page = ask(large, "/hosts?find=agent&page=2", token=token)
    assert 'href="/hosts?find=agent&amp;page=3">Next page' in page.html
    assert "60 applications, page 1 of 2" in ask(large, "/routes", token=token).text
    assert "1 application Application" in ask(large, "/routes?find=a-7.example", token=token).text


@pytest.mark.parametrize("path", ["/hosts", "/hosts/agent-1", "/routes", "/alerts"])
def test_without_sources_pages_say_so(platform: Console, path: str) -> None:
    for service in (platform.marathon, platform.router, platform.mesos, platform.metrics):
        service.away = True  # type: ignore[union-attr]
    page = ask(platform, path, token=login(platform))
    assert (page.status, "does not answer. Nothing is known now." in page.text) == (200, True), page.text


def test_a_host_that_does_not_exist(platform: Console) -> None:
    assert ask(platform, "/hosts/agent-9", token=login(platform)).status == 404
