"""Read the options of single routes of utopia.yaml: another port, a stripped path, a redirect. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass, replace

from services.router.haproxy.model import HOST, Shape

# The path and the target become words of HAProxy's language, in which `%` starts an expression.
_ENTRY = re.compile(
    r"(?P<host>[^/,]+)(?P<path>(/[a-z0-9_.~-]+)*)"
    rf"(,port=(?P<port>[1-9][0-9]?)(?P<http2>,http2)?)?(?P<strip>,strip)?(,redirect=(?P<redirect>{HOST.pattern}))?"
)
_MOST = 100  # each can need a backend


@dataclass(frozen=True, slots=True)
class Way:
    """Where the requests of a route go. `index`: of the application's port."""

    index: int
    shape: Shape


def read(label: str, keys: Collection[str], first: Shape) -> tuple[dict[str, Way], list[str]]:
    """Return the ways by the keys of their routes, and the wrong entries. All keep the restrictions of `first`."""
    entries = label.split()
    found, wrong = {}, entries[_MOST:]
    for entry in entries[:_MOST]:
        match = _ENTRY.fullmatch(entry)
        key = match["host"] + (match["path"] and f"{match['path']}/") if match else ""
        if not match or key not in keys:
            wrong.append(entry)
            continue
        shape = replace(
            first, redirect=match["redirect"] or "", http2=bool(match["http2"] if match["port"] else first.http2)
        )
        if match["strip"] and match["path"]:
            shape = replace(shape, strip=match["path"], names_prefix=True)
        found[key] = Way(int(match["port"] or 0), shape)
    return found, wrong
