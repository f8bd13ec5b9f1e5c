"""The queries of the graphs, on a real Prometheus with a known week."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from dataclasses import replace

import pytest
from real_servers.small_prometheus import EVERY, Curve, backend, containers, gauge, prometheus
from stand_ins.small_console import small_console

from services.console.explain import trends
from services.console.explain.trends import CPU, DAY, FAILED, HOUR, MEMORY, REQUESTS, RESPONSE_TIME, WEEK, Window
from services.console.platform.service import Service

pytestmark = pytest.mark.services
END = int(time.time()) // 7200 * 7200
TIMES = range(END - 8 * 86400, END + 1, EVERY)
LAST_DAY = TIMES[-1500:]
GAP = range(END - 12 * 3600, END - 6 * 3600)
HANDOVER = END - 3600


def steady(value: float) -> Curve:
    return lambda at: None if at in GAP else value


@pytest.fixture(autouse=True)
def _patient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("services.console.platform.metrics.SECONDS", 60.0)  # for a busy machine


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    spare = 'utopia_router_spare_backend{{node="edge-1",proxy="spare-0",app="/shop/{}"}}'
    past = {
        **backend("edge-1", "::shop::cart-cluster", TIMES, steady(3), steady(0.1), steady(0.01)),
        **backend("edge-2", "::shop::cart-cluster-1-0a1b2c", TIMES, steady(1), steady(0), steady(0.05)),
        **containers("agent-1", "shop/cart", TIMES, steady(0.4), steady(0.25)),
        **containers("agent-2", "shop/cart", TIMES, steady(0.7), steady(0.5)),
        **backend("edge-1", "::shop::cart-cluster-cluster", LAST_DAY, steady(50), steady(5), steady(1)),
        **backend("edge-1", "::shop::idle-cluster", LAST_DAY, steady(0), steady(0), steady(0.3)),
        **backend("edge-1", "spare-0", LAST_DAY, lambda at: 2 if at <= HANDOVER else 5, steady(0), steady(0.02)),
        **backend("edge-2", "spare-0", LAST_DAY, steady(90), steady(0), steady(0.02)),
        spare.format("old"): gauge(lambda at: 1 if at <= HANDOVER else None, LAST_DAY),
        spare.format("new"): gauge(lambda at: 1 if at > HANDOVER else None, LAST_DAY),
        **containers("agent-1", "shop/cart.mail", LAST_DAY, steady(0.1), steady(0.1)),
        **containers("agent-1", "shop/cart-mail", LAST_DAY, steady(0.9), steady(0.9)),
    }
    with prometheus(tmp_path_factory.mktemp("prometheus"), past) as found:
        yield found


def read(url: str, metric: trends.Metric, period: trends.Period, *names: str) -> dict[str, dict[float, float]]:
    async def ask() -> dict[str, dict[float, float]]:
        service = Service("Prometheus", (url,))
        try:
            (found,) = await trends.read(
                replace(small_console(), metrics=service), [metric], names, Window(period, END)
            )
        finally:
            await service.close()
        return {name: dict(points) for name, points in found.items()}

    return asyncio.run(ask())


@pytest.mark.parametrize("period", [HOUR, DAY, WEEK], ids=lambda period: period.key)
@pytest.mark.parametrize(
    ("metric", "value"),
    [(REQUESTS, 240), (FAILED, 6), (RESPONSE_TIME, 20), (MEMORY, 70), (CPU, 0.75)],
    ids=lambda each: getattr(each, "key", ""),
)
def test_edges_and_hosts_count_together_and_a_gap_stays(
    url: str, period: trends.Period, metric: trends.Metric, value: float
) -> None:
    found = read(url, metric, period, "shop/cart")
    assert list(found) == ["shop/cart"]
    points = found["shop/cart"]
    for at in range(END - period.seconds + period.step, END + 1, period.step):
        if at in GAP and at - period.step - 900 in GAP:
            assert at not in points
        elif not GAP.start <= at <= GAP.stop + period.step + 900:
            assert points[at] == pytest.approx(value)
    assert max(points.values()) == pytest.approx(value), "a counter that begins again is no peak"


def test_a_spare_backend_counts_for_its_application_of_that_time(url: str) -> None:
    found = read(url, REQUESTS, DAY, "shop/old", "shop/new")
    assert found["shop/old"][HANDOVER - 900] == pytest.approx(120)
    assert found["shop/new"][END] == pytest.approx(300)
    assert max(found["shop/old"]) <= HANDOVER + 900 <= min(found["shop/new"])


def test_without_requests_there_is_no_response_time(url: str) -> None:
    assert set(read(url, REQUESTS, HOUR, "shop/idle")["shop/idle"].values()) == {0}
    assert read(url, RESPONSE_TIME, HOUR, "shop/idle") == {}


def test_names_are_no_patterns(url: str) -> None:
    assert list(read(url, CPU, HOUR, "shop/cart.mail", 'shop/"}\\')) == ["shop/cart.mail"]
    found = read(url, REQUESTS, HOUR, "shop/cart", "shop/cart-cluster")
    assert {name: round(points[END]) for name, points in found.items()} == {"shop/cart": 240, "shop/cart-cluster": 3000}
