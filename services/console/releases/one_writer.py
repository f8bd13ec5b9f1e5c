"""Refuse a change that would run several instances on one `data` folder. Pure."""

from __future__ import annotations

from services.console.errors import ConsoleError, Exit
from services.console.records.facts import Facts
from services.console.releases.draft import Draft
from utopia.names import data_folder


def check(facts: Facts, drafted: Draft) -> None:
    """Raise ConsoleError. This checks the result: folder and number may each come from the file or from what runs."""
    definition = drafted.definition or (facts.live.definition if facts.live else {})
    volumes = (definition.get("container") or {}).get("volumes") or ()
    if drafted.instances <= 1 or all(volume.get("hostPath") != data_folder(facts.app) for volume in volumes):
        return
    scaled = facts.live is not None and facts.live.wanted > 1
    raise ConsoleError(
        f"{facts.app} cannot run {drafted.instances} instances with `data`; nothing was changed",
        status=Exit.INVALID,
        http=422,
        cause="they would all write to one folder, and overwrite each other's changes",
        next_steps=("utopia scale 1",) if scaled else ("give the one instance more `cpu` or `memory` in utopia.yaml",),
    )
