"""The numbers of `utopia status` and `utopia why`, on a real Prometheus."""

import asyncio
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest
from real_servers.small_prometheus import containers, prometheus
from stand_ins.small_console import small_console

from services.console.explain import memory_kills, usage
from services.console.logs.attribution import Attribution
from services.console.platform.marathon import App
from services.console.platform.service import Service

pytestmark = pytest.mark.services


@pytest.fixture(autouse=True)
def _patient(monkeypatch):
    monkeypatch.setattr("services.console.platform.metrics.SECONDS", 60.0)  # for a busy machine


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


def test_starts_and_kills_are_exact_across_hosts_and_gaps(tmp_path):
    now = int(time.time())

    def event(name, ago, **labels):  # published for ten minutes, with a gap
        pairs = ",".join(f'{key}="{value}"' for key, value in {"app": "/shop/cart", **labels}.items())
        times = [at for at in range(now - ago + 5, now - ago + 600, 15) if at % 300 > 100 or at < now - ago + 20]
        return {f"utopia_app_{name}_seconds{{{pairs}}}": [(at, now - ago) for at in times]}

    past = event("memory_kill", 3000, version="3") | event("memory_kill", 100, version="5")
    for number, ago in enumerate((*range(30, 690, 22), 2000, 3700)):
        past |= event("start", ago, task=number, node=f"agent-{number % 20}")

    async def ask(url):
        console = replace(small_console(), metrics=Service("Prometheus", (url,)))
        try:
            starts = [await usage.starts(console, "/shop/cart", seconds) for seconds in (1500, 3600)]
            kills = [await memory_kills.recent(console, App("/shop/cart", {}, "", each)) for each in "56"]
            releases = (SimpleNamespace(release=n, at=now - 3050, verdict={"seconds": 60}) for n in (2, 3, 5))
            return starts, kills, [await memory_kills.in_release(console, "shop/cart", each) for each in releases]
        finally:
            await console.metrics.close()

    async def release(_self, version):
        return int(version)

    with prometheus(tmp_path, past) as url, pytest.MonkeyPatch.context() as patch:
        patch.setattr(Attribution, "release", release)
        patch.setattr(memory_kills, "_SECONDS", 60)
        starts, kills, releases = asyncio.run(ask(url))
    assert (starts, kills[0] >= 100, kills[1], releases) == ([30, 31], True, None, [False, True, False])
