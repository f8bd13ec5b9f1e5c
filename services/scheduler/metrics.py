"""Collect metrics with Marathon's names, for JSON (Dropwizard's format) and for Prometheus.

    metrics.counter("marathon.tasks.launched.counter").add()
    metrics.count("marathon.mesos.offers.declined.counter", lambda: declined)
    metrics.gauge("marathon.apps.active.gauge", lambda: len(apps))
    metrics.meter("marathon.http.responses.2xx.rate.meter").add()
    with metrics.timer("marathon.http.requests.get.duration.timer.seconds").measured(): ...

A name always returns the same counter, meter or timer. What has a function is read on each request, and is replaced
when the name is used again.
"""

from __future__ import annotations

import json
import math
import re
import statistics
import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

SAMPLES = 1_024  # stored durations per timer, for its quantiles
TICK = 5.0  # seconds between two updates of a meter's rates
RATES = {"m1_rate": 1, "m5_rate": 5, "m15_rate": 15}  # minutes that weigh most
QUANTILES = {"p50": 0.5, "p75": 0.75, "p95": 0.95, "p98": 0.98, "p99": 0.99, "p999": 0.999}


class Counter:
    """A number that only grows."""

    def __init__(self) -> None:
        self.count = 0

    def add(self, number: int = 1) -> None:
        """Increase the counter."""
        self.count += number


class Meter:
    """Events per second, also as moving averages, as Dropwizard calculates them."""

    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self.count = 0
        self._now = now
        self._begun = self._updated = now()
        self._recent = 0
        self._rates: dict[str, float] = {}

    def add(self, number: int = 1) -> None:
        """Count events that happen now."""
        self._update()
        self.count += number
        self._recent += number

    def document(self) -> dict[str, Any]:
        """Return the meter in Dropwizard's format."""
        self._update()
        mean = self.count / max(self._now() - self._begun, 1.0)
        return {"count": self.count, **dict.fromkeys(RATES, 0.0), **self._rates, "mean_rate": mean}

    def _update(self) -> None:
        ticks = int((self._now() - self._updated) // TICK)
        if not ticks:
            return
        rate, self._recent = self._recent / TICK, 0
        self._updated += ticks * TICK
        for name, minutes in RATES.items():
            keeps = math.exp(-TICK / 60 / minutes)
            first = rate + keeps * (self._rates.get(name, rate) - rate)
            self._rates[name] = first * keeps ** (ticks - 1)  # nothing happened since


class Timer:
    """Durations in seconds, with quantiles of the last ones."""

    def __init__(self) -> None:
        self._meter = Meter()
        self.count = 0
        self.total = 0.0
        self._samples: deque[float] = deque(maxlen=SAMPLES)

    def add(self, seconds: float) -> None:
        """Add a duration."""
        self.count += 1
        self._meter.add()
        self.total += seconds
        self._samples.append(seconds)

    @contextmanager
    def measured(self) -> Iterator[None]:
        """Measure the duration of a block."""
        begun = time.monotonic()
        try:
            yield
        finally:
            self.add(time.monotonic() - begun)

    def quantiles(self) -> dict[str, float]:
        """Return quantiles with Dropwizard's names; 0.0 without durations."""
        ordered = sorted(self._samples)
        last = len(ordered) - 1
        return {name: ordered[round(share * last)] if ordered else 0.0 for name, share in QUANTILES.items()}

    def document(self) -> dict[str, Any]:
        """Return the timer in Dropwizard's format."""
        samples = self._samples
        return {
            **self._meter.document(),
            "max": max(samples, default=0.0),
            "mean": sum(samples) / len(samples) if samples else 0.0,
            "min": min(samples, default=0.0),
            "stddev": statistics.pstdev(samples) if samples else 0.0,
            **self.quantiles(),
            "duration_units": "seconds",
            "rate_units": "calls/second",
        }


class Metrics:
    """All metrics by name."""

    def __init__(self) -> None:
        self._counters: dict[str, Counter] = {}
        self._counted: dict[str, Callable[[], int]] = {}
        self._by_app: dict[str, Callable[[], Mapping[str, int]]] = {}
        self._labelled: dict[str, tuple[tuple[str, ...], Callable[[], Mapping[tuple[str, ...], int]]]] = {}
        self._gauges: dict[str, Callable[[], float]] = {}
        self._meters: dict[str, Meter] = {}
        self._timers: dict[str, Timer] = {}

    def counter(self, name: str) -> Counter:
        """Return the counter with this name."""
        return self._counters.setdefault(name, Counter())

    def count(self, name: str, read: Callable[[], int]) -> None:
        """Add a counter that another object keeps. `read` is called on each request."""
        self._counted[name] = read

    def count_by_app(self, name: str, read: Callable[[], Mapping[str, int]]) -> None:
        """Add a counter with the label `app`, for Prometheus only. Ids of applications need no escaping."""
        self._by_app[name] = read

    def gauge_by(self, name: str, labels: tuple[str, ...], read: Callable[[], Mapping[tuple[str, ...], int]]) -> None:
        """Add a gauge with labels, for Prometheus only."""
        self._labelled[name] = labels, read

    def meter(self, name: str) -> Meter:
        """Return the meter with this name."""
        return self._meters.setdefault(name, Meter())

    def timer(self, name: str) -> Timer:
        """Return the timer with this name."""
        return self._timers.setdefault(name, Timer())

    def gauge(self, name: str, read: Callable[[], float]) -> None:
        """Add a gauge. `read` is called on each request."""
        self._gauges[name] = read

    def document(self) -> dict[str, Any]:
        """Return the answer to `GET /metrics`."""
        return {
            "version": "4.0.0",
            "gauges": {name: {"value": read()} for name, read in sorted(self._gauges.items())},
            "counters": {name: {"count": number} for name, number in self._counts()},
            "histograms": {},
            "meters": {
                name: {**meter.document(), "units": "events/second"} for name, meter in sorted(self._meters.items())
            },
            "timers": {name: timer.document() for name, timer in sorted(self._timers.items())},
        }

    def prometheus(self) -> str:
        """Return the answer to `GET /metrics/prometheus`: text format 0.0.4."""
        lines = []
        for name, read in sorted(self._gauges.items()):
            lines += [f"# TYPE {_flat(name)} gauge", f"{_flat(name)} {read()!r}"]
        meters = [(f"{name}_total", meter.count) for name, meter in sorted(self._meters.items())]
        for name, number in (*self._counts(), *meters):
            lines += [f"# TYPE {_flat(name)} counter", f"{_flat(name)} {number}"]
        for name, counts in sorted(self._by_app.items()):
            lines += [f"# TYPE {name} counter", *(f'{name}{{app="{app}"}} {n}' for app, n in counts().items())]
        for name, (labels, values) in sorted(self._labelled.items()):
            lines.append(f"# TYPE {name} gauge")
            for texts, number in values().items():
                quoted = (json.dumps(text, ensure_ascii=False) for text in texts)
                lines.append(f"{name}{{{','.join(map('{}={}'.format, labels, quoted))}}} {number}")
        for name, timer in sorted(self._timers.items()):
            flat, quantiles = _flat(name), timer.quantiles()
            lines.append(f"# TYPE {flat} summary")
            lines += [f'{flat}{{quantile="{QUANTILES[key]:g}"}} {value!r}' for key, value in quantiles.items()]
            lines += [f"{flat}_sum {timer.total!r}", f"{flat}_count {timer.count}"]
        return "\n".join(lines) + "\n"

    def _counts(self) -> list[tuple[str, int]]:
        own = {name: counter.count for name, counter in self._counters.items()}
        return sorted({**own, **{name: read() for name, read in self._counted.items()}}.items())


def _flat(name: str) -> str:
    return re.sub(r"[^a-zA-Z0-9_:]", "_", name)
