"""Plan and start the restore of an application's `data`. As for a move, no house rule applies."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from services.console.config import state as config_state
from services.console.data import (
    agents,
    backups,
    move_plan,
    move_state,
    move_target,
    restore_beside,
    restore_origin,
    room,
    saved_states,
)
from services.console.data.move_target import Offer
from services.console.data.restore_origin import Origin
from services.console.data.transfer import Hosts
from services.console.errors import Exit, unchanged
from services.console.platform import registries
from services.console.platform.context import Console
from services.console.records import data_paths
from services.console.records.changes import Change
from services.console.records.documents import Journal
from services.console.records.facts import Facts, gather
from services.console.records.spec import Spec
from services.console.records.steps import PREPARING
from services.console.releases import draft, from_config, from_processes, plan, requests, standby, switches
from services.console.releases.draft import Draft
from services.console.releases.plan import Plan
from services.console.releases.request import Request
from services.console.rules import data
from services.console.rules.finding import Finding, refuse
from utopia_lib.base.sizes import byte_size

# An older console takes an unknown step for the end of a rollback. It then reports this, and restores nothing.
_TOO_OLD = {"cause": "the leading console is too old to restore data", "advice": "try again after the upgrade"}


async def start(console: Console, app: str, request: Request, by: str, *, job_id: str = "") -> requests.Started:
    """Plan the restore and start it. `job_id`: see `requests.launch`. Raise ConsoleError and AwayError."""
    made, origin = await _make(console, app, request)
    first = None
    if origin:
        state = move_state.State(bytes=origin.bytes, backup=origin.name, sha256=origin.sha256, origin=origin.host)
        state = replace(state, copy_of=origin.app, lacks=origin.lacks)
        first = Journal(id="", step=PREPARING, failure=_TOO_OLD, move=state.changed())
        # Each version of `utopia releases` shows the reason.
        request = replace(request, why=request.why or f"restore of {origin.name}{request.of and ' of '}{request.of}")
    return await requests.launch(console, made, request, by, first, job_id=job_id)


async def make(console: Console, app: str, request: Request) -> Plan:
    """Return the plan for TEAM/NAME. Raise ConsoleError and AwayError."""
    return (await _make(console, app, request))[0]


async def _make(console: Console, app: str, request: Request) -> tuple[Plan, Origin | None]:
    request.check()
    if not saved_states.is_folder(request.backup):
        backups.service(console.settings)
    facts = await gather(console, app)
    from_processes.refuse_worker(facts)
    if request.of:
        return await restore_beside.make(console, facts, request)
    if facts.running:  # clients show it, and can wait for it
        return Plan(facts=facts, draft=Draft(title="restore"), capacity=plan.UNKNOWN), None
    if request.base is not None and request.base != facts.base:
        raise plan.stale(app)
    before = draft.live_spec(facts)
    await standby.refuse_twin(console, facts, before, request.kind)
    refuse(await standby.findings(console, facts, before, request.kind))
    await move_plan.check(console, facts, before, "add `data` to utopia.yaml, and deploy it before the restore")
    origin, offers, images = await asyncio.gather(
        saved_states.chosen(console, facts, before.application, request),
        _offers(console, facts, before, request),
        registries.look_up(console.settings, before.images),
    )
    target = _target(facts, offers, origin.bytes or 0, request.to)
    spec = data_paths.restored(switches.restored(replace(before, host=target), facts), origin.paths)
    spec = replace(spec, application=saved_states.patient(spec.application, origin))
    findings = move_plan.findings(before, spec, request.do, images)
    findings += data.fits_backup(spec, origin.paths, origin.name)
    refuse(findings)
    findings += [Finding("data", text, refuses=False) for text in origin.warnings]
    offer = next(each for each in offers if each.host == target)
    if offer.is_lost and target == facts.data_host:
        origin = replace(origin, lacks="only the files that are there since the loss")
    lines = _lines(facts, spec, origin, offer)
    drafted = move_plan.repeated(facts, spec, lines, f"data from {origin.name}")
    drafted = from_config.completed(drafted, request, facts, await config_state.read(console.store, facts))
    move = {"from": facts.data_host, "to": target, "bytes": origin.bytes, "backup": origin.name}
    return Plan(facts=facts, draft=drafted, capacity=plan.UNKNOWN, warnings=findings, move=move), origin


async def _offers(console: Console, facts: Facts, spec: Spec, request: Request) -> list[Offer]:
    """Return the hosts to choose from. Only a person gives up a host that is still part of the platform."""
    source, (known, _) = facts.data_host, agents.access(console.settings, "the data folders")
    wanted = request.to
    if wanted not in ("", source) or source not in known:
        return await move_target.offers(console, spec, "" if wanted else source, wanted, replaces=True)
    own, (others, _) = await asyncio.gather(
        move_target.offer(Hosts(console.settings, facts.app), source, replaces=True),
        move_target.candidates(console, spec, source, ""),
    )
    if own.obstacle:
        steps = [f"add --to {host}    restores onto this host instead" for host in others[:3]]
        raise unchanged(
            f"{source}, the host of {facts.app}, cannot take the restored data",
            503,
            f"ask an operator about {source}, and try again when it answers",
            *steps,
            cause=own.obstacle,
        )
    return [own]


def _target(facts: Facts, offers: list[Offer], size: int, wanted: str) -> str:
    if [each.host for each in offers] != [facts.data_host] or offers[0].obstacle:
        return move_target.choose(facts.app, offers, size, wanted)
    if lack := room.lack(facts.data_host, size, offers[0].free):
        raise unchanged(
            f"{facts.data_host} has no room for the restored data beside the present data",
            409,
            f"utopia data list -a {facts.app}    shows former folders",
            "or add --to ANOTHER_HOST",
            status=Exit.NO_CAPACITY,
            lines=[lack],
        )
    return facts.data_host


def _lines(facts: Facts, spec: Spec, origin: Origin, target: Offer) -> list[Change]:
    source, size = facts.data_host, "" if origin.bytes is None else f" ({byte_size(origin.bytes)})"
    lines = [Change("data", f"{origin.text}{size} -> {target.host}", "backup", "", origin.name)]
    if spec.application.instances:
        lines.append(Change("downtime", f"{facts.app} restarts after the copy is verified"))
    if standby.is_member(spec):
        lines.append(Change("note", "its standby stops first, and afterwards copies the restored data"))
    if spec.application.jobs:
        lines.append(Change("note", "a job that is due during the switch fails"))
    if target.host != source:
        lines.append(Change("note", f"{facts.app} leaves {source}; its folder stays there until you remove it"))
    if target.has_data:
        lines.append(Change("note", f"the present folder on {target.host} is set aside until you remove it"))
    if target.has_data or target.host != source:
        undo = f"`{restore_origin.way_back(facts.app, source)}`" if target.host != source else "the undo at the end"
        lines.append(Change("set aside", f"{origin.lacks}; {undo} brings them back"))
    return lines
