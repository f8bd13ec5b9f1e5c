"""Report what a source last said, when it gives no answer in time. That changes no other key, and no exit status."""

from __future__ import annotations

from collections.abc import Sequence

from services.console.explain import evidence
from services.console.phrases import count, short_duration
from services.console.platform.context import Console
from services.console.records.documents import Json

APPS = "apps"  # key of the last list of applications
SOURCES = "late_sources"
_LISTED = ("team", "name", "healthy", "instances", "release", "by", "why", "deploying", "problem", "database")


def key(name: str) -> tuple[str, str]:
    """Return the key of the last state of TEAM/NAME."""
    return ("app", name)


def of_all(console: Console, team: str | None) -> Json:
    """Return `last_known` with the applications of a team or of all, or nothing if there never was a list."""
    known = console.shared.last(APPS)
    return _document(known.age, [row for row in known.value if team in (None, row["team"])]) if known else {}


def of_one(console: Console, name: str) -> Json:
    """Return `last_known` with TEAM/NAME, from its own state or from a newer list, or nothing."""
    own, listed = console.shared.last(key(name)), console.shared.last(APPS)
    if own and not (listed and listed.at > own.at):
        return _document(own.age, [own.value])
    rows = [row for row in listed.value if f"{row['team']}/{row['name']}" == name] if listed else []
    return _document(listed.age, rows) if listed and rows else {}


def _document(age: float, rows: Sequence[Json]) -> Json:
    """Keep only what each person with a login may read. A state also has the application's variables."""
    return {
        "last_known": {**_aged(age), "apps": [{each: row[each] for each in _LISTED if each in row} for row in rows]}
    }


def source(name: str, age: float, text: str) -> Json:
    """Return an entry of `late_sources`. `text`: what was true `age` seconds ago."""
    return {"source": name, **_aged(age), "text": text}


def _aged(seconds: float) -> Json:
    return {"seconds": int(seconds), "age": short_duration(seconds)}


def of_edges(console: Console) -> dict[str, list[Json]]:
    """Return by TEAM/NAME the faults that the router and the log index last reported, if they are late now."""
    found: dict[str, list[Json]] = {}
    if known := console.shared.missed(evidence.UNREACHED):
        for app_id, tasks in known.value.items():
            text = f"the edge could not reach {count(len(tasks), 'instance')}"
            found[app_id.strip("/")] = [source("the router", known.age, text)] if tasks else []
    if known := console.shared.missed(evidence.FAILING):
        for name, requests in known.value.items():
            found.setdefault(name, []).append(source("the log index", known.age, str(requests)))
    return found


def in_row(row: Json, sources: Sequence[Json]) -> Json:
    """Return the row or the state of an application with further `late_sources`."""
    return row | {SOURCES: [*row.get(SOURCES, ()), *sources]} if sources else row
