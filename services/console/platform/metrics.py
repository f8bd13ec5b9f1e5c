"""Query Prometheus. An environment may have none. Then metrics are unknown."""

from __future__ import annotations

from typing import Any

from services.console.errors import AwayError
from services.console.platform.context import Console

SECONDS = 2.0
_NO_NUMBER = frozenset({"NaN", "+Inf", "-Inf"})  # results of a division by zero
Sample = tuple[float, float]  # seconds since 1970, and the value. A page reads thousands


async def value(console: Console, query: str) -> float | None:
    """Return the present value of a query with one result, or None if it is unknown, also without an answer."""
    try:
        result = await _result(console, "/api/v1/query", {"query": query})
    except AwayError:
        return None
    return float(result[0]["value"][1]) if result else None


async def by_label(console: Console, query: str, label: str) -> dict[str, float]:
    """Return the present values of a query by one of their labels. Raise AwayError."""
    result = await _result(console, "/api/v1/query", {"query": query})
    return {each["metric"][label]: float(each["value"][1]) for each in result if label in each["metric"]}


async def by_app(console: Console, query: str, start: int, end: int, step: int) -> dict[str, list[Sample]]:
    """Return the known values from `start` to `end`, one per `step`, by their label `app`. Raise AwayError."""
    span = {"start": str(start), "end": str(end), "step": str(step)}
    result = await _result(console, "/api/v1/query_range", {"query": query, **span})
    return {
        each["metric"].get("app", ""): [(at, float(text)) for at, text in each["values"] if text not in _NO_NUMBER]
        for each in result
    }


async def _result(console: Console, path: str, question: dict[str, str]) -> list[Any]:
    metrics = console.metrics
    if metrics is None:
        return []
    answer = await console.shared.get(
        ("metric", path, *question.values()),
        lambda: metrics.request("GET", path, query=question, seconds=SECONDS),
    )
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise AwayError(metrics.name, f"it answered with status {answer.status}")
    return list(answer.document["data"]["result"])
