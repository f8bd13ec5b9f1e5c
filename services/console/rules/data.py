"""Check that `data` is never shared, and never left behind or used again silently. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from services.console.rules.finding import Finding, Proposal


def one_writer(proposal: Proposal) -> Iterator[Finding]:
    """Refuse several instances on one folder."""
    app, before = proposal.spec.application, proposal.before
    if app.data and app.instances > 1:
        scaled = before is not None and before.application.instances > 1
        yield Finding(
            "instances",
            f"{app.id} cannot run {app.instances} instances with `data`",
            "they would all write to one folder, and overwrite each other's changes",
            ("utopia scale 1" if scaled else "give the one instance more `cpu` or `memory` in utopia.yaml",),
        )


def has_host(proposal: Proposal) -> Iterator[Finding]:
    """Refuse `data` without a host: each start could be on another one."""
    if proposal.needs_host and proposal.spec.application.data and not proposal.spec.host:
        yield Finding(
            "data",
            "no host for `data` can be chosen",
            "Mesos does not answer, or no host has capacity",
            ("try again in a minute, or name a host in utopia.yaml: `place: {only: {host: NAME}}`",),
        )


def avoids_drains(proposal: Proposal) -> Iterator[Finding]:
    """Refuse to bind `data` to a drained host: it would block the drain."""
    host = proposal.spec.host
    if host in proposal.drained and host != proposal.data_host:
        steps = ("name another host in utopia.yaml: `place: {only: {host: NAME}}`", "or ask an operator")
        yield Finding("data", f"`data` cannot go to {host}", "an operator has drained this host", steps)


def follows_move(proposal: Proposal) -> Iterator[Finding]:
    """Warn that `place` is out of date after `utopia data move`."""
    named, host = proposal.spec.application.place.only.get("host"), proposal.spec.host
    if proposal.do in ("deploy", "move", "restore") and named and host and named != host:
        text = f"`place` names {named}, but the application follows its data to {host}; update utopia.yaml"
        yield Finding("place", text, refuses=False)


def stays_attached(proposal: Proposal) -> Iterator[Finding]:
    """Warn if the application gets other data than it has now."""
    folder, host, kept_on = proposal.spec.application.data, proposal.spec.host, proposal.data_host
    before = proposal.before.application.data if proposal.before else ""
    if before and not folder:
        text = f"the data of {before} stays on {kept_on or 'its host'}, and the application no longer sees it"
    elif host and kept_on and host != kept_on:
        text = f"the data stays behind on {kept_on}: on {host}, {folder} is new or has older data"
    elif folder and not before and kept_on:
        text = f"{folder} gets the data that an earlier release left on {kept_on}"
    elif before and folder != before:
        text = f"the data of {before} will be in {folder}"
    else:
        return
    yield Finding("data", f"{text}; see `utopia data list`", refuses=False)
