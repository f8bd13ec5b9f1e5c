from __future__ import annotations

import asyncio
import time
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from stand_ins.simulated_log_index import SimulatedLogIndex
from stand_ins.small_console import small_console

from services.console.logs.last import last_lines


def test_the_last_lines_of_one_instance(monkeypatch: pytest.MonkeyPatch) -> None:
    noon = datetime(2026, 12, 18, 12, tzinfo=UTC).timestamp()
    monkeypatch.setattr(time, "time", lambda: noon + 60)
    index = SimulatedLogIndex()
    for number in range(20):
        index.add(noon + number, f"line {number}", task="one" if number % 2 else "other")
    console = replace(small_console(), index=index)
    found = asyncio.run(last_lines(console, "shop/cart", "one", 2))
    assert found == ["12:00:17  line 17", "12:00:19  line 19"]


def test_no_lines_without_the_index() -> None:
    index = SimulatedLogIndex()
    index.add(time.time(), "line", task="one")
    index.away = True
    assert asyncio.run(last_lines(replace(small_console(), index=index), "shop/cart", "one")) == []
