"""Test checks: results in a row, the kind of probe, and the end of monitoring."""

import subprocess
import threading
import urllib.error
from typing import Any

import pytest

from services.agent.executor.checks import (
    HealthVerdict,
    Monitor,
    Timing,
    _early_pause,
    check_kind,
    probe_check,
    probe_health,
)
from services.agent.executor.probes import Answer

HTTP = {"type": "HTTP", "http": {"port": 80, "path": "/health"}, "timeout_seconds": 5}
TCP = {"type": "TCP", "tcp": {"port": 80}, "timeout_seconds": 5}
COMMAND = {"type": "COMMAND", "command": {"command": {}}}

# (check, [(passed, elapsed)...] -> [(healthy, changed, kill)...])
ROWS = {
    "failures in the grace period do not count": (
        {"grace_period_seconds": 10, "consecutive_failures": 1},
        [(False, 1), (False, 9.9), (True, 11)],
        [(None, False, False), (None, False, False), (True, True, False)],
    ),
    "after it they do": (
        {"grace_period_seconds": 10, "consecutive_failures": 2},
        [(False, 11), (False, 12)],
        [(False, True, False), (False, False, True)],
    ),
    "once healthy there is no grace": (
        {"grace_period_seconds": 100, "consecutive_failures": 1},
        [(True, 1), (False, 2)],
        [(True, True, False), (False, True, True)],
    ),
    "only failures in a row": (
        {"grace_period_seconds": 0, "consecutive_failures": 2},
        [(False, 1), (True, 2), (False, 3), (False, 4)],
        [(False, True, False), (True, True, False), (False, True, False), (False, False, True)],
    ),
    "0 never kills": (
        {"grace_period_seconds": 0, "consecutive_failures": 0},
        [(False, 1), (False, 2), (False, 3)],
        [(False, True, False), (False, False, False), (False, False, False)],
    ),
    "three by default": (
        {},
        [(False, t) for t in (11, 12, 13)],
        [(False, True, False), (False, False, False), (False, False, True)],
    ),
}


@pytest.mark.parametrize(("check", "results", "expected"), ROWS.values(), ids=ROWS.keys())
def test_verdict(check: dict[str, Any], results: list[Any], expected: list[Any]) -> None:
    verdict = HealthVerdict(check)
    seen = []
    for passed, elapsed in results:
        changed, kill = verdict.observe(passed, elapsed)
        seen.append((verdict.healthy, changed, kill))
    assert seen == expected


def test_defaults_of_the_api() -> None:
    assert Timing.of({}) == Timing(delay=15, interval=10, timeout=20)


@pytest.mark.parametrize(
    ("check", "kind"),
    [
        ({"type": "TCP", "tcp": {}}, "TCP"),
        ({"http": {}}, "HTTP"),
        ({"type": "UNKNOWN", "command": {}}, "COMMAND"),
        ({}, "UNKNOWN"),
    ],
)
def test_kind(check: dict[str, Any], kind: str) -> None:
    assert check_kind(check) == kind


class FakeProber:
    def __init__(self, result: int = 0, error: Exception | None = None, text: str = "") -> None:
        self.result, self.error, self.text, self.asked = result, error, text, threading.Event()

    def _answer(self, *_: object) -> int:
        self.asked.set()
        if self.error is not None:
            raise self.error
        return self.result

    tcp = command = _answer

    def http(self, *_: object) -> Answer:
        return Answer(self._answer(), self.text)


@pytest.mark.parametrize(
    ("check", "prober", "reason"),
    [
        (HTTP, FakeProber(200), ""),
        (HTTP, FakeProber(399), ""),
        (HTTP, FakeProber(404), "GET /health returned 404"),
        (HTTP, FakeProber(500, text='{"database": "down"}'), 'GET /health returned 500\n{"database": "down"}'),
        (HTTP, FakeProber(error=TimeoutError()), "GET /health: no answer within 5 s"),
        (HTTP, FakeProber(error=urllib.error.URLError(TimeoutError())), "GET /health: no answer within 5 s"),
        (
            HTTP,
            FakeProber(error=urllib.error.URLError(ConnectionRefusedError())),
            "GET /health: nothing listens on port 80",
        ),
        (TCP, FakeProber(), ""),
        (TCP, FakeProber(error=ConnectionRefusedError()), "TCP check: nothing listens on port 80"),
        (TCP, FakeProber(error=OSError("no route")), "TCP check: OSError: no route"),
        (COMMAND, FakeProber(0), ""),
        (COMMAND, FakeProber(1), "the command exited with status 1"),
        (COMMAND, FakeProber(error=subprocess.TimeoutExpired("x", 5)), "the command: no answer within 20 s"),
    ],
)
def test_why_a_probe_failed(check: dict[str, Any], prober: FakeProber, reason: str) -> None:
    assert probe_health(check, prober) == reason


@pytest.mark.parametrize(
    ("check", "prober", "status"),
    [
        (HTTP, FakeProber(503), {"type": "HTTP", "http": {"status_code": 503}}),
        (HTTP, FakeProber(error=OSError()), {"type": "HTTP", "http": {}}),
        (TCP, FakeProber(), {"type": "TCP", "tcp": {"succeeded": True}}),
        (TCP, FakeProber(error=OSError()), {"type": "TCP", "tcp": {"succeeded": False}}),
        (COMMAND, FakeProber(9), {"type": "COMMAND", "command": {"exit_code": 9}}),
    ],
)
def test_status_of_a_check(check: dict[str, Any], prober: FakeProber, status: dict[str, Any]) -> None:
    assert probe_check(check, prober) == status


def test_the_monitor_reports_a_change_once_and_stops() -> None:
    reports: list[tuple[bool | None, bool, str]] = []
    reported = threading.Event()
    check = {"type": "TCP", "tcp": {"port": 1}, "delay_seconds": 0, "interval_seconds": 0.01}
    prober = FakeProber()
    monitor = Monitor({"health_check": check}, prober)
    monitor.start(lambda *report: (reports.append(report), reported.set()), lambda _: None)
    assert reported.wait(60)
    for _ in range(3):
        prober.asked.clear()
        assert prober.asked.wait(60)
    monitor.stop()
    assert reports == [(True, False, "")]


def test_in_the_grace_period_probes_are_frequent_and_reasons_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("services.agent.executor.checks.EAGER_SECONDS", 0.01)
    reports: list[tuple[bool | None, bool, str]] = []
    reported = threading.Semaphore(0)
    check = {**HTTP, "delay_seconds": 0, "interval_seconds": 3600, "grace_period_seconds": 60}
    prober = FakeProber(503)
    monitor = Monitor({"health_check": check}, prober)
    monitor.start(lambda *report: (reports.append(report), reported.release()), lambda _: None)
    for result in (500, 200):
        assert reported.acquire(timeout=60)
        prober.result = result
    assert reported.acquire(timeout=60)
    monitor.stop()
    assert reports == [
        (None, False, "GET /health returned 503"),
        (None, False, "GET /health returned 500"),
        (True, False, ""),
    ]


@pytest.mark.parametrize(
    ("kind", "elapsed", "pause"),
    [("TCP", 0, 0.05), ("TCP", 2, 0.5), ("TCP", 20, 1), ("COMMAND", 0, 0.25), ("COMMAND", 4, 2), ("COMMAND", 18, 10)],
)
def test_pauses_grow_until_the_first_success(kind: str, elapsed: float, pause: float) -> None:
    assert _early_pause({"type": kind, "timeout_seconds": 5}, elapsed, 30) == pause
