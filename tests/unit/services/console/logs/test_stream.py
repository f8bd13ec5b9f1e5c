"""What `logs` shows: lines of all instances once, marks between releases, and notes about the index."""

from __future__ import annotations

import asyncio
import random
import time
from collections.abc import Awaitable, Callable
from dataclasses import replace
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest
from stand_ins import stored_changes
from stand_ins.simulated_log_index import SimulatedLogIndex
from stand_ins.small_console import small_console

from services.console.errors import AwayError
from services.console.logs import ends, stream, viewer
from services.console.logs.lines import Wanted
from services.console.platform.context import Console
from services.console.platform.service import Answer, Service
from services.console.records.documents import ROLLED_BACK, Release
from services.node.log_watch.log_canary import Counters

CART = Wanted(app_id="/shop/cart")
OLD = {"task": "shop_cart.instance-91ac0000-0000-0000-0000-000000000000._app.1", "version": "v44"}
NEW = {"task": "shop_cart.instance-5d3e0000-0000-0000-0000-000000000000._app.1", "version": "v45"}


class Versions(Service):
    """Marathon, which knows the release of a version. `tasks` run now; `failure`: the last unexpected end."""

    def __init__(self) -> None:
        super().__init__("Marathon", ())
        self.tasks: list[str] = []
        self.failure: dict[str, str] | None = None

    async def request(self, _method: str, path: str, _body: Any = None, **_: Any) -> Answer:
        if "versions" not in path:
            tasks = [{"id": task, "state": "TASK_RUNNING"} for task in self.tasks]
            app = {"id": "/shop/cart", "version": "v45", "tasks": tasks, "lastTaskFailure": self.failure}
            return Answer(200, {"app": app})
        number = path.rpartition("/v")[2]
        return Answer(200, {"id": "/shop/cart", "labels": {"UTOPIA_RELEASE": number}})


class Lab:
    """A console with an index, and what a viewer saw. Times are seconds before the start."""

    def __init__(self) -> None:
        self.now = time.time()
        self.index = SimulatedLogIndex()
        self.marathon = Versions()
        self.console: Console = replace(small_console(), index=self.index, marathon=self.marathon)

    def line(self, ago: float, text: str, **fields: str) -> None:
        self.index.add(self.now - ago, text, **fields)

    async def release(self, number: int, ago: float, **more: Any) -> None:
        record = Release(release=number, id=str(number), by="dev2", at=self.now - ago, **more)
        await stored_changes.add_release(self.console.store, "shop/cart", record)

    async def shown(self, wanted: Wanted = CART, since: float | None = 3600) -> list[str]:
        return [text(each) async for each in stream.documents(self.console, wanted, since, follow=False)]


def text(document: dict[str, Any]) -> str:
    """Return a document as people read it."""
    if "event" in document:
        return f"{document['instance']} -- {document['event']}"
    if "text" not in document:
        return str(document.get("mark") or document.get("note") or document)
    return f"{document['instance']}{'*' if document['newest'] else ''} {document['text']}"


def run(body: Callable[[Lab], Awaitable[None]]) -> None:
    async def limited() -> None:
        async with asyncio.timeout(20):
            await body(Lab())

    asyncio.run(limited())


END = "{'end': True}"


def test_lines_of_two_releases_with_a_mark() -> None:
    async def body(lab: Lab) -> None:
        await lab.release(44, 5000)
        await lab.release(45, 30, why="fix rounding")
        lab.line(40, "GET /cart/18 200 9ms", **OLD)
        lab.line(20, "listening", **NEW)
        lab.line(10, "draining", **OLD)
        lab.line(15, "request at the edge", stream="access")
        lab.line(15, "other", app="/shop/mail")
        assert await lab.shown() == [
            "91ac GET /cart/18 200 9ms",
            "release 45 by dev2: fix rounding",
            "5d3e* listening",
            "91ac draining",
            END,
        ]

    run(body)


def test_a_release_that_was_rolled_back() -> None:
    async def body(lab: Lab) -> None:
        await lab.release(45, 30, result=ROLLED_BACK, seconds=10)
        lab.line(25, "fails", **NEW)
        lab.line(15, "serves", **OLD)
        begin, end = "release 45 by dev2", "release 45 was rolled back"
        assert await lab.shown() == [begin, "5d3e* fails", end, "91ac serves", END]

    run(body)


@pytest.mark.parametrize(
    ("wanted", "since", "expected"),
    [
        (replace(CART, grep="CART/1"), 3600, ["91ac GET /cart/18", "5d3e GET /cart/17"]),
        (replace(CART, instance="5d"), 3600, ["5d3e GET /cart/17"]),
        (replace(CART, release=44), 3600, ["91ac GET /cart/18", "91ac GET /"]),
        (replace(CART, release=44), None, ["91ac GET /cart/18", "91ac GET /"]),
        (replace(CART, release=43), 3600, []),
        (CART, 20, ["91ac GET /"]),
    ],
    ids=["text", "instance", "release", "newest of a release", "no line", "since"],
)
def test_choices(wanted: Wanted, since: float | None, expected: list[str]) -> None:
    async def body(lab: Lab) -> None:
        lab.line(40, "GET /cart/18", **OLD)
        lab.line(30, "GET /cart/17", **NEW)
        lab.line(10, "GET /", **OLD)
        assert await lab.shown(wanted, since) == [*expected, END]

    run(body)


def test_many_lines_of_the_same_time_are_shown_once() -> None:
    async def body(lab: Lab) -> None:
        for number in range(2500):
            lab.line(100 - number // 300, str(number), **OLD)
        assert await lab.shown() == [*(f"91ac {number}" for number in range(2500)), END]

    run(body)


def test_only_the_newest_lines_without_a_time() -> None:
    async def body(lab: Lab) -> None:
        for number in range(300):
            lab.line(1000 - number, str(number), **OLD)
        assert await lab.shown(since=None) == [*(f"91ac {number}" for number in range(200, 300)), END]

    run(body)


def test_following_shows_late_lines_new_releases_and_an_index_that_is_away(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stream, "SECONDS", 0.01)

    async def body(lab: Lab) -> None:
        lab.console.shared._seconds = 0.0
        for number in range(300):
            lab.line(9 - number / 100, str(number), **OLD)
        documents = stream.documents(lab.console, CART, None, follow=True)
        assert [text(await anext(documents)) for _ in range(100)][-1] == "91ac 299"
        lab.line(6.001, "late", **OLD)
        assert text(await anext(documents)) == "91ac late"
        lab.index.away = True
        assert text(await anext(documents)) == "The log index is unavailable. New lines follow when it is back."
        await lab.release(45, 0.1)
        lab.line(0, "listening", **NEW)
        lab.index.away = False
        assert [text(await anext(documents)) for _ in range(2)] == ["release 45 by dev2", "5d3e* listening"]
        await documents.aclose()

    run(body)


def test_following_shows_how_instances_end(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stream, "SECONDS", 0.01)
    monkeypatch.setattr(ends, "LATE", 0.05)

    async def body(lab: Lab) -> None:
        lab.console.shared._seconds = 0.0
        lab.marathon.tasks = [OLD["task"], NEW["task"]]
        lab.line(1, "serves", **OLD)
        documents = stream.documents(lab.console, CART, None, follow=True)
        assert text(await anext(documents)) == "91ac serves"
        waiting = asyncio.ensure_future(anext(documents))
        await asyncio.sleep(0.1)
        lab.marathon.tasks = []
        lab.marathon.failure = {"taskId": NEW["task"], "message": "Container exited with status 3"}
        assert text(await waiting) == "5d3e -- exited with status 3"
        assert text(await anext(documents)) == "91ac -- stopped"
        await documents.aclose()

    run(body)


def test_many_followers_cost_as_much_as_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stream, "SECONDS", 0.01)

    async def body(lab: Lab) -> None:
        passed = asyncio.get_running_loop().time  # it stands still while a busy machine delays this process
        for module in ("logs.stream", "logs.viewer", "platform.shared"):
            monkeypatch.setattr(
                f"services.console.{module}.time", SimpleNamespace(monotonic=passed, time=lambda: lab.now + passed())
            )
        followers = [stream.documents(lab.console, CART, 5, follow=True) for _ in range(20)]
        waiting = asyncio.gather(*(anext(each) for each in followers))
        while len(lab.index.searches) < 22:  # one each for the time before, and two common ones
            await asyncio.sleep(0.01)
        lab.line(0, "new", **OLD)
        assert [text(each) for each in await waiting] == ["91ac new"] * 20
        assert len(lab.index.searches) < 20 + 5
        for each in followers:
            await each.aclose()

    run(body)


def test_an_index_that_does_not_answer_is_an_error() -> None:
    async def body(lab: Lab) -> None:
        lab.index.away = True
        with pytest.raises(AwayError, match="The log index does not answer"):
            await lab.shown()

    run(body)


@pytest.mark.parametrize("wanted", ["user 7", "ошибка", "错误"])
def test_grep_pages_back_or_says_where_it_ended(wanted: str, monkeypatch: pytest.MonkeyPatch) -> None:
    async def body(lab: Lab) -> None:
        lab.line(5000, wanted, **OLD)
        for ago in range(1, 1200):
            lab.line(ago, "user 8", **OLD)
        assert (await lab.shown(replace(CART, grep=wanted), None))[:-1] == [f"91ac {wanted}"]
        monkeypatch.setattr(viewer, "MOST_PAGES", 1)
        assert "UTC were not searched" in (await lab.shown(replace(CART, grep=wanted), None))[0]

    run(body)


def test_a_backlog_is_noted() -> None:
    async def body(lab: Lab) -> None:
        lab.line(90, "first", **OLD)
        lab.index.canary(lab.now, waiting=280_000)
        assert await lab.shown() == ["91ac first", "Lines may be missing: the log index is behind.", END]

    run(body)


@pytest.mark.parametrize(("kept", "late"), [(1000, ["800", "100", "50"]), (60, ["50"])])
def test_late_lines_follow_once_within_the_bounds(kept: int, late: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(viewer, "_COUNT_SECONDS", 0)
    monkeypatch.setattr(viewer, "_KEPT", kept)

    async def body(lab: Lab) -> None:
        for ago in range(200):
            lab.line(ago, "in time", **OLD)
        follower = viewer.Viewer(lab.console, CART, lab.now - 3600)
        assert [len(page) async for page in follower.before(lab.now, 3600)] == [200]
        for ago in (50, 100, 800, 1000):
            lab.line(ago, str(ago), **OLD)
        assert [each["text"] for each in await follower.later(lab.now, time.time())] == late
        lab.index.searches.clear()
        assert await follower.later(lab.now, time.time()) == []
        assert len(lab.index.searches) <= 2  # no slice is read again

    run(body)


def test_a_search_that_fails_on_its_second_page_loses_no_line(monkeypatch: pytest.MonkeyPatch) -> None:
    async def body(lab: Lab) -> None:
        lab.console.shared._seconds = 0.0
        for number in range(1500):
            lab.line(number / 1000, str(number), **OLD)
        follower, request = viewer.Viewer(lab.console, CART, lab.now - 5), lab.index.request

        async def second_fails(*args: Any, **more: Any) -> Answer:
            lab.index.slow = len(lab.index.searches) == 1
            return await request(*args, **more)

        monkeypatch.setattr(lab.index, "request", second_fails)
        with pytest.raises(AwayError):
            await follower.later(lab.now, lab.now)
        assert len(await follower.later(lab.now, lab.now)) == 1500

    run(body)


@pytest.mark.parametrize("seed", range(12))
def test_pages_of_any_size_show_what_a_plain_reading_finds(monkeypatch: pytest.MonkeyPatch, seed: int) -> None:
    chance = random.Random(seed)
    for name, value in {"PAGE": 10, "_LARGE_PAGE": 50, "_PAGE_CHARACTERS": 3000, "_KEPT": 60}.items():
        monkeypatch.setattr(viewer, name, value)
    grep, expected = chance.choice(("", "odd")), []

    async def body(lab: Lab) -> None:
        for ago in range(chance.choice((3, 40, 150)), 0, -1):
            for _ in range(chance.randrange(10)):  # lines with the same time
                own = chance.choice((OLD, NEW))
                message = (
                    f"{len(lab.index.documents)} {chance.choice(('odd', 'even'))} {'x' * chance.choice((1, 1, 300))}"
                )
                lab.line(ago * 10, message, **own)
                expected.extend([f"{'91ac' if own is OLD else '5d3e'} {message}"] if grep in message else [])
        assert await lab.shown(replace(CART, grep=grep)) == [*expected, END]

    run(body)


@pytest.mark.parametrize(
    ("loser", "behind", "note"),
    [
        ("/shop/cart", "/shop/cart", "the platform has dropped log lines"),
        ("/shop/cart.worker", "", "the platform has dropped log lines"),
        ("/shop/carts", "/shop/cart", "the log index is behind"),
        ("/shop/carts", "/shop/carts", ""),
    ],
)
def test_only_the_readers_of_a_flood_get_a_note(loser: str, behind: str, note: str) -> None:
    async def body(lab: Lab) -> None:
        counters = Counters()
        counters.take_rescue(mock.Mock(losers={loser}, behind={behind}, unread=1 << 28), 9)
        lab.index.canary(lab.now, **counters.line({"waiting": 1800 if behind else 0}))
        assert await lab.shown() == [*([f"Lines may be missing: {note}."] if note else []), END]

    run(body)
