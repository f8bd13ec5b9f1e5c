"""Define what an edge reports to the scheduler about tasks that start or stop."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import orjson

PATH = "/v2/edges"
CONSOLE_AGENT = "utopia-console"  # the User-Agent of a client that reads tasks, but routes no requests to them


@dataclass(frozen=True, slots=True)
class Report:
    """The present state of one edge, by task ids. It replaces the report before it.

    `out`: these are being killed, and get no new requests. `reached`: these can replace an old task, because the edge
    reaches them or has no route to their application. `unreached`: these cannot, each with the reason.
    `follows_moves`: the edge also reports the tasks of the applications that the last answer named as `moving`.
    `idle`: those of `out` to which no process of HAProxy has a request or a connection in use.
    """

    edge: str
    out: frozenset[str] = frozenset()
    reached: frozenset[str] = frozenset()
    unreached: Mapping[str, str] = field(default_factory=dict)
    follows_moves: bool = False
    idle: frozenset[str] = frozenset()

    def document(self) -> dict[str, Any]:
        """Return the body of the request."""
        return {
            "edge": self.edge,
            "out": sorted(self.out),
            "reached": sorted(self.reached),
            "unreached": self.unreached,
            "followsMoves": self.follows_moves,
            "idle": sorted(self.idle),
        }


def parse(document: Any) -> Report:
    """Return the report in a body. Ignore keys of later releases. Raise ValueError."""
    match document:
        case {"edge": str(edge), "out": list(out), "reached": list(reached), "unreached": dict(unreached)}:
            idle, follows = document.get("idle", []), document.get("followsMoves") is True
            texts = (*out, *reached, *unreached.values())
            if edge and isinstance(idle, list) and all(isinstance(text, str) for text in (*texts, *idle)):
                return Report(edge, frozenset(out), frozenset(reached), unreached, follows, frozenset(idle) & set(out))
    raise ValueError(
        "A report needs edge (a name), out and reached (lists of task ids, like the optional idle), "
        "and unreached (id: reason)."
    )


def moving(answer: bytes) -> frozenset[str]:
    """Return the ids of the applications that the answer to a report names. Raise ValueError."""
    match orjson.loads(answer):
        case {"moving": list(app_ids)}:
            return frozenset(map(str, app_ids))
    return frozenset()
