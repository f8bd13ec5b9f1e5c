"""Find out whether the log index lacks lines, from the counters in each node's test line (salt/log-canary)."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping
from typing import Any, Literal

from services.console.errors import AwayError
from services.console.platform import log_index
from services.console.platform.context import Console

Log = Literal["access", "containers"]
_MANY_LINES, _MANY_BYTES = 1000, 1 << 20  # of one node. Less is on its way at any time
_PACED_LINES = 2000  # more wait while a flood is paced, which delays no other application
_OLD_SECONDS = 180.0  # each node writes a test line every minute
_GONE_SECONDS = 900.0  # the backlog of a node that is silent for so long does not count
_KEPT_SECONDS = 4.0
_NEWEST = {"@timestamp": {"order": "desc", "numeric_type": "date"}}  # milliseconds
_QUERY = {
    "size": 0,
    "query": {
        "bool": {"filter": [{"term": {"unit": "log-canary.service"}}, {"range": {"@timestamp": {"gte": "now-1h"}}}]}
    },
    "aggs": {
        "nodes": {
            "terms": {"field": "node", "size": 10_000},
            "aggs": {"last": {"top_hits": {"size": 1, "sort": [_NEWEST], "_source": ["json"]}}},
        }
    },
}


async def reason(console: Console, log: Log, since: float, seconds: float = log_index.SECONDS, *, app: str = "") -> str:
    """Return why lines of a log may be missing from a time on, or an empty text.

    `app`: Marathon's id of the application whose containers matter.
    """
    try:
        async with asyncio.timeout(seconds):
            answer = await console.shared.get("log gaps", lambda: log_index.search(console, _QUERY), _KEPT_SECONDS)
    except (AwayError, TimeoutError) as error:
        return unanswered(error)
    nodes = answer.get("aggregations", {}).get("nodes", {}).get("buckets", ())
    hits = (hit for node in nodes for hit in node["last"]["hits"]["hits"])
    reports = [(float(hit["sort"][0]) / 1000, hit["_source"].get("json", {})) for hit in hits]
    if any(at - ago >= since for at, each in reports for ago in _losses(each, log, app)):
        return "the platform has dropped log lines"
    now = time.time()
    is_silent = bool(reports) and all(now - at > _OLD_SECONDS for at, _ in reports)
    if is_silent or any(_waits(each, log, app) for at, each in reports if now - at < _GONE_SECONDS):
        return "the log index is behind"
    return ""


def _losses(report: Mapping[str, Any], log: Log, app: str) -> list[float]:
    """Return the seconds since the last losses. During an upgrade, a node may not name the applications."""
    if log == "containers" and "losers" in report:
        return [float(each["ago"]) for each in report["losers"] if _is_of(each["app"], app)]
    return [float(report["dropped_ago"])] if report.get("dropped", {}).get(log) else []


def _waits(report: Mapping[str, Any], log: Log, app: str) -> bool:
    if int(report.get("waiting", 0)) > _MANY_LINES + (_PACED_LINES if report.get("behind") else 0):
        return True
    if log == "access":
        return bool(report.get("stuck"))
    if "behind" in report:
        return any(_is_of(each, app) for each in report["behind"])
    return int(report.get("unread_bytes", 0)) > _MANY_BYTES


def _is_of(writer: str, app: str) -> bool:
    """Return whether it is the application, or one of its workers."""
    return f"{writer}.".startswith(f"{app}.")


def unanswered(error: Exception) -> str:
    """Return the reason for a search that has failed."""
    is_slow = isinstance(error, TimeoutError) or isinstance(error.__cause__, TimeoutError)
    return "the log index did not answer in time" if is_slow else "the log index does not answer"
