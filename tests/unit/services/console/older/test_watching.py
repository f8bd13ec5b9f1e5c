"""The released functions of the watch still do its work."""

import asyncio

from unit.services.console.rollout.watch.test_machine import APP, LIVE_AT, Platform

from services.console.platform import marathon
from services.console.records import watches
from services.console.releases import blame, watching


def test_the_evidence_and_the_end():
    platform = Platform()
    console, watch = platform.console, asyncio.run(watches.read(platform.store, APP, 2))
    platform.requests(5, 57, 3)
    assert asyncio.run(blame.requests(console, watch, LIVE_AT + 30)) == blame.Traffic("3 of 60 requests failed")
    platform.ends()
    assert asyncio.run(blame.crash(console, watch, marathon.parse(platform.app))).instance == "t"
    asyncio.run(watching.abandon(console, watch, "a reason"))
    assert platform.at(1).verdict["text"] == "The watch of release 2 ended without a verdict: a reason."
