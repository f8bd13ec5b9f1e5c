"""Read an agent's answer about a database. Its team can write anything into the report. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from typing import Any

import orjson

from services.console.records.documents import Json

_MOST = 20  # entries of a list
_FOLDER = re.compile(r"[0-9][0-9.]{0,8}_[0-9x-]{1,30}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Blocker:
    """The session whose locks others wait for. services/database/health/blocking.py explains the fields."""

    waiting: int
    session: int
    seconds: float
    query: str
    is_idle: bool
    is_ours: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """`unknown`: why there is no answer. `outdated`: `image` or `platform`, if that has no probe. Ages are seconds.

    `before`: the last report, while the host gives none.
    """

    unknown: str = ""
    outdated: str = ""
    age: float = 0
    cause: str = ""
    code: str = ""
    killed_ago: float | None = None
    bytes: float | None = None
    free: float | None = None
    connections: float | None = None
    most_connections: float | None = None
    role: str = ""  # of a pair's member
    timeline: float | None = None
    lag: float | None = None
    former: tuple[str, ...] = ()
    slow: tuple[Json, ...] = ()
    blocker: Blocker | None = None
    before: Report | None = None


def parse(answer: Json) -> Report:
    """Return the report in one entry of the answer."""
    base = Report(free=answer.get("free"))
    if "error" in answer:
        return replace(base, unknown=str(answer["error"]))
    if not answer["report"]:
        return replace(base, outdated="image")
    try:
        given, now = orjson.loads(answer["report"]), answer["now"]
        keys = ("bytes", "connections", "most_connections", "timeline", "lag")
        numbers: Json = {key: _number(given[key]) for key in keys if given.get(key) is not None}
        return replace(
            base,
            age=abs(now - _number(given["at"])),
            cause=_word(given["cause"]),
            code=_word(given["code"]),
            role=_word(given.get("role", "")),
            killed_ago=max(0, now - _number(given["killed_at"])) if "killed_at" in given else None,
            former=tuple(filter(_FOLDER.fullmatch, given.get("former", ())[:_MOST])),
            slow=tuple(_slow(each, now) for each in given.get("slow", ())[:_MOST]),
            blocker=_blocker(given["blocker"]) if given.get("blocker") else None,
            **numbers,
        )
    except (ValueError, LookupError, TypeError, AttributeError):
        return replace(base, unknown="its report is invalid")


def _slow(given: Json, now: float) -> Json:
    query = _query(given["query"])
    return {"query": query, "seconds": _number(given["seconds"]), "ago": max(0, now - _number(given["at"]))}


def _blocker(given: Json) -> Blocker:
    return Blocker(
        waiting=int(_number(given["waiting"])),
        session=int(_number(given["session"])),
        seconds=_number(given["seconds"]),
        query=_query(given["query"]),
        is_idle=bool(given["is_idle"]),
        is_ours=bool(given["is_ours"]),
    )


def _query(text: str) -> str:
    return "".join(filter(str.isprintable, text[:300]))


def _number(value: float) -> float:
    if not 0 <= value < 1 << 63:
        raise ValueError(value)
    return value


def _word(value: Any) -> str:
    if not re.fullmatch(r"[A-Za-z0-9-]{0,30}", value):
        raise ValueError(value)
    return str(value)
