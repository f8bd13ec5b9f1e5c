"""What a health check concludes from its results, and what it reports."""

from __future__ import annotations

import asyncio
import errno
import socket
from collections.abc import Callable
from typing import Any

import pytest
from unit.services.scheduler.prober.task_server import task_server

from services.scheduler.instances.health import Check
from services.scheduler.prober import watch
from services.scheduler.prober.names import Names
from services.scheduler.prober.watch import Verdict, Watch

OBSERVED: dict[str, tuple[str, tuple[bool | None, int]]] = {  # P: passed, F: failed, G: failed in the grace period
    "nothing yet": ("", (None, 0)),
    "in the grace period": ("GG", (None, 0)),
    "after the grace period": ("GF", (False, 1)),
    "healthy": ("GP", (True, 0)),
    "after the first success, the grace period is over": ("PGG", (False, 2)),
    "healthy again": ("PFFP", (True, 0)),
}


@pytest.mark.parametrize(("results", "expected"), OBSERVED.values(), ids=OBSERVED)
def test_verdict(results: str, expected: tuple[bool | None, int]) -> None:
    verdict = Verdict()
    for result in results:
        verdict.observe(passed=result == "P", in_grace=result == "G")
    assert (verdict.alive, verdict.failures) == expected


Reports = list[tuple[bool | None, int, str]]


async def reports_of(check: Check, host: str, until: Callable[[Reports], bool], *, age: float = 0.0) -> Reports:
    """Run one check until its reports satisfy the condition."""
    reports: Reports = []
    enough = asyncio.Event()

    def report(verdict: Verdict, cause: str) -> None:
        reports.append((verdict.alive, verdict.failures, cause))
        if until(reports):
            enough.set()

    one = Watch(check, host, Verdict(), Names(), report, age=age)
    one.start()
    async with asyncio.timeout(60):
        await enough.wait()
    one.stop()
    return reports


def test_only_changes_and_what_is_too_much_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watch, "SHORTEST_SECONDS", 0.01)
    monkeypatch.setattr(watch, "REPORT_SECONDS", 3600)

    async def body() -> None:
        async with task_server(b"HTTP/1.1 503 Busy\r\n\r\n") as task:
            check = Check("HTTP", task.port, interval=0.01, grace=1, most_failures=3)

            def fails_too_often(reports: Reports) -> bool:
                return reports[-1][1] == 4

            reports = await reports_of(check, "127.0.0.1", fails_too_often, age=2)
        assert reports == [(False, 1, "GET / returned 503"), (False, 4, "GET / returned 503")]

    asyncio.run(body())


def test_a_new_task_is_asked_often_until_it_is_healthy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watch, "EAGER_SECONDS", 0.01)

    async def body() -> None:
        async with task_server(b"HTTP/1.1 503 Starting\r\n\r\n") as task:

            def started(reports: Reports) -> bool:
                task.answer = b"HTTP/1.1 200 OK\r\n\r\n"
                return reports[-1][0] is True

            reports = await reports_of(Check("HTTP", task.port, interval=3600), "127.0.0.1", started)
        assert reports == [(None, 0, "GET / returned 503"), (True, 0, "")]

    asyncio.run(body())


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("agent-1", (None, 0, "this scheduler cannot find the address of agent-1: unknown name")),
        ("", (False, 1, "the address of the container is unknown")),
    ],
)
def test_without_an_address(host: str, expected: tuple[Any, ...], monkeypatch: pytest.MonkeyPatch) -> None:
    """A missing name is the scheduler's fault, and does not count."""

    def unknown(*_: Any, **__: Any) -> None:
        raise socket.gaierror(socket.EAI_NONAME, "unknown name")

    monkeypatch.setattr(socket, "getaddrinfo", unknown)
    assert asyncio.run(reports_of(Check("TCP", 1, grace=0), host, bool, age=1)) == [expected]


@pytest.mark.parametrize("error", [TimeoutError(), OSError(errno.EHOSTUNREACH, "No route to host")])
def test_without_contact_a_task_is_unhealthy_but_stays_within_its_limit(
    error: Exception, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def silent(*_: Any, **__: Any) -> None:
        raise error

    monkeypatch.setattr(asyncio, "open_connection", silent)
    monkeypatch.setattr(watch, "SHORTEST_SECONDS", 0.001)
    monkeypatch.setattr(watch, "REPORT_SECONDS", 0)
    failures: list[int] = []

    async def body() -> None:
        enough = asyncio.Event()

        def report(verdict: Verdict, _cause: str) -> None:
            assert verdict.alive is False
            failures.append(verdict.failures)
            if len(failures) == 5:
                monkeypatch.setattr("services.scheduler.prober.silence.ONE_HOST_SECONDS", 0)
            if len(failures) == 6:
                enough.set()

        check = Check("TCP", 1, interval=0.001, most_failures=2)
        one = Watch(check, "127.0.0.1", Verdict(alive=True, proven=True), Names(), report, age=0)
        one.start()
        async with asyncio.timeout(60):
            await enough.wait()
        one.stop()

    asyncio.run(body())
    assert failures[:6] == [1, 2, 2, 2, 2, 3]


@pytest.mark.parametrize(
    ("alive", "age", "pause"),
    [(None, 0, 0.02), (None, 1, 0.2), (None, 8, 1), (None, 50, 5), (False, 0, 9), (True, 0, 9)],
)
def test_only_checks_that_use_up_no_failures_come_early(alive: bool | None, age: float, pause: float) -> None:
    async def body() -> float:
        one = Watch(Check("HTTP", interval=9), "host", Verdict(alive), Names(), print, age=0)
        return one._pause(one._started + age)

    assert asyncio.run(body()) == pytest.approx(pause)
