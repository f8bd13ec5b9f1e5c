"""Run health checks and checks of a task, and interpret their results.

The kind of task decides how to probe it, for example in which network namespace: see `Prober`.
"""

from __future__ import annotations

import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from services.agent.executor.probes import Answer
from services.agent.values import Json, log

EAGER_SECONDS = 1.0  # between the first probes, so that a new task serves as soon as it can
_SOONEST_SECONDS, _SOONEST_COMMAND_SECONDS = 0.05, 0.25  # commands cost more than connections


class Prober(Protocol):
    """Probes a task. Any exception means that the probe failed."""

    def http(self, scheme: str, port: int, path: str, timeout: float) -> Answer:
        """Return the answer to a GET request to the task."""

    def tcp(self, port: int, timeout: float) -> None:
        """Connect to the task and close the connection."""

    def command(self, command: Json, timeout: float) -> int:
        """Return the exit status of a command that runs next to the task or in it."""


@dataclass(frozen=True)
class Timing:
    """Times in seconds. The defaults are those of the API."""

    delay: float
    interval: float
    timeout: float

    @classmethod
    def of(cls, check: Json) -> Timing:
        """Read a HealthCheck or CheckInfo. A timeout of 0 means none; we limit it to an hour."""
        return cls(
            delay=float(check.get("delay_seconds", 15)),
            interval=float(check.get("interval_seconds", 10)),
            timeout=float(check.get("timeout_seconds", 20)) or 3600.0,
        )


class HealthVerdict:
    """Derive the `healthy` flag from probe results, and decide when to kill the task."""

    def __init__(self, check: Json) -> None:
        self.grace = float(check.get("grace_period_seconds", 10))
        self._limit = int(check.get("consecutive_failures", 3))
        self._failures = 0
        self.healthy: bool | None = None

    def observe(self, passed: bool, elapsed: float) -> tuple[bool, bool]:
        """Return (the flag changed, kill the task). `elapsed`: seconds since the task started."""
        before = self.healthy
        if passed:
            self._failures = 0
            self.healthy = True
        elif before is None and elapsed < self.grace:
            return False, False
        else:
            self._failures += 1
            self.healthy = False
        return self.healthy is not before, bool(self._limit) and self._failures >= self._limit


def check_kind(check: Json) -> str:
    """Return COMMAND, HTTP or TCP. Old frameworks set the matching field, but no type."""
    kind = check.get("type", "UNKNOWN")
    if kind != "UNKNOWN":
        return str(kind)
    return next((name.upper() for name in ("command", "http", "tcp") if name in check), "UNKNOWN")


def probe_health(check: Json, prober: Prober) -> str:
    """Run one health check. Return why it failed, for people, or an empty text. The first line names the cause."""
    timeout = Timing.of(check).timeout
    kind = check_kind(check)
    subject, port = "the command", 0
    reason = ""
    try:
        if kind == "HTTP":
            http, port = check["http"], int(check["http"]["port"])
            subject = f"GET {http.get('path', '/')}"
            answer = prober.http(http.get("scheme", "http"), port, http.get("path", "/"), timeout)
            if not 200 <= answer.status < 400:
                reason = "\n".join(filter(None, (f"{subject} returned {answer.status}", answer.text)))
        elif kind == "TCP":
            port = int(check["tcp"]["port"])
            subject = "TCP check"
            prober.tcp(port, timeout)
        elif status := prober.command(check["command"], timeout):
            reason = f"{subject} exited with status {status}"
    except Exception as error:
        reason = f"{subject}: {_cause(error, port, timeout)}"
    if reason:
        log(f"{kind} health check failed: {reason}")
    return reason


def _cause(error: BaseException, port: int, timeout: float) -> str:
    """Return why a probe got no answer."""
    inner = getattr(error, "reason", error)  # urllib wraps errors of the connection
    if isinstance(inner, ConnectionRefusedError):
        return f"nothing listens on port {port}"
    if isinstance(inner, TimeoutError | subprocess.TimeoutExpired):
        return f"no answer within {timeout:g} s"
    return f"{type(inner).__name__}: {inner}"


def probe_check(check: Json, prober: Prober) -> Json:
    """Run one check and return its CheckStatusInfo, with an empty field if the probe could not run."""
    timeout = Timing.of(check).timeout
    kind = check_kind(check)
    result = empty_check_status(check)
    try:
        if kind == "HTTP":
            http = check["http"]
            result["http"]["status_code"] = prober.http(
                "http", int(http["port"]), http.get("path", "/"), timeout
            ).status
        elif kind == "TCP":
            result["tcp"]["succeeded"] = False
            prober.tcp(int(check["tcp"]["port"]), timeout)
            result["tcp"]["succeeded"] = True
        else:
            result["command"]["exit_code"] = prober.command(check["command"]["command"], timeout)
    except Exception as error:
        log(f"{kind} check failed: {type(error).__name__}: {error}")
    return result


def empty_check_status(check: Json) -> Json:
    """Return the CheckStatusInfo before there is a result."""
    kind = check_kind(check)
    return {"type": kind, kind.lower(): {}}


def _early_pause(check: Json, elapsed: float, grace: float) -> float:
    """Return the pause before the first success. It grows with the time that the task has needed so far."""
    if check_kind(check) != "COMMAND":
        return min(EAGER_SECONDS, max(_SOONEST_SECONDS, elapsed / 4))
    timing, pause = Timing.of(check), max(_SOONEST_COMMAND_SECONDS, elapsed / 2)
    return pause if elapsed + pause + timing.timeout < grace else timing.interval  # no additional failure may count


class Monitor:
    """Run the checks of one task, each in its own thread, until stopped."""

    def __init__(self, task: Json, prober: Prober) -> None:
        self._task = task
        self._prober = prober
        self._stopped = threading.Event()

    def start(self, on_health: Callable[[bool | None, bool, str], None], on_check: Callable[[Json], None]) -> None:
        """Call `on_health(healthy, kill, reason)` and `on_check(status)` for every change.

        `healthy` is None in the grace period. `reason`: why the last health check failed, if it did.
        """
        if "health_check" in self._task:
            self._thread(lambda: self._watch_health(self._task["health_check"], on_health))
        if "check" in self._task:
            self._thread(lambda: self._watch_check(self._task["check"], on_check))

    def stop(self) -> None:
        """Start no more callbacks."""
        self._stopped.set()

    @staticmethod
    def _thread(work: Callable[[], None]) -> None:
        threading.Thread(target=work, name="check", daemon=True).start()

    def _watch_health(self, check: Json, on_health: Callable[[bool | None, bool, str], None]) -> None:
        timing, verdict, started = Timing.of(check), HealthVerdict(check), time.monotonic()
        before = ""
        pause = timing.delay
        while not self._stopped.wait(pause):
            reason = probe_health(check, self._prober)
            if self._stopped.is_set():
                return
            changed, kill = verdict.observe(not reason, time.monotonic() - started)
            cause = reason.partition("\n")[0]  # the rest may differ each time
            if changed or kill or cause != before:
                on_health(verdict.healthy, kill, reason)
            if kill:
                return
            before = cause
            pause = timing.interval
            if verdict.healthy is None:
                pause = min(pause, _early_pause(check, time.monotonic() - started, verdict.grace))

    def _watch_check(self, check: Json, on_check: Callable[[Json], None]) -> None:
        timing, last = Timing.of(check), empty_check_status(check)
        pause = timing.delay
        while not self._stopped.wait(pause):
            status = probe_check(check, self._prober)
            if status != last and not self._stopped.is_set():
                on_check(status)
            last, pause = status, timing.interval
