"""Check the groups of the scheduler's policy. The scheduler's reader checks the rest: see `service_settings`."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding
from bootstrap.topology.rules.logins import GROUP

COMPONENT = "utopia-scheduler"


def policy(draft: Draft) -> Iterator[FileFinding]:
    """Report groups that the scheduler accepts, but that no application can be in."""
    for group in map(str, _policy(draft.settings.get(COMPONENT))):
        if group.startswith("/") and not GROUP.fullmatch(group):
            keys = ("settings", COMPONENT, "config", "policy", group)
            yield draft.finding(keys, None, "must be a group of applications", "write something like /shop")


def _policy(settings: Any) -> Mapping[Any, Any]:
    """Return `config.policy`, or {} if it is missing or not a mapping, which the rule `settings` reports."""
    for key in ("config", "policy"):
        settings = settings.get(key) if isinstance(settings, Mapping) else None
    return settings if isinstance(settings, Mapping) else {}
