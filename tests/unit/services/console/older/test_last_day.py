"""Memory and CPU of a day, by the names of 0.2.0."""

import asyncio
from dataclasses import replace

from stand_ins.shop_console import Answers, console

from services.console.explain import reports, trends
from services.console.pages import charts
from services.console.platform import metrics


def test_values_have_their_old_units_and_bars():
    answer = {"data": {"result": [{"metric": {"app": "/shop/cart"}, "values": [[1800, "25"], [5400, "50"]]}]}}
    answers = Answers({"/api/v1/query": {"data": {"result": []}}, "/api/v1/query_range": answer})
    shop = replace(asyncio.run(console()), metrics=answers)
    memory, cpu = asyncio.run(reports.day(shop, "shop/cart"))
    assert memory == trends.Trend("Memory", "%", 1.0, [metrics.Point(1800, 0.25), metrics.Point(5400, 0.5)])
    assert charts.bars(memory) == [charts.Bar(270, 36, 12, 1800, "25%"), charts.Bar(282, 24, 24, 5400, "50%")]
    assert (charts.limit(memory), cpu.text(cpu.highest.value)) == (0, "50.0 cores")
    assert asyncio.run(metrics.series(shop, "up", 3600, 1800)) == cpu.points
