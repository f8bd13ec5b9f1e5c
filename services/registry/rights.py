"""Decide who may do what. Everyone with a login may pull. TEAM/NAME belongs to TEAM."""

from __future__ import annotations

import re

from services.common.accounts.people import Person, may
from services.registry.errors import RegistryError, denied

READING = ("GET", "HEAD")
# All paths of the API have this form. So docker-registry cannot understand a path in another way than this module.
_PART = r"(?!\.\.?(?:/|$))[A-Za-z0-9._:=-]+"
_PATH = re.compile(rf"/v2/(?P<rest>(?:{_PART}/)*(?:{_PART})?)")


def check(person: Person, method: str, path: str) -> None:
    """Raise RegistryError if the person may not do this. `path`: decoded."""
    found = _PATH.fullmatch(path)
    if found is None:
        raise RegistryError(404, "NAME_INVALID", f"{path!r} is not a path of the registry")
    if method in READING:
        return
    repository = re.split(r"/(?:manifests|blobs|tags)/", found["rest"])[0]
    team, _, name = repository.partition("/")
    if may(person, "push", team):
        return
    if not name:
        raise denied(f"{repository}: images need a team; push to TEAM/{repository}")
    teams = ", ".join(person.teams) or "none"
    raise denied(f"{person.name} may not push to {repository}: it belongs to team {team} (your teams: {teams})")


def pushes(method: str, path: str) -> bool:
    """Return whether a request is part of a push. `docker push` first looks which layers are here already.

    A deletion is none: it must also work when the disk is full.
    """
    return method not in (*READING, "DELETE") or (method == "HEAD" and "/blobs/" in path)
