"""Check the names of the company's certificates. Preflight checks their content, which is in the state folder."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from bootstrap.topology.draft import Draft
from bootstrap.topology.edge_certificates import COMPONENT, SECRET
from bootstrap.topology.finding import FileFinding

_NAME = re.compile(r"[a-z0-9][a-z0-9-]{0,62}")


def certificates(draft: Draft) -> Iterator[FileFinding]:
    """Report names that no secret can have. The rule `settings` reports a value that is not a list."""
    given = draft.settings.get(COMPONENT)
    names = given.get("certificates") if isinstance(given, Mapping) else None
    if not isinstance(names, list):
        return
    for index, name in enumerate(names):
        keys = ("settings", COMPONENT, "certificates", index)
        if not isinstance(name, str) or not _NAME.fullmatch(name):  # no value is shown: it may be a key
            fix = f"write company, and put certificate, chain and key into the secret {SECRET}company"
            yield draft.finding(keys, None, "must be a name of small letters, digits and hyphens", fix)
        elif name in names[:index]:
            yield draft.finding(keys, name, "is in the list already", "remove it")
