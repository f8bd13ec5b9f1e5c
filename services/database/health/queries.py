"""Take the values out of a query. Pure."""

from __future__ import annotations

import re

_LONGEST = 300  # characters of a result
_PARTS = r"""(?sx)
 (?P<name>{name}[^{name}]*{name} | [^\W\d][\w$]* | \$\d+)
|(?P<value>'[^'\\]*' | "[^"\\]*" | (?P<tag>\$\w*\$).*?(?P=tag) | \d[\w.]*)
|(?P<space>\s+ | (?:{comment})[^\n]* | /\*(?:(?!/\*).)*?\*/)
|(?P<rest>(?:['"`$]|/\*).*)
"""
POSTGRES = re.compile(_PARTS.format(name='"', comment="--"))
MARIADB = re.compile(_PARTS.format(name="`", comment=r"--(?=\s)|\#"))


def without_values(query: str, dialect: re.Pattern[str]) -> str:
    """Drop comments, too. Stop at a text that is cut off or has a backslash, whose meaning depends on the session."""
    shown = {"value": "?", "space": " ", "rest": "..."}
    text = dialect.sub(lambda found: shown.get(found.lastgroup or "", found[0]), query[:4096])
    return re.sub(r"\?+", "?", " ".join(text.split()))[:_LONGEST]
