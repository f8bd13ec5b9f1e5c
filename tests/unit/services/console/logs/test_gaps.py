"""Requests are unknown while the log index lacks lines."""

import asyncio
import time

import pytest
from stand_ins import shop_console

from services.console.explain import traffic

KNOWN = "3, 1 failed"
BEHIND = "unknown (the log index is behind), at least 1 failed"
DROPPED = "unknown (the platform has dropped log lines), at least 1 failed"


@pytest.mark.parametrize(
    ("reports", "expected"),
    [
        ({5: {"waiting": 40}, 65: {"waiting": 280_000}}, KNOWN),
        ({5: {"waiting": 280_000}}, BEHIND),
        ({5: {"stuck": True}}, BEHIND),
        ({400: {}}, BEHIND),
        ({5: {}, 400: {"node": "removed"}}, KNOWN),
        ({5: {"dropped": {"access": 39}, "dropped_ago": 60}}, DROPPED),
        ({5: {"dropped": {"access": 39}, "dropped_ago": 600}}, KNOWN),
        ({5: {"dropped": {"access": 0, "containers": 9}, "dropped_ago": 1, "unread_bytes": 1 << 30}}, KNOWN),
    ],
)
def test_requests(reports, expected):
    console = asyncio.run(shop_console.console())
    for ago, counters in reports.items():
        console.index.canary(time.time() - ago, **counters)
    assert asyncio.run(traffic.of_app(console, "/shop/cart")) == expected
    during = asyncio.run(traffic.during_deployment(console, "shop/cart", time.time() - 300))
    assert ("unknown" in during) == (expected != KNOWN)


def test_a_slow_index():
    console = asyncio.run(shop_console.console())
    console.index.slow = True
    assert asyncio.run(traffic.of_app(console, "/shop/cart")) == "unknown (the log index did not answer in time)"
