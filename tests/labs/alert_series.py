"""Export the series of a real Prometheus, and continue them for a day in which nothing more happens.

Gauges stay. Counters and ages that rose all through the end go on rising. Clocks run, and periodic work repeats.
"""

from __future__ import annotations

import itertools
import json
import math
import re
from collections.abc import Callable, Mapping
from typing import Any

from labs import alert_rules

STEP, DAY = 15, 86400
Values = list[float | None]  # one for each STEP; None: the series does not exist then
Recording = dict[str, Values]  # by series. Its time begins at 0, as that of promtool does
Ask = Callable[..., Any]  # returns `data` of a path of Prometheus's API, with these parameters

_END = 6  # steps. Longer than the minute after which the router reads the scheduler again
_SOON = 600  # seconds after the recording that are evaluated step by step
_CLOCK, _CANARY, _HEAP = "node_time_seconds", "utopia_log_canary_found_seconds", "elasticsearch_jvm_memory_used_bytes"
_CANARY_SECONDS = 120  # a node that writes a line each minute has one of this age
_RISING = re.compile(r"\w+_(total|counter|count|sum|seconds|seconds_gauge)")
_UNIX_TIME = 1e9


def export(ask: Ask, rules: list[dict[str, Any]], since: float, until: float) -> Recording:
    """Return the series that the rules read, between two Unix times. `ask` queries Prometheus."""
    words = set(re.findall(r"\w+", " ".join(rule["expr"] for rule in rules)))
    names = (words & set(ask("label/__name__/values"))) - {"ALERTS", _CLOCK}
    # In a setup, Prometheus starts late. Before that, no rule is evaluated.
    [any_target] = ask("query_range", query="count(up)", start=since, end=until + STEP, step=STEP)["result"]
    steps = max(0, int((until - any_target["values"][0][0]) // STEP))
    start = int(until) - steps * STEP
    # A sample is older than the step that gets it. The clock must not look wrong by that much.
    clock = f'label_replace({_CLOCK} - timestamp({_CLOCK}) + time(), "__name__", "{_CLOCK}", "", "")'
    found: Recording = {}
    for query in (f'{{__name__=~"{"|".join(sorted(names))}"}}', clock):
        for row in ask("query_range", query=query, start=start, end=int(until), step=STEP)["result"]:
            name = row["metric"].pop("__name__")
            values: Values = [None] * (steps + 1)
            for at, text in row["values"]:
                is_time = name.endswith("_seconds") and float(text) > _UNIX_TIME
                values[round((at - start) / STEP)] = round(float(text) - start * is_time, 3)
            labels = ",".join(f"{key}={json.dumps(value)}" for key, value in row["metric"].items())
            found[f"{name}{{{labels}}}"] = values
    return found


def alerts_within_a_day(rules: list[dict[str, Any]], recording: Recording) -> set[str]:
    """Return the alerts that start during the recording, or in the day after it."""
    length = (len(recording[next(iter(recording))]) - 1) * STEP
    futures = {name: _future(name, recording) for name, values in recording.items() if values[-1] is not None}
    soon = {name: _notation(values) for name, values in recording.items()}
    for name, (value, rate) in futures.items():
        soon[name] += " " + _line(value + rate * STEP, rate * STEP, _SOON // STEP)
    # Straight lines need few evaluations. One for each step would take minutes.
    later = {
        name: _line(value - length * _is_time(name, value), rate * 60, DAY // 60)
        for name, (value, rate) in futures.items()
    }
    return alert_rules.started(rules, soon, step=STEP, every=STEP, until=length + _SOON) | alert_rules.started(
        rules, later, step=60, every=1200, until=DAY
    )


def _future(series: str, recording: Mapping[str, Values]) -> tuple[float, float]:
    """Return the value from which a series goes on, and its growth per second."""
    name, values = series.partition("{")[0], recording[series]
    end = [value for value in values[-_END - 1 :] if value is not None]
    if name == "utopia_operation_running":
        return 0, 0
    if name == _HEAP:  # garbage collection repeats
        return min(end), 0
    if name in ("up", "utopia_part_up"):  # a busy computer misses single queries; `status` finds what has just stopped
        return max(end), 0
    if name == _CLOCK:
        return end[-1], 1
    if name == _CANARY:
        is_recent = (len(values) - 1) * STEP - end[-1] < _CANARY_SECONDS
        return end[-1], float(is_recent and _is_member(series, recording))
    if _RISING.fullmatch(name) and len(end) > _END:
        return end[-1], max(0, min(after - before for before, after in itertools.pairwise(end))) / STEP
    return end[-1], 0


def _is_member(canary: str, recording: Mapping[str, Values]) -> bool:
    node = re.findall(r'source=("[^"]*")', canary)[0]
    return any(name.startswith("up{") and f"node={node}" in name and values[-1] for name, values in recording.items())


def _is_time(series: str, value: float) -> bool:
    """Return whether a value is a point in time. The others that end in `_seconds` are durations, and 0 is "never"."""
    return bool(value and re.match(r"\w+_(time|ends|found|taken)_seconds\{", series))


def _notation(values: Values) -> str:
    pairs = itertools.pairwise([None, *values])
    return " ".join(_number(now) if now is not None else "_" if before is None else "stale" for before, now in pairs)


def _line(first: float, growth: float, count: int) -> str:
    if not math.isfinite(first):
        return " ".join([_number(first)] * (count + 1))
    return f"{_number(first)}+{_number(growth)}x{count}"


def _number(value: float) -> str:
    return f"{value:.3f}"
