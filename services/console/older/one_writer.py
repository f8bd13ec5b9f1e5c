"""Refuse a change that would run several instances on one `data` folder. Pure."""

from __future__ import annotations

from services.console.records import migration
from services.console.records.facts import Facts
from services.console.releases.draft import Draft
from services.console.rules import data
from services.console.rules.finding import Proposal, refuse


def check(facts: Facts, drafted: Draft) -> None:
    """Raise ConsoleError. This is one check alone, as 0.2.0 offered it; plans run all of `rules.checks`."""
    spec = drafted.spec or (migration.read(facts.app, drafted.definition) if drafted.definition else facts.spec)
    if spec:
        refuse(list(data.one_writer(Proposal(spec=spec.scaled(drafted.instances), before=facts.spec))))
