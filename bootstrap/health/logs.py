"""Check logs: the age of each node's newest line, the state of its shipper, and the last canary."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from bootstrap.health import log_index, log_probe
from bootstrap.health.model import Health, View
from bootstrap.health.net import UnansweredError

ROLE = log_index.ROLE
OLD_SECONDS = 180.0  # every node writes at least one line per minute
FULL = 0.95  # share of the buffer; the alert LogsFull has the same
_RECENT_SECONDS = 3600  # so long, dropped lines make a node degraded
_LOGS = {"access": "{} of the access log", "containers": "up to {} of containers", "journal": "up to {} of the journal"}
_REMEDIES = {
    "access": "unless the host lost power, access-log has hung or its disk is full, "
    "raise access-log.buffer_megabytes or access-log.sample",
    "containers": "let the noisiest application log less, or raise log-canary.rescue_megabytes",
    "journal": "let the noisiest service log less, or raise base.journal_max_use",
}
_ACCESS_UNITS = "access-log -u access-log-sender"
_MOST_NODES = 10000
_QUERY = {
    "size": 0,
    "query": {"range": {"@timestamp": {"gte": "now-7d"}}},
    "aggs": {
        "nodes": {
            "terms": {"field": "node", "size": _MOST_NODES},
            "aggs": {
                "newest": {"max": {"field": "@timestamp"}},
                "reports": {
                    "filter": {"term": {"unit": "log-canary.service"}},
                    "aggs": {
                        "last": {
                            "top_hits": {
                                "size": 1,
                                "sort": [{"@timestamp": "desc"}],
                                "_source": ["json"],
                            }
                        }
                    },
                },
            },
        }
    },
}


@dataclass(frozen=True, slots=True)
class Seen:
    """The state of a node: age of its newest line in seconds, and the shipper's last counters."""

    age: float
    waiting: int = 0
    lost: int = 0
    refused: int = 0
    full: float = 0.0  # share of the buffer that is in use
    unread_bytes: int = 0  # in the logs of containers
    dropped: tuple[tuple[str, int], ...] = ()  # log and lines, outside the shipper and since the boot
    dropped_ago: float = 0.0  # seconds
    stuck: bool = False  # the access log
    error: str = ""  # why counters are missing


def ask(index: log_index.LogIndex, *, seconds: float) -> dict[str, Seen]:
    """Return the index's data about each node. Raise UnansweredError."""
    answer = index.search(_QUERY, seconds=seconds)
    buckets = answer.get("aggregations", {}).get("nodes", {}).get("buckets", [])
    return {str(bucket["key"]): _seen(bucket) for bucket in buckets}


def _seen(bucket: Mapping[str, Any]) -> Seen:
    age = max(0.0, time.time() - float(bucket["newest"]["value"]) / 1000)
    hits = bucket["reports"]["last"]["hits"]["hits"]
    numbers = hits[0]["_source"].get("json", {}) if hits else {}
    waiting, lost, refused = (int(numbers.get(name, 0)) for name in ("waiting", "lost", "refused"))
    return Seen(
        age,
        waiting,
        lost,
        refused,
        float(numbers.get("full", 0)),
        unread_bytes=int(numbers.get("unread_bytes", 0)),
        dropped=tuple((log, int(lines)) for log in _LOGS if (lines := numbers.get("dropped", {}).get(log))),
        dropped_ago=float(numbers.get("dropped_ago", 0)),
        stuck=bool(numbers.get("stuck")),
        error=str(numbers.get("error", "")),
    )


def check(view: View) -> list[Health]:
    """Check every node, and the canary."""
    login = view.logins.get(log_index.SECRET)
    index = log_index.of(view.cluster, login) if login else None
    if index is None or not index.ca.exists():
        return [Health(ROLE, "", "failed", "no operator's login yet: this environment is not set up", view.converge)]
    try:
        seen = ask(index, seconds=view.seconds)
    except UnansweredError as error:
        return [Health(ROLE, "", "failed", f"the index cannot be queried: {error}", view.converge)]
    old = [node for node, each in seen.items() if each.age > OLD_SECONDS]
    if len(old) < len(seen):  # the index takes the lines of others
        view.witness("the log index", old, has_them=False)
    return [*(_judge(view, node.name, seen.get(node.name)) for node in view.cluster.with_role(ROLE)), _canary(view)]


def _judge(view: View, node: str, seen: Seen | None) -> Health:
    journal = view.journal(node, view.unit(ROLE))
    if seen is None:
        return Health(ROLE, node, "failed", "no line of it was ever found", journal)
    text = _described(seen)
    if seen.age > OLD_SECONDS or seen.full > FULL or seen.lost or seen.refused:
        return Health(ROLE, node, "degraded", text, journal)
    if seen.stuck:
        return Health(ROLE, node, "degraded", text, view.journal(node, _ACCESS_UNITS))
    if seen.dropped and seen.dropped_ago < _RECENT_SECONDS:
        remedies = "; ".join(_REMEDIES[log] for log, _ in seen.dropped)
        units = {"access": _ACCESS_UNITS, "containers": view.unit(ROLE), "journal": "systemd-journald"}
        causes = view.journal(node, " -u ".join(units[log] for log, _ in seen.dropped))
        return Health(ROLE, node, "degraded", f"{text}; this ends an hour after the last drop; {remedies}", causes)
    if seen.error:
        return Health(ROLE, node, "degraded", text, view.journal(node, "log-canary"))
    return Health(ROLE, node, "ok", text)


def _described(seen: Seen) -> str:
    text = f"newest line {seen.age:.0f} s old"
    if seen.waiting:
        text += f", {seen.waiting} wait to be shipped"
    if megabytes := seen.unread_bytes >> 20:
        text += f", {megabytes} MB of containers' logs are not read yet"
    if seen.full > FULL:
        text += "; the buffer is full and reading waits"
    if seen.lost or seen.refused:
        text += f"; {seen.lost} lines were lost and {seen.refused} rejected"
    if seen.dropped:
        counts = ", ".join(_LOGS[log].format(lines) for log, lines in seen.dropped)
        text += f"; dropped lines: {counts} (the last {seen.dropped_ago / 60:.0f} min ago)"
    if seen.stuck:
        text += "; the access log does not reach the index"
    if seen.error:
        text += f"; counters are missing: {seen.error}"
    return text


def _canary(view: View) -> Health:
    last = log_probe.kept(view.cluster.env)
    if last is None:
        return Health(ROLE, "", "ok", "no canary was sent yet: bootstrap verify sends one")
    at, seconds = last
    minutes = (time.time() - at) / 60
    return Health(ROLE, "", "ok", f"the last canary, {minutes:.0f} min ago, was found after {seconds:.1f} s")
