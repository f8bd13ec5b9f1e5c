"""Define log lines, which of them are wanted, and how the log index finds them. Pure."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from services.console.platform.marathon import short_id
from utopia_lib.messages import task_ids
from utopia_lib.model.definition.processes import MAIN

Json = dict[str, Any]
PAGE = 1000
_PRECISE = "strict_date_optional_time_nanos"
_PIECE = re.compile(r"[a-z0-9]{2,}")
_MOST_PIECES = 5


@dataclass(frozen=True, slots=True, kw_only=True)
class Wanted:
    """Which lines to show. `grep`: a text in them, in any case. `instance`: the start of its short name.

    `task`: the whole name of an instance in Marathon. `processes`: workers whose lines count, too.
    `process`: only the lines of this one.
    """

    app_id: str
    grep: str = ""
    instance: str = ""
    task: str = ""
    release: int | None = None
    processes: tuple[str, ...] = ()
    process: str = ""

    @property
    def app_ids(self) -> list[str]:
        """Return Marathon's ids of the wanted processes."""
        names = (self.process,) if self.process else (MAIN, *self.processes)
        return [self.app_id if name == MAIN else f"{self.app_id}.{name}" for name in names]

    def matches(self, text: str) -> bool:
        """Return whether a line contains the text. The index finds only lines that may contain it."""
        return not self.grep or self.grep.lower() in text.lower()


@dataclass(slots=True)  # a frozen one takes much longer to create
class Line:
    """A line of an instance. `moment`: its time with nanoseconds, as in the index."""

    id: str = field(repr=False)
    moment: str
    task: str
    version: str
    text: str

    @property
    def short_id(self) -> str:
        """Return a name by which clients recognise a line that is sent again."""
        return hashlib.blake2b(self.id.encode(), digest_size=6).hexdigest()

    @property
    def at(self) -> float:
        """Return its time in seconds since 1970."""
        return seconds(self.moment)

    @property
    def instance(self) -> str:
        """Return the short name of its instance."""
        return short_id(self.task)


def query(
    wanted: Wanted,
    *,
    since: str,
    versions: Collection[str] | None = None,
    size: int = PAGE,
    newest: bool = False,
    until: str = "",
) -> Json:
    """Return the search for lines from a moment on, in their order. `newest`: the last ones, in reverse order."""
    end = [{"range": {"@timestamp": {"lte": until}}}] if until else []
    order = {"order": "desc" if newest else "asc", "format": _PRECISE}
    return {
        "size": size,
        "track_total_hits": False,
        "_source": ["message", "task", "version"],
        "sort": [{"@timestamp": order}],
        "query": {"bool": {"filter": [*filters(wanted, since, versions), *end]}},
    }


def filters(wanted: Wanted, since: str, versions: Collection[str] | None = None) -> list[Json]:
    """Return the conditions for an application's own lines. Requests at the edges have its name, too."""
    ids = wanted.app_ids
    found: list[Json] = [
        {"terms": {"app": ids}} if len(ids) > 1 else {"term": {"app": ids[0]}},
        {"terms": {"stream": ["stdout", "stderr", "unreadable"]}},
        {"range": {"@timestamp": {"gte": since}}},
    ]
    if wanted.instance:
        patterns = [pattern for each in ids for pattern in task_ids.wildcards(each, wanted.instance)]
        found.append({"bool": {"should": [{"wildcard": {"task": {"value": each}}} for each in patterns]}})
    if wanted.task:
        found.append({"term": {"task": wanted.task}})
    if versions is not None:
        found.append({"terms": {"version": sorted(versions)}})
    # The index knows words. Each part of the text is within one of them, so no line is missed.
    pieces = sorted(set(_PIECE.findall(wanted.grep.lower())), key=len, reverse=True)[:_MOST_PIECES]
    found += [{"wildcard": {"message": {"value": f"*{piece}*"}}} for piece in pieces]
    return found


def process_of(app_id: str, task: str) -> str:
    """Return the worker of an application that a task belongs to, `run` for a run, or an empty text."""
    named, main = task_ids.parse(task), "/" + app_id.strip("/")
    if named.is_run:
        return "run" if named.app == main else ""
    owner, _, worker = named.app.rpartition(".")
    return worker if owner == main else ""


def versions_query(wanted: Wanted, since: str) -> Json:
    """Return the search for the versions that wrote lines."""
    return {
        "size": 0,
        "query": {"bool": {"filter": filters(wanted, since)}},
        "aggs": {"versions": {"terms": {"field": "version", "size": 100}}},
    }


def parse(answer: Mapping[str, Any]) -> list[Line]:
    """Return the lines in an answer of the index, in their order there."""
    return [_line(hit) for hit in answer["hits"]["hits"]]


def _line(hit: Mapping[str, Any]) -> Line:
    source = hit["_source"]
    return Line(
        id=hit["_id"],
        moment=str(hit["sort"][0]),
        task=source.get("task", ""),
        version=source.get("version", ""),
        text=source.get("message", ""),
    )


def moment(at: float) -> str:
    """Return a time as the index writes it."""
    return datetime.fromtimestamp(at, UTC).isoformat(timespec="microseconds").replace("+00:00", "Z")


def seconds(text: str) -> float:
    """Return a time of the index in seconds since 1970. Cut off everything below microseconds."""
    return datetime.fromisoformat(text).timestamp()
