"""The cores of `utopia status`, on a real Prometheus."""

import asyncio
import time
from dataclasses import replace

import pytest
from real_servers.small_prometheus import containers, prometheus
from stand_ins.small_console import small_console

from services.console.explain import usage
from services.console.platform.marathon import App
from services.console.platform.service import Service

pytestmark = pytest.mark.services


def test_the_time_before_the_start_does_not_count(tmp_path):
    now = int(time.time())

    def running(node, app, age, cores, step=15):  # the samples go on while the test runs
        return containers(node, app, range(now - age, now + 900, step), lambda _: 0.1, lambda _: cores)

    past = running("a", "shop/young", 45, 1.7) | running("a", "shop/rare", 900, 0.3, step=60)
    past |= running("a", "shop/two", 900, 0.5) | running("b", "shop/two", 900, 0.25)

    async def ask(url):
        console = replace(small_console(), metrics=Service("Prometheus", (url,)))
        try:
            return await usage.cores(console), await usage.measure(console, App("/shop/young", {}, "", ""))
        finally:
            await console.metrics.close()

    with prometheus(tmp_path, past) as url:
        cores, texts = asyncio.run(ask(url))
    assert cores == {"shop/young": 1.7, "shop/rare": 0.3, "shop/two": 0.75}
    assert texts["cpu"].startswith("1.7 ")
    assert asyncio.run(ask(url))[0] == {}
