"""Check the logins that the topology adds to the scheduler's and the router's API."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding, Keys
from bootstrap.topology.logins import COMPONENT, OPERATOR, READ, ROUTER, WRITE

_NAME = re.compile(r"[a-z0-9][a-z0-9-]*")
GROUP = re.compile(r"/|(/[a-z0-9][a-z0-9.-]*)+")
_EXAMPLE = "write something like {groups: [/shop], may: write}"


def logins(draft: Draft) -> Iterator[FileFinding]:
    """Report logins with a wrong name, group or right."""
    settings = draft.settings.get(COMPONENT)
    found = settings.get("logins") if isinstance(settings, Mapping) else None
    for name, login in (found if isinstance(found, Mapping) else {}).items():
        yield from _login(draft, str(name), login)


def _login(draft: Draft, name: str, login: Any) -> Iterator[FileFinding]:
    keys: Keys = ("settings", COMPONENT, "logins", name)
    if name in (OPERATOR, ROUTER):
        yield draft.finding(keys, None, f"the platform itself has the login {name}", "choose another name")
    elif not _NAME.fullmatch(name):
        yield draft.finding(keys, None, "must have small letters, digits and hyphens only", "choose another name")
    if not isinstance(login, Mapping) or not isinstance(login.get("groups"), list):
        yield draft.finding(keys, login, "must have a list of groups", _EXAMPLE)
        return
    for key in sorted(map(str, login.keys() - {"groups", "may"})):
        yield draft.finding((*keys, key), login.get(key), "a login has only groups and may", _EXAMPLE)
    for index, group in enumerate(login["groups"]):
        if not isinstance(group, str) or not GROUP.fullmatch(group):
            yield draft.finding(
                (*keys, "groups", index), group, "must be a group of applications", "write something like /shop"
            )
    if login.get("may", READ) not in (READ, WRITE):
        yield draft.finding((*keys, "may"), login["may"], "there is no such right", f"write {READ} or {WRITE}")
