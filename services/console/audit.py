"""Log each change as one JSON line in the journal: who, from where, what, which release, and the result."""

from __future__ import annotations

import logging
import sys
from datetime import UTC, datetime
from typing import Any

import orjson

from utopia.base.errors import UtopiaError

_journal = logging.getLogger("audit")


def record(who: str, what: str, result: str, *, source: str = "", app: str = "", release: int = 0, **more: Any) -> None:
    """Log a change, or an attempt. `source` is empty for what the platform does itself. Never give it secrets."""
    line = {
        "audit": what,
        "at": datetime.now(UTC).isoformat(timespec="milliseconds"),
        "who": who,
        "from": source,
        "app": app,
        "release": release,
        "result": result,
        **more,
    }
    _journal.info("%s", orjson.dumps({key: value for key, value in line.items() if value not in ("", 0)}).decode())


def broken_rules(error: UtopiaError) -> list[str]:
    """Return the house rules that an error is about."""
    return list(dict.fromkeys(each["rule"] for each in error.findings if "rule" in each))


def refusal(error: UtopiaError) -> str:
    """Return the result of an attempt that has ended with this error."""
    rules = broken_rules(error)
    return f"{error.what} ({', '.join(rules)})" if rules else error.what


def start() -> None:
    """Write the lines to standard output, without the prefix of other log lines."""
    handler = logging.StreamHandler(sys.stdout)
    handler.setFormatter(logging.Formatter("%(message)s"))
    _journal.addHandler(handler)
    _journal.setLevel(logging.INFO)
    _journal.propagate = False
