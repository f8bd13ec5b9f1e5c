"""Check the setting `login` of the console, with the console's own reader."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping

from bootstrap.base import paths
from bootstrap.topology.console import CLIENT_SECRET, COMPONENT
from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding
from services.console import settings as service

_KEYS = ("settings", COMPONENT, "login")
_SECRET = ("client_secret", "client_secret_file")


def settings(draft: Draft) -> Iterator[FileFinding]:
    """Report what the console would reject. No value is shown: that of an unknown key may be a secret."""
    given = draft.settings.get(COMPONENT)
    if not isinstance(given, Mapping) or given.get("login") is None:
        return
    login = json.loads(json.dumps(given["login"], default=str))  # as it reaches a node
    fix = f"correct it; {paths.doc('operate/people.md#company-login')} has an example"
    if not isinstance(login, dict):
        yield draft.finding(_KEYS, None, "must be a mapping", fix)
        return
    for key in _SECRET:
        if login.pop(key, None) is not None:
            advice = f"remove it, and put the secret into secrets/{CLIENT_SECRET} of the state folder"
            yield draft.finding((*_KEYS, key), None, "is not set in this file", advice)
    if login.get("issuer") == "https://accounts.google.com" and not login.keys() & {"members", "groups_claim"}:
        message = "Google sends no groups, so everyone will be refused"
        yield draft.finding(_KEYS, None, message, "list each group's addresses under `members`", severity="warning")
    for problem in service.login_problems({**login, "client_secret_file": ""}):
        place, _, message = problem.partition(": ")
        yield draft.finding((*_KEYS, *place.split(".", 2)[1:]), None, message, fix)
