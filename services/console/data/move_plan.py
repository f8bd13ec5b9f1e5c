"""Plan and start the move of an application's `data` to another host. No house rule applies: its settings stay."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace

from services.console.config import state as config_state
from services.console.data import agents, move_state, move_target
from services.console.data.agents import AgentError
from services.console.data.transfer import Hosts
from services.console.errors import Exit, unchanged
from services.console.platform import registries
from services.console.platform.context import Console
from services.console.records import watches
from services.console.records.changes import Change
from services.console.records.documents import Json
from services.console.records.facts import Facts, gather
from services.console.records.spec import Spec
from services.console.releases import draft, from_config, from_processes, plan, requests, standby
from services.console.releases.draft import Draft
from services.console.releases.plan import Plan
from services.console.releases.request import Request
from services.console.rules import data, image
from services.console.rules.finding import Finding, Proposal, refuse
from services.console.rules.surroundings import Surroundings
from utopia_lib.base.sizes import byte_size
from utopia_lib.model.databases import pair, server


async def start(console: Console, app: str, request: Request, by: str, *, job_id: str = "") -> requests.Started:
    """Plan the move and start it. `job_id`: see `requests.launch`. Raise ConsoleError and AwayError."""
    return await requests.launch(
        console, await make(console, app, request), request, by, move_state.FIRST, job_id=job_id
    )


def audited(request: Request, plan: Json | None = None) -> Json:
    """Return what the audit records of a move or a restore. Other requests have none of it."""
    if not request.kind.moves_data:
        return {}
    move = (plan or {}).get("move") or {}
    host = f"{move['from']} -> {move['to']}" if move else request.to
    backup = move.get("backup", "") if move else request.backup or request.at
    return {"host": host, "backup": backup} | ({"of": request.of} if request.of else {})


async def make(console: Console, app: str, request: Request) -> Plan:
    """Return the plan for TEAM/NAME. Raise ConsoleError and AwayError."""
    request.check()
    facts = await gather(console, app)
    from_processes.refuse_worker(facts)
    if facts.running:  # clients show it, and can wait for it
        return Plan(facts=facts, draft=Draft(title="move"), capacity=plan.UNKNOWN)
    if request.base is not None and request.base != facts.base:
        raise plan.stale(app)
    before, source = draft.live_spec(facts), facts.data_host
    await check(console, facts, before, "only the folder that the live release uses can be moved")
    if request.to == source:
        return Plan(
            facts=facts,
            draft=Draft(title="", changes=[Change("data", f"is on {source}")], changed=False),
            capacity=plan.UNKNOWN,
        )
    agents.access(console.settings, "the data folders")
    refuse(await standby.findings(console, facts, before, request.kind))
    size, offers, images = await asyncio.gather(
        _size(console, app, source, before),
        move_target.offers(console, before, source, request.to),
        registries.look_up(console.settings, before.images),
    )
    if standby.is_member(before):
        taken = (await gather(console, pair.partner(app))).data_host
        offers = [replace(x, obstacle=f"{taken}: it has the other member") if x.host == taken else x for x in offers]
    target = move_target.choose(app, offers, size or 0, request.to)
    spec = replace(before, host=target)
    warnings = findings(before, spec, request.do, images)
    move = {"from": source, "to": target, "bytes": size}
    config = await config_state.read(console.store, facts)
    drafted = from_config.completed(_drafted(facts, spec, move), request, facts, config)
    return Plan(facts=facts, draft=drafted, capacity=plan.UNKNOWN, warnings=warnings, move=move)


def findings(before: Spec, spec: Spec, do: str, images: Mapping[str, registries.Lookup]) -> list[Finding]:
    """Return the warnings. Raise ConsoleError if the application could not start again."""
    proposal = Proposal(spec=spec, before=before, do=do, around=Surroundings(images=images))
    found = [each for rule in (data.one_writer, data.follows_move, image.exists) for each in rule(proposal)]
    refuse(found)
    return found


async def check(console: Console, facts: Facts, spec: Spec, cause: str) -> None:
    """Raise ConsoleError if the last release is being watched, or with `cause` if the application has no `data`."""
    if not (spec.application.data and facts.data_host):
        raise unchanged(f"{facts.app} has no `data` on a host", 409, f"utopia data list -a {facts.app}", cause=cause)
    if any(app == facts.app for app, _ in await watches.active(console.store)):  # it would blame the release
        raise unchanged(
            f"the last release of {facts.app} is still being watched",
            409,
            f"try again after its verdict: utopia releases -a {facts.app}",
            status=Exit.IN_PROGRESS,
        )


async def _size(console: Console, app: str, source: str, spec: Spec) -> int | None:
    """Return the bytes of the folder, or None if counting takes too long for a plan."""
    restore = f"or return to the last backup: utopia data restore -a {app} --to ANOTHER"
    if server.of(spec.application):
        restore = f"or return to the newest saved state: utopia database restore {app} --at latest --to ANOTHER"
    empty = f"or give up the data: `utopia remove -a {app}`, then `utopia data remove -a {app} --host {source}`"
    ways = (restore, empty) if console.settings.backup else (empty,)
    if standby.is_member(spec):
        ways = ("or wait: while the other member is the primary, a lost one is replaced by itself",)
    try:
        found = await Hosts(console.settings, app).ask("GET", source, "room", agents.patience())
    except AgentError as error:
        raise unchanged(
            f"cannot read the data of {app} on {source}",
            503,
            f"ask an operator about {source}, and try again when it answers",
            *ways,
            cause=str(error),
        ) from error
    if host := found.get("moved_to"):
        raise unchanged(f"the data of {app} has moved from {source} to {host}", 409, f"utopia why -a {app}")
    if not found["exists"]:
        raise unchanged(
            f"{source} has no data of {app}", 409, f"ask an operator whether {source} has lost a disk", *ways
        )
    if found.get("missing") or found.get("down"):  # the other host would take the remains for the data
        raise unchanged(f"the data folder of {app} on {source} was lost", 409, f"utopia why -a {app}")
    return None if found["bytes"] is None else int(found["bytes"])


def _drafted(facts: Facts, spec: Spec, move: Json) -> Draft:
    source, target = move["from"], move["to"]
    size = "its size is not counted yet" if move["bytes"] is None else byte_size(move["bytes"])
    lines = [Change("data", f"{source} -> {target} ({size})", "host", source, target)]
    if spec.application.instances:
        lines.append(Change("downtime", f"{facts.app} is stopped until the copy is verified and it starts again"))
    if spec.application.jobs:
        lines.append(Change("note", "a job that is due during the move fails"))
    lines.append(Change("note", f"the old copy stays on {source} until you remove it"))
    return repeated(facts, spec, lines, f"data moves to {target}")


def repeated(facts: Facts, spec: Spec, lines: Sequence[Change], remark: str) -> Draft:
    """Draft the live release once more, on the host of `spec`."""
    record, leaves = facts.record, spec.host != facts.data_host
    kept: Json = {"overruled": spec.application.place.only.get("host", "")} if leaves else {}
    if record:
        kept |= {"file_instances": record.file_instances, "scaled": record.scaled, "instances": record.instances}
        kept["copy_of"] = record.copy_of or record.release  # so `rollback` goes to the release before that one
    return draft.of_release(facts, spec, lines, remark, **kept)
