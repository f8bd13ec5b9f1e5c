from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest
from stand_ins.simulated_log_index import SimulatedLogIndex
from stand_ins.small_console import small_console

from services.console.explain.traffic import during_deployment, of_all

BEGIN = 1797595200.0


@pytest.mark.parametrize(
    ("statuses", "text"),
    [
        ([200] * 1234, "1,234 requests during the deployment, no 5xx status."),
        ([200, 503, 404, 500], "4 requests during the deployment, 2 failed."),
        ([200], "1 request during the deployment, no 5xx status."),
        ([], ""),
    ],
    ids=["many", "failures", "one", "none"],
)
def test_requests_during_a_deployment(statuses: list[int], text: str) -> None:
    index = SimulatedLogIndex()
    index.add(BEGIN - 1, "", stream="access", **{"json.st": "500"})
    for status in statuses:
        index.add(BEGIN + 1, "", stream="access", **{"json.st": str(status)})
    console = replace(small_console(), index=index)
    assert asyncio.run(during_deployment(console, "shop/cart", BEGIN)) == text


def test_without_the_index_nothing_is_reported() -> None:
    assert asyncio.run(during_deployment(small_console(), "shop/cart", BEGIN)) == ""


def test_the_requests_of_all_applications() -> None:
    index = SimulatedLogIndex()
    for app, status in (("/shop/cart", "200"), ("/shop/cart", "503"), ("/shop/mail", "200"), ("", "200")):
        index.add(BEGIN, "", app=app, stream="access", **{"json.st": status})
    index.add(BEGIN, "a line of its own")
    found = asyncio.run(of_all(replace(small_console(), index=index)))
    assert {name: text for name, text in found.items() if name} == {
        "shop/cart": "2, 1 failed",
        "shop/mail": "1, no 5xx status",
    }
