"""Find texts of which each match of a pattern has one. A search for a text is much faster than one for a pattern."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache
from typing import Any

_parse = vars(re)["_parser"].parse  # no public interface shows the parts of a pattern
_MOST = 64
_LIKE_ASCII = {0x130: "i", 0x131: "i", 0x17F: "s"}


@cache
def of(pattern: str) -> tuple[str, ...]:
    """Return texts in lower case, or none if no text is certain. Search for them in `lowered`."""
    return tuple(sorted(_best(_parse(pattern))))


def lowered(text: str) -> str:
    """Return a text in lower case. A pattern that ignores case also takes three other letters for ASCII ones."""
    return (text if text.isascii() else text.translate(_LIKE_ASCII)).lower()


def _best(parts: Iterable[tuple[Any, Any]]) -> set[str]:
    """Return the longest texts that a sequence needs."""
    choices, run = [], ""
    for kind, value in parts:
        if kind.name == "LITERAL" and value < 128:
            run += chr(value).lower()
            continue
        choices += [{run}, _needed(kind.name, value)]
        run = ""
    usable = [each for each in (*choices, {run}) if each and "" not in each and len(each) <= _MOST]
    return max(usable, key=lambda each: min(map(len, each)), default=set())


def _needed(kind: str, value: Any) -> set[str]:
    """Return the texts that one part needs. A kind that is not named here needs none, which is always right."""
    if kind == "SUBPATTERN" or (kind in ("MAX_REPEAT", "MIN_REPEAT") and value[0]):
        return _best(value[-1])
    if kind == "BRANCH" and all(each := [_best(branch) for branch in value[1]]):
        return set().union(*each)
    return set()
