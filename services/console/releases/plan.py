"""Plan what a request would change. Planning changes nothing."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from services.console.config import notes, secret_checks
from services.console.config import state as config_state
from services.console.config.revisions import Revision
from services.console.errors import ConsoleError, Exit
from services.console.explain.capacity import Left, capacity
from services.console.platform import drains, image_programs, recovery, registries, secrets
from services.console.platform.context import Console
from services.console.platform.registries import Lookup
from services.console.records import command_lines, database_users, specs, watches, workers
from services.console.records.changes import Change
from services.console.records.documents import FAILED, LIVE, ROLLED_BACK, Json
from services.console.records.facts import Facts, gather
from services.console.records.spec import Spec
from services.console.releases import (
    canary_plan,
    database_images,
    database_limits,
    databases,
    digests,
    draft,
    earlier,
    from_autoscale,
    from_config,
    from_file,
    from_processes,
    from_release,
    from_secrets,
    futile,
    owners,
    previews,
    release_command,
    standby,
    switches,
    testers,
    tree_changes,
    verdicts,
)
from services.console.releases.draft import Draft
from services.console.releases.request import Request
from services.console.rules import (
    checks,
    data,
    data_host,
    forgotten_data,
    house,
    neighbours,
    new_data,
    ownership,
    plain_secrets,
    surroundings,
    trial,
)
from services.console.rules.finding import Finding, Proposal, refuse
from services.console.rules.image import is_of_team
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import trees
from utopia_lib.model.image_name import ImageName


@dataclass(frozen=True, slots=True, kw_only=True)
class Plan:
    """A draft and whether it fits. `stops`: it stops the deployment in progress, and changes nothing else.

    `warnings`: findings that do not prevent it. `watch`: a `deploy` asks for the live release, which has no verdict.
    `revision`: the change of `config` to store with the release. `mark`: makes the plan stale when config changes.
    """

    facts: Facts
    draft: Draft
    capacity: Json
    stops: bool = False
    warnings: Sequence[Finding] = ()
    watch: watches.Watch | None = None
    config: config_state.State = field(default_factory=config_state.State)
    revision: Revision | None = None
    mark: str = ""
    ruling: house.Ruling | None = None
    move: Json | None = None  # of `data`: `from` and `to`, and its `bytes` if they are known
    commands: Sequence[command_lines.Line] = ()
    databases: Sequence[Json] = ()  # the deployments that must come first
    canary: Json | None = None  # of the job, if the release begins as one
    beside: bool = False  # it scales next to a canary, which keeps the lock
    switch: switches.Switch = field(default_factory=switches.Switch)
    outdated_image: bool = False  # of a database


async def make(console: Console, app: str, request: Request, *, automatic: bool = False) -> Plan:
    """Return the plan for TEAM/NAME. Raise ConsoleError and AwayError.

    `automatic`: the platform's own rollback, to which no house rule applies.
    """
    request.check()
    facts = await gather(console, app)
    from_processes.refuse_worker(facts)
    if facts.running and request.kind.returns and request.release is None:
        title = f"release {facts.running.job.release} is stopped and rolled back"
        mark = f"+stop-{facts.running.job.id}"  # after its end, the same request would roll back the live release
        return Plan(facts=facts, draft=Draft(title=title), capacity=UNKNOWN, stops=True, mark=mark)
    config = await config_state.read(console.store, facts)
    mark = config.mark(request.do)
    if request.base not in (None, facts.base + mark, facts.lasting_base + mark):
        raise stale(app)
    if request.kind.removes:
        return await _removal(console, request, facts, config)
    # Before the slow steps, during which the watch may end with a rollback.
    watch = await watches.read(console.store, app, facts.release) if request.kind.reads_file and facts.release else None
    if request.kind.sets_config:
        images, first, holders = dict[str, Lookup](), databases.Planned(), list[new_data.Holder]()
        drafted, revision = from_config.change(request, facts, config, console.settings.environment)
    else:
        (drafted, images, first, holders), revision = await _draft(console, request, facts, config), None
    request = replace(request, left=first.left or request.left)
    drafted = from_secrets.completed(drafted, request, facts, await _secrets(console, drafted))
    drafted = from_config.completed(drafted, request, facts, config, revision)
    spec = drafted.spec or draft.live_spec(facts)
    of_pair, around, room, obstacle = await asyncio.gather(
        _of_pair(console, request, facts, drafted),
        surroundings.gather(console, facts.spec, [spec], images),
        _room(console, request, facts, drafted),
        futile.obstacle(console, request, facts, drafted),
    )
    lines = database_limits.explained(drafted.changes, from_file=request.kind.reads_file)
    drafted = replace(drafted, changes=[*lines, *first.lines])
    around = replace(around, absent=set(around.absent) - {*request.expected_apps, *first.apps, *_twin(spec)})
    proposal = Proposal(
        spec=spec,
        before=facts.spec,
        do=request.do,
        data_host=facts.data_host,
        around=around,
        holders=await owners.holders(console, facts, spec) if request.kind.reads_file else {},
        overwrite=request.overwrite,
    )
    if request.kind.reads_file and not any(is_of_team(proposal)) and not any(each.unknown for each in images.values()):
        proposal = await _with_image(console, proposal)
    drained = await drains.read(console) if spec.host and spec.host != facts.data_host else {}
    findings = checks.run(replace(proposal, needs_host=bool(drafted.definition and room["fits"]), drained=drained))
    findings += (
        (switch := switches.of(facts, spec)).findings + first.findings + await _taken_names(console, facts, spec)
    )
    findings += await data_host.findings(console, facts, spec) + await secret_checks.findings(
        console, spec, request.do, (*request.expected_secrets, *databases.generated(spec))
    )
    findings += [*new_data.findings(facts, spec, holders, fits=room["fits"]), *of_pair]
    if drafted.changed and drafted.definition and not automatic and not any(each.refuses for each in findings):
        findings += await trial.findings(console, spec, drafted.definition, facts.spec)
    ruling, copy_of = None, drafted.release.get("copy_of")
    if not automatic:
        ruling = await house.rule_on(
            console,
            facts,
            request.do,
            spec,
            changed=drafted.changed,
            copy_of=copy_of,
            in_file=_in_file(request, drafted),
            earlier=earlier.uses(request.left, spec.application.team),
        )
        findings += [
            *await plain_secrets.findings(console, ruling),
            *ruling.warnings(),
            *([obstacle] if obstacle and room["fits"] else []),
        ]
    house.refuse(findings, ruling)
    room = futile.advised(spec.application, room, None if automatic else obstacle)
    if drafted.changed:
        drafted = replace(drafted, changes=[*drafted.changes, *release_command.planned(request.do, spec)])
    plan = Plan(facts=facts, draft=drafted, capacity=room, warnings=findings, watch=None if drafted.changed else watch)
    plan = await _with_canary(console, replace(plan, switch=switch), request, spec)
    if request.left is not None and plan.capacity["fits"]:
        left = earlier.with_use(plan.capacity.get("left", request.left), spec.application)
        plan = replace(plan, capacity={**plan.capacity, "left": left})
    commands = command_lines.of(spec, proposal.program) if request.kind.reads_file else []
    return replace(
        plan,
        config=config,
        revision=revision,
        mark=mark,
        ruling=ruling,
        commands=commands,
        databases=first.due,
        outdated_image=await databases.needs_build(console, spec),
    )


async def _of_pair(console: Console, request: Request, facts: Facts, drafted: Draft) -> list[Finding]:
    spec = drafted.spec or draft.live_spec(facts)
    await standby.refuse_twin(console, facts, spec, request.kind)
    return await standby.findings(console, facts, spec, request.kind, request.left) if drafted.changed else []


def _twin(spec: Spec | None) -> list[str]:
    """Return the other member of a pair. It comes and goes by itself."""
    return [pair.partner(spec.application.id)] if spec and standby.is_member(spec) else []


async def _with_image(console: Console, proposal: Proposal) -> Proposal:
    """Return it with what the image starts, and where it has its code. One answer of the registry has both."""
    application = proposal.spec.application
    program = await image_programs.read(console.settings, application.image)
    layout = await image_programs.layout(console.settings, application.image) if program and application.data else None
    return replace(proposal, program=program, layout=layout)


async def _removal(console: Console, request: Request, facts: Facts, config: config_state.State) -> Plan:
    app = facts.app
    removal = draft.remove(facts)
    if databases.generated(facts.spec):
        await database_users.refuse_removal(console.store, app)
        await standby.refuse_twin(console, facts, None, request.kind)
        refuse(await standby.findings(console, facts, None, request.kind))
    refuse(list(ownership.of_removal(await owners.holder(console, facts), request.file, console.settings.environment)))
    kept = [*notes.staying(config), *await secret_checks.staying(console, app), *databases.staying(facts.spec)]
    removal = replace(removal, changes=[*removal.changes, *kept])
    leaving = (*request.expected_apps, *_twin(facts.spec))
    callers = [each for each in await surroundings.callers(console, app) if each not in leaving]
    warnings = list(neighbours.still_used(app, callers))
    return Plan(facts=facts, draft=removal, capacity=UNKNOWN, warnings=warnings)


async def _with_canary(console: Console, plan: Plan, request: Request, spec: Spec) -> Plan:
    """Return the plan with its own canary, or next to the one that runs. Raise ConsoleError."""
    facts, drafted = plan.facts, plan.draft
    if facts.running:
        return replace(plan, beside=request.kind.scales and facts.running.admits_scaling)
    if not drafted.changed:
        return plan
    canary = canary_plan.wanted(console.settings, request.do, spec, facts)
    if canary and facts.spec:
        hosts = await testers.hosts(console, spec)
        refuse(await canary_plan.findings(console, spec, facts.spec, hosts))
        canary = canary_plan.wanted(console.settings, request.do, spec, facts, hosts)
        if plan.capacity["fits"]:
            plan = replace(plan, capacity=await canary_plan.room(console, spec, facts, request.left) or plan.capacity)
    lines = [*drafted.changes, *canary_plan.lines(request.do, spec, canary)]
    return replace(plan, canary=canary, draft=replace(drafted, changes=lines))


UNKNOWN: Json = {"fits": True, "text": "", "lines": []}


def stale(app: str) -> ConsoleError:
    """Return the error for a request whose plan is out of date."""
    return ConsoleError(
        f"{app} was changed since this plan was made",
        outcome="nothing was changed now",
        status=Exit.INVALID,
        http=409,
        next_steps=("make the plan again",),
        more={"stale": True},
    )


async def _draft(
    console: Console, request: Request, facts: Facts, config: config_state.State
) -> tuple[Draft, dict[str, Lookup], databases.Planned, list[new_data.Holder]]:
    """Return the draft, what the registry knows about its image, its databases, and who has files for new `data`."""
    settings, first = console.settings, databases.Planned()
    if request.worker:
        return from_autoscale.scale(request, facts, from_processes.one(request, facts)), {}, first, []
    if request.kind.scales:
        return from_autoscale.scale(request, facts, draft.scale(request, facts)), {}, first, []
    if request.kind.restarts:
        return draft.restart(facts), {}, first, []
    lines: list[Change] = []
    release = None
    if request.kind.reads_file:
        spec, lines = await previews.wanted(console, request, facts)
        spec = from_config.for_file(request, spec, config)
        first = await databases.plan(console, spec.application, facts.spec, request.left)
        drafting = partial(from_file.drafted, request, facts)
    else:
        release = from_release.target(request, facts)
        spec = from_release.wanted(request, facts, release, await specs.of_release(console, facts.app, release))
        if spec.uses and spec.verbatim is None:
            spec = replace(spec, edges=settings.edges)
        drafting = partial(from_release.drafted, request, facts, release)
    holders = await new_data.holders(console, facts, spec) if request.kind.reads_file else []
    live_trees = trees.images(facts.spec.application).values() if facts.spec else ()
    (image, lookup), of_trees, host = await asyncio.gather(
        digests.pinned(settings, spec, facts.spec, returns=request.kind.returns),
        registries.look_up(settings, set(trees.images(spec.application).values()) - set(live_trees)),
        _first_host(console, facts, spec, first.left or request.left, holders),
    )
    outdated = bool(databases.generated(spec)) and await database_images.is_outdated(settings, image)
    spec = standby.with_store(spec.with_image(image), settings)
    drafted = drafting(switches.marked(spec, facts, release, outdated=outdated), host)
    hidden = [switches.MARK, *([pair.STORE] if _twin(spec) or _twin(facts.spec) else [])]
    shown = [each for each in drafted.changes if each.key not in (f"config.{name}" for name in hidden)]
    shown = await tree_changes.added(settings, shown, facts.spec, spec)
    lines += new_data.notes(facts, drafted.spec) if request.kind.reads_file and drafted.spec else ()
    return replace(drafted, changes=[*shown, *lines]), {image: lookup, **of_trees}, first, holders


async def _secrets(console: Console, drafted: Draft) -> list[secrets.Secret]:
    """Return the stored secrets, if they matter. It must always be possible to stop an application."""
    spec = drafted.spec
    stops = drafted.definition is None and any(each.differs and each.new < each.old for each in drafted.changes)
    if spec is None or stops or not (spec.application.secrets and secrets.are_supported(console)):
        return []
    return await secrets.listed(console, spec.application.id)


def _in_file(request: Request, drafted: Draft) -> dict[str, int]:
    """Return the numbers of instances in the file that is deployed, by process."""
    record = drafted.release
    return {"": record["file_instances"], **record["file_processes"]} if request.kind.reads_file else {}


async def _taken_names(console: Console, facts: Facts, spec: Spec) -> list[Finding]:
    """Refuse a new worker that would replace an application of another tool."""
    found = await workers.read(console, facts.app, spec.application.processes.keys() - facts.workers.keys())
    steps = ("give the process another name",)
    return [
        Finding(f"processes.{name}", f"Marathon has another application {app.id}", next_steps=steps)
        for name, app in found.items()
        if not workers.process_of(app)
    ]


async def _first_host(
    console: Console, facts: Facts, spec: Spec, left: Left | None, holders: Sequence[new_data.Holder]
) -> str:
    """Return the best host for `data` that has none yet, also if the application is stopped."""
    placed = facts.placed(spec.scaled(1))
    if placed.host or not spec.application.data:
        return ""
    if facts.live is None and (host := await recovery.host_of_newer(console, facts.app)):
        return host  # a restore has forgotten the application, but it still runs on its data
    if host := await forgotten_data.host(console, facts, spec):
        return host
    if holders:
        return holders[0].instance.host
    for each in new_data.running(facts)[:1]:  # it may have files that its host has not reported
        if (await capacity(console, replace(placed, host=each.host).definition(), facts.live, left=left))["fits"]:
            return each.host
    hosts = (await capacity(console, placed.definition(), facts.live, left=left))["hosts"]
    present = [instance.host for instance in facts.live.instances] if facts.live else []
    return str(next(iter(hosts or present), ""))


async def _room(console: Console, request: Request, facts: Facts, drafted: Draft) -> Json:
    live = facts.workers[request.worker] if request.worker and not drafted.definition else facts.live
    if drafted.changed and drafted.definition and drafted.spec:
        beside = {name: (each.definition(), facts.workers.get(name)) for name, each in drafted.spec.workers().items()}
        return await capacity(console, drafted.definition, live, beside, request.left)
    if drafted.changed and live and drafted.instances > live.wanted:
        return await capacity(console, {**live.definition, "instances": drafted.instances}, live, left=request.left)
    return UNKNOWN


def document(console: Console, plan: Plan, release: int | None = None) -> Json:
    """Return the plan for the API. `release`: the real number, once it has one."""
    settings, facts, drafted = console.settings, plan.facts, plan.draft
    if not drafted.changed and facts.release:
        title, release = f"release {facts.release}", facts.release
    elif drafted.definition is not None:
        title = draft.title(facts, release) + (drafted.remark and f", {drafted.remark}")
        release = draft.next_release(facts) if release is None else release
    else:
        title = drafted.title
        release = facts.running.job.release if plan.stops and facts.running else facts.release or release
    replaces = drafted.changed and not plan.stops  # also in a move or a restore
    warnings = [*plan.warnings, *(data.loses_name(facts, drafted.spec) if replaces else ())]
    # Warnings are also lines of the plan, so that every version of `utopia` shows them.
    lines = [*drafted.changes, *(Change("warning", finding.what) for finding in warnings)]
    return {
        "app": facts.app,
        "environment": settings.environment,
        "production": settings.production,
        "release": release,
        "title": title,
        "changes": [change.document() for change in lines],
        "warnings": [finding.document() for finding in warnings],
        "image": drafted.spec.application.image if drafted.spec else "",
        "changed": drafted.changed or bool(plan.databases),
        "rules": plan.ruling.document() if plan.ruling else None,
        "capacity": plan.capacity,
        "base": facts.lasting_base + plan.mark,
        "running": facts.running.document() if facts.running and not plan.beside else None,
        "stops": plan.stops,
        "watch": verdicts.pending(plan.watch) if plan.watch else None,
        "failed_as": _failed_as(plan),
        **({"stores": True} if drafted.stores and not drafted.changed else {}),
        **({"exists": True} if facts.spec else {}),
        **({"commands": [line.document() for line in plan.commands]} if plan.commands else {}),
        **({"databases": plan.databases} if plan.databases else {}),
        **({"outdated_image": True} if plan.outdated_image else {}),
        **({"canary": plan.canary} if plan.canary else {}),
        **({"move": plan.move} if plan.move else {}),
    }


def _failed_as(plan: Plan) -> int | None:
    """Return the last release that failed with exactly this image, unless the image has worked in another one."""
    image = plan.draft.spec.application.image if plan.draft.spec else ""
    digest = ImageName.of(image).digest
    same = [each for each in plan.facts.releases if digest and ImageName.of(each.image).digest == digest]
    if any(each.result == LIVE for each in same):
        return None
    return next((each.release for each in same if each.result in (FAILED, ROLLED_BACK)), None)
