"""Write Markdown that GitHub, MkDocs and the console all show alike."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

_CODE = re.compile(r"(`[^`]*`)")
_PAGE = re.compile(r"\bdocs/([\w/-]+\.md)(#[\w-]+)?")


def prose(text: str) -> str:
    """Return a comment or a help text as Markdown. The pages that it names become links."""
    parts = _CODE.split(text)
    for index in range(0, len(parts), 2):
        escaped = parts[index].replace("*", r"\*").replace("<", "&lt;")
        parts[index] = _PAGE.sub(r"[\1](../\1\2)", escaped)
    return "".join(parts)


def sentence(text: str) -> str:
    """Return a text with a full stop, and with a capital letter unless it starts with a name or a value."""
    if re.match(r"(?!true|false|libmesos)[a-z]+(,? |'s |$)|(default|seconds|hours)[:;]", text):
        text = text[0].upper() + text[1:]
    return text if not text or text.endswith(".") else f"{text}."


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table, or an empty text if it has no rows."""
    lines = [_row(row) for row in rows]
    return "\n".join([_row(head), "|---" * len(head) + "|", *lines]) if lines else ""


def _row(cells: Sequence[str]) -> str:
    return "| " + " | ".join(cell.replace("\n", " ").replace("|", r"\|") for cell in cells) + " |"
