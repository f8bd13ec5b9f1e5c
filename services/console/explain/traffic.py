"""Count the requests that the edges served for applications, and those that failed."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping
from typing import Any

from services.console.errors import AwayError
from services.console.explain.error_rates import Requests
from services.console.logs import gaps
from services.console.logs.lines import moment
from services.console.phrases import count
from services.console.platform import log_index
from services.console.platform.context import Console

MINUTES = 5
_MOST_APPS = 10_000
_FAILED = {"range": {"json.st": {"gte": "500", "lt": "600"}}}  # compared as text, so all have three digits
_REJECTED = {"range": {"json.st": {"gte": "400", "lt": "500"}}}


async def of_all(console: Console) -> dict[str, str]:
    """Return the requests of the last MINUTES by TEAM/NAME. Others had none. Raise AwayError."""
    found = await console.shared.get("requests of all", lambda: _by_app(console, f"now-{MINUTES}m"))
    return {name: _text(*requests) for name, requests in found.items()}


async def by_app(console: Console, since: float) -> dict[str, Requests]:
    """Return the requests since a time by TEAM/NAME. Raise AwayError."""
    return await _by_app(console, moment(since))


async def _by_app(console: Console, since: str) -> dict[str, Requests]:
    terms = {"field": "app", "size": _MOST_APPS}
    query = _query(since, aggs={"apps": {"terms": terms, "aggs": {"failed": {"filter": _FAILED}}}})
    answer = await log_index.search(console, query)
    buckets = answer["aggregations"]["apps"]["buckets"] if "aggregations" in answer else ()  # no index exists yet
    return {each["key"].strip("/"): Requests(each["doc_count"], each["failed"]["doc_count"]) for each in buckets}


async def between(console: Console, app: str, since: float, until: float) -> Requests:
    """Return the requests to TEAM/NAME between two times. Raise AwayError."""
    query = _query(moment(since), f"/{app}")
    query["query"]["bool"]["filter"].append({"range": {"@timestamp": {"lt": moment(until)}}})
    return Requests(*_counts(await log_index.search(console, query)))


async def of_app(console: Console, app_id: str) -> str | None:
    """Return the requests of the last MINUTES for one application, or None without a log index."""
    query = _query(f"now-{MINUTES}m", app_id, {"failed": {"filter": _FAILED}, "rejected": {"filter": _REJECTED}})
    try:
        answer, reason = await asyncio.gather(
            console.shared.get(("requests", app_id), lambda: log_index.search(console, query)),
            gaps.reason(console, "access", time.time() - MINUTES * 60),
        )
    except AwayError as error:
        return _unknown(gaps.unanswered(error)) if console.index else None
    total, failed = _counts(answer)
    if reason:
        return _unknown(reason, failed)
    if not total:
        return "none"
    rejected = answer["aggregations"]["rejected"]["doc_count"]
    return _text(total, failed) + (f", {rejected:,} with a 4xx status" if rejected else "")


async def during_deployment(console: Console, app: str, since: float) -> str:
    """Return how many requests TEAM/NAME got since a time, or "" if it is not known within 1 s."""
    try:
        answer, reason = await asyncio.gather(
            log_index.search(console, _query(moment(since), f"/{app}"), 1.0),
            gaps.reason(console, "access", since, 1.0),
        )
    except AwayError:
        return ""
    total, failed = _counts(answer)
    if total and reason:
        return f"Requests during the deployment: {_unknown(reason, failed)}."
    return f"{count(total, 'request')} during the deployment, {_failed(failed)}." if total else ""


def _query(since: str, app_id: str = "", aggs: Mapping[str, Any] | None = None) -> dict[str, Any]:
    """Return the search for the requests to one application, or to all."""
    found: list[dict[str, Any]] = [{"term": {"stream": "access"}}, {"range": {"@timestamp": {"gte": since}}}]
    if app_id:
        found.append({"term": {"app": app_id}})
    return {
        "size": 0,
        "track_total_hits": False,
        "query": {"bool": {"filter": found}},
        # A sampled line stands for several requests. Aggregations know that, but the number of hits does not.
        "aggs": {"total": {"filter": found[0]}, **(aggs or {"failed": {"filter": _FAILED}})},
    }


def _counts(answer: Mapping[str, Any]) -> tuple[int, int]:
    if "aggregations" not in answer:  # no index exists yet
        return 0, 0
    return answer["aggregations"]["total"]["doc_count"], answer["aggregations"]["failed"]["doc_count"]


def _unknown(reason: str, failed: int = 0) -> str:
    return f"unknown ({reason})" + (f", at least {failed:,} failed" if failed else "")


def _text(total: int, failed: int) -> str:
    return f"{total:,}, {_failed(failed)}"


def _failed(number: int) -> str:
    # Not "none failed": an answer that is cut after its headers keeps its status.
    return f"{number:,} failed" if number else "no 5xx status"
