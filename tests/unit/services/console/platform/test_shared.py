from __future__ import annotations

import asyncio
import time
from types import SimpleNamespace

import pytest

from services.console.errors import AwayError, ConsoleError, Exit
from services.console.platform.shared import REMEMBERED, Shared


class Source:
    """Counts its requests. Each takes a moment."""

    def __init__(self, error: Exception | None = None) -> None:
        self.requests, self.error = 0, error

    async def ask(self) -> int:
        self.requests += 1
        number = self.requests
        await asyncio.sleep(0.01)
        if self.error:
            raise self.error
        return number


def test_one_request_for_all_until_it_is_old() -> None:
    async def body() -> None:
        shared, source = Shared(60), Source()
        assert await asyncio.gather(*(shared.get("a", source.ask) for _ in range(9))) == [1] * 9
        assert await shared.get("a", source.ask) == 1
        assert await shared.get("b", source.ask) == 2
        at_once = Shared(0)  # every answer is old
        assert await at_once.get("a", source.ask) == 3
        assert await at_once.get("a", source.ask) == 4

    asyncio.run(body())


def test_a_viewer_who_leaves_does_not_stop_the_others() -> None:
    async def body() -> None:
        shared, source = Shared(), Source()
        first = asyncio.ensure_future(shared.get("a", source.ask))
        await asyncio.sleep(0)
        second = asyncio.ensure_future(shared.get("a", source.ask))
        await asyncio.sleep(0)
        first.cancel()
        assert await second == 1

    asyncio.run(body())


def test_everyone_sees_the_error() -> None:
    async def body() -> None:
        shared, source = Shared(), Source(OSError("away"))
        for _ in range(2):
            with pytest.raises(OSError, match="away"):
                await shared.get("a", source.ask)
        assert source.requests == 1

    asyncio.run(body())


def test_only_answers_that_are_kept_for_longer_outlast_an_expiry() -> None:
    async def body() -> None:
        shared, source = Shared(60), Source()
        for expected in ([1, 2], [1, 3]):
            assert [await shared.get("long", source.ask, 600), await shared.get("short", source.ask)] == expected
            shared.expire()

    asyncio.run(body())


def test_the_time_for_a_silent_source_is_spent_once(monkeypatch):
    async def twice():
        shared, silent = Shared(), asyncio.Event().wait
        with pytest.raises(TimeoutError):
            await shared.within(0, "host", silent, 9000)
        later = time.monotonic() + 3600
        monkeypatch.setattr("services.console.platform.shared.time", SimpleNamespace(monotonic=lambda: later))
        with pytest.raises(TimeoutError):
            await shared.within(3600, "host", silent, 9000)

    asyncio.run(twice())


def test_an_answer_is_remembered_after_its_viewer_has_left() -> None:
    async def body() -> None:
        shared, answer = Shared(), asyncio.get_running_loop().create_future()
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(shared.remember("a", lambda: answer), 0.01)
        assert shared.last("a") is None
        left = time.time()
        answer.set_result("late")
        await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})
        known = shared.last("a")
        assert known
        assert (known.value, known.at < left, shared.missed("a")) == ("late", True, None)

    asyncio.run(body())


def test_silence_keeps_the_last_answer_and_a_refusal_ends_it() -> None:
    async def body() -> None:
        shared = Shared()
        await shared.remember("a", Source().ask)
        with pytest.raises(AwayError):
            await shared.remember("a", Source(AwayError("Marathon", "")).ask)
        assert (missed := shared.missed("a"))
        assert missed.value == 1
        await shared.remember("a", Source().ask)
        assert shared.missed("a") is None
        with pytest.raises(ConsoleError):
            await shared.remember("a", Source(ConsoleError("it does not exist", status=Exit.INVALID, http=404)).ask)
        assert shared.last("a") is None

    asyncio.run(body())


def test_last_answers_are_limited_and_the_newest_that_people_watch_stays() -> None:
    shared = Shared()
    shared.store("watched", "new", 2)
    shared.store("watched", "old", 1)
    for number in range(2 * REMEMBERED):
        shared.store(number, "", 3)
        assert (known := shared.last("watched"))
    assert known.value == "new"
    assert sum(shared.last(number) is not None for number in range(2 * REMEMBERED)) == REMEMBERED - 1
