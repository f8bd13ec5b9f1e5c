"""Find the sections of the manual that contain all words of a query."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

_BEFORE, _AFTER = 80, 180  # characters of an excerpt around the first match
_IN_HEADING, _IN_TITLE, _MOST_IN_TEXT = 10, 3, 5  # points for a word
_FILLERS = frozenset({"a", "an", "can", "do", "does", "how", "i", "is", "my", "the", "to", "what"})


class Hit(NamedTuple):
    """A section. Every second part of `excerpt` is a match."""

    page: str
    section: Mapping[str, Any]
    excerpt: Sequence[str]
    points: int


def hits(pages: Mapping[str, Any], query: str) -> list[Hit]:
    """Return the matching sections, the best first."""
    typed = {word.strip("?,\"'`") for word in query.lower().split()} - {""}
    words = sorted(typed - _FILLERS or typed, reverse=True)  # a word comes before its own prefix
    pattern = re.compile(f"({'|'.join(map(re.escape, words))})", re.IGNORECASE)
    found = []
    for name, page in pages.items() if words else ():
        for section in page["sections"]:
            heading, text = section["title"].lower(), section["text"].lower()
            own = [_IN_HEADING * (word in heading) + min(text.count(word), _MOST_IN_TEXT) for word in words]
            points = [each + _IN_TITLE * (word in page["title"].lower()) for each, word in zip(own, words, strict=True)]
            if any(own) and all(points):
                total = sum(points) + _IN_HEADING * (typed == set(heading.split()))  # "data" is also in "database"
                found.append(Hit(name, section, pattern.split(_excerpt(section["text"], pattern)), total))
    return sorted(found, key=lambda hit: -hit.points)


def _excerpt(text: str, pattern: re.Pattern[str]) -> str:
    first = match.start() if (match := pattern.search(text)) else 0
    start, end = text.rfind(" ", 0, max(0, first - _BEFORE)) + 1, text.find(" ", first + _AFTER)
    return ("… " if start else "") + (text[start:] if end < 0 else f"{text[start:end]} …")
