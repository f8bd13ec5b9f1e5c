"""Check the settings of calls between applications."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding, unknown
from bootstrap.topology.links import CLOSING_PROVIDERS, COMPONENT


def settings(draft: Draft) -> Iterator[FileFinding]:
    """Report what would leave a closed environment open, and exceptions that are no nodes."""
    given = draft.settings.get(COMPONENT)
    if not isinstance(given, Mapping):
        return
    for role, ours in CLOSING_PROVIDERS.items() if given.get("closed") is True else ():
        if role in draft.roles and (chosen := draft.provider(draft.roles[role])) != ours:
            message = f"the provider {chosen} cannot enforce `uses`"
            fix = f"remove it, or write providers: {{{role}: {ours}}}"
            yield draft.finding(("settings", COMPONENT, "closed"), given["closed"], message, fix)
    keys, excepted = ("settings", COMPONENT, "except"), given.get("except")
    if not isinstance(excepted, list):
        return
    if excepted and given.get("closed", draft.production) is True:
        message = "containers on these agents would reach every application"
        yield draft.finding(keys, excepted, message, "remove it, or write closed: false next to it")
    names = [name for entry in draft.entries for name in entry.names]
    for name in excepted if draft.complete else ():
        if name not in names:
            yield unknown(draft.file, keys, str(name), names, kind="node")
