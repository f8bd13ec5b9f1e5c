"""Check that nodes can get New Relic's agent."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bootstrap.topology.component_settings import at
from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding

_ROLE, _PROVIDER = "monitoring", "newrelic"


def repository(draft: Draft) -> Iterator[FileFinding]:
    """Warn of a closed network without a source of the agent. Its nodes may have the agent already."""
    if not _is_used(draft):
        return
    base, agent = draft.settings.get("base"), draft.settings.get("newrelic-infra")
    is_closed = isinstance(base, Mapping) and base.get("apt_from_admin") is True and not base.get("apt_sources")
    if is_closed and not (isinstance(agent, Mapping) and agent.get("repository")):
        yield draft.finding(
            ("settings", "base", "apt_from_admin"),
            None,
            "the admin node does not mirror New Relic's agent, so a run fails on nodes that lack it",
            "set newrelic-infra.repository to a mirror that the nodes reach, "
            f"or write providers: {{{_ROLE}: prometheus}}",
            severity="warning",
        )


def fingerprint(draft: Draft) -> Iterator[FileFinding]:
    """Warn of a missing fingerprint. Only the phase `monitoring` needs it."""
    if _is_used(draft) and not at(draft.settings, "newrelic-infra.key_fingerprint"):
        yield draft.finding(
            ("settings", "newrelic-infra", "key_fingerprint"),
            None,
            "is missing, so nodes will reject the key of New Relic's repository",
            "write the 40 hexadecimal digits that the vendor publishes; `gpg --show-keys FILE` must show the same",
            severity="warning",
        )


def _is_used(draft: Draft) -> bool:
    return _ROLE in draft.roles and any(draft.with_role(_ROLE)) and draft.provider(draft.roles[_ROLE]) == _PROVIDER
