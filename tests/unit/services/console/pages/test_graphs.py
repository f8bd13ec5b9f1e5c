"""Graphs, health and capacity on the pages, also without their sources."""

from __future__ import annotations

import asyncio
import re
from dataclasses import replace

import pytest
from clients.browser import ask, login
from stand_ins import large_platform, stored_changes
from stand_ins.shop_console import MARATHON, NOW, console
from stand_ins.small_console import Tree

from services.console.platform.context import Console
from services.console.records.documents import Release


@pytest.fixture
def shop() -> Console:
    return asyncio.run(console())


def test_an_application_begins_with_its_problems_and_graphs(shop: Console) -> None:
    page = ask(shop, "/apps/shop/cart", token=login(shop))
    found = re.findall(r'id="(chart-\w+|why-part|instances-part)"', page.html)
    assert found[:6] == ["why-part", *(f"chart-{key}" for key in ("requests", "failed", "time", "memory", "cpu"))]
    assert " style=" not in page.html


@pytest.mark.parametrize(("period", "name", "marks"), [("1h", "hour", 0), ("24h", "24 hours", 2), ("7d", "7 days", 2)])
def test_periods(shop: Console, period: str, name: str, marks: int) -> None:
    page = ask(shop, f"/apps/shop/cart?period={period}", token=login(shop))
    assert f"Last {name} 1 hour" in page.text
    assert f'?period={period}" aria-current' in page.html
    assert page.html.count('class="release"') == 5 * marks
    mean = {"1h": "2 minutes", "24h": "15 minutes", "7d": "2 hours"}[period]
    assert f"Points are means of {mean};" in page.text


def test_an_unknown_period(shop: Console) -> None:
    page = ask(shop, "/apps/shop/cart?period=1y", token=login(shop))
    assert (page.status, "no graphs for the period '1y' next: choose 1h, 24h or 7d" in page.text) == (400, True)


def test_more_releases_than_the_page_lists_have_marks_and_their_reasons_stay_text(shop: Console) -> None:
    for number in range(3, 31):
        release = Release(release=number, id="", by="dev1", why="<script>", at=NOW - 100 + number)
        asyncio.run(stored_changes.add_release(shop.store, "shop/cart", release))
    html = ask(shop, "/apps/shop/cart?period=24h", token=login(shop)).html
    assert (html.count('class="release"'), "<script>" in html) == (5 * 30, False)


@pytest.mark.parametrize("path", ["/", "/apps/shop/cart"])
def test_without_prometheus_pages_say_so(shop: Console, path: str) -> None:
    made = replace(shop, metrics=None)
    page = ask(made, path, token=login(made))
    assert "There are no graphs, because this console has no Prometheus." in page.text
    assert ("1 of 2" in page.text, "<path" in page.html) == (True, False)


def test_what_the_first_page_does_not_know_is_unknown(shop: Console) -> None:
    shop.metrics.away = True  # type: ignore[union-attr]
    text = ask(shop, "/", token=login(shop)).text
    for part in ("Alerts unknown", "Memory reserved unknown", "shop/cart 1 of 2 unknown", "Graphs are unknown."):
        assert part in text


def test_the_first_page_has_health_and_capacity_and_reads_all_graphs_together() -> None:
    large = asyncio.run(large_platform.platform(apps=1000, tasks=2000, hosts=2, tree=Tree()))
    page = ask(large, "/", token=login(large, operator=True))
    assert "Healthy instances 1,980 of 2,000 in 1,000 applications, on 2 hosts Alerts none" in page.text
    assert "CPU reserved 3% 31.0 of 32.0 cores free, at most 16.0 on one host" in page.text
    assert page.html.count('class="spark ') == 50
    assert large.metrics.asked["/api/v1/query_range"] == 3  # type: ignore[union-attr]


def test_a_digest_is_short(shop: Console) -> None:
    image, path = f"r/shop/cart:1.5.0@sha256:{'0123456789abcdef' * 4}", "/v2/apps/shop/cart"
    app = {**MARATHON[path]["app"], "container": {"type": "DOCKER", "docker": {"image": image}}}
    shop.marathon.documents = {**MARATHON, path: {"app": app}}  # type: ignore[attr-defined]
    page = ask(shop, "/apps/shop/cart", token=login(shop))
    assert ("r/shop/cart:1.5.0@0123456789ab " in page.text, "sha256" in page.text) == (True, False)
    assert f'title="{image}"' in page.html
