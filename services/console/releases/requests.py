"""Start and stop deployments for people. The leading console conducts them."""

from __future__ import annotations

import time
import uuid
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from services.console.config import revisions
from services.console.errors import AwayError, ConsoleError, Exit, unchanged
from services.console.older import stored_values
from services.console.platform.context import Console
from services.console.records import autoscaled, database_users, history, newer_secrets, receipts, running
from services.console.records.addresses import address
from services.console.records.changes import REVISION, Change
from services.console.records.documents import LIVE, Job, Journal, Json
from services.console.records.facts import Facts
from services.console.records.running import Running
from services.console.records.watches import PLATFORM
from services.console.releases import acceptance, canary_plan, databases, draft, previews, standby, switches
from services.console.releases import plan as planning
from services.console.releases.first_journal import first_journal
from services.console.releases.plan import Plan
from services.console.releases.request import Request
from services.console.rules import checks, house, way_back
from services.console.rules.finding import Proposal
from utopia_lib.model.definition.databases import PASSWORD
from utopia_lib.model.definition.marathon import rule_routes
from utopia_lib.model.target.releases import of_canary


class Started(NamedTuple):
    """The plan, and whether a deployment was started for it."""

    document: Json
    started: bool


async def start(
    console: Console,
    app: str,
    request: Request,
    by: str,
    *,
    may_stop: bool = True,
    job_id: str = "",
    may_restore: bool = True,
) -> Started:
    """Plan the request and start its deployment, if it changes anything. Raise ConsoleError and AwayError.

    `may_stop`: a rollback stops a deployment in progress. `job_id`: see `launch`.
    `may_restore`: it may set aside writes of a database.
    """
    work = partial(
        _start,
        console,
        app,
        request,
        by,
        job_id,
        may_stop=may_stop,
        may_restore=may_restore and by != PLATFORM,
    )
    return await _once(console, app, job_id, work)


async def _start(
    console: Console, app: str, request: Request, by: str, job_id: str, *, may_stop: bool, may_restore: bool
) -> Started:
    request = replace(request, expected_secrets=(), left=None)
    plan = await planning.make(console, app, request, automatic=by == PLATFORM)
    is_preview = plan.draft.spec and plan.draft.spec.application.preview  # a token may even delete its data
    if plan.switch.aside and not (may_restore or is_preview):
        raise switches.refusal(app, f"it sets aside {plan.switch.aside}")
    async with previews.joined(console, plan.draft.spec):
        if request.kind.reads_file and plan.draft.spec and databases.generated(plan.draft.spec):
            _check(console, plan)  # a refused database gets no password
            if await databases.give_passwords(console, plan.draft.spec, by):
                plan = await planning.make(console, app, request)  # it names the new revision
        if plan.stops and may_stop and plan.facts.running:
            if request.base is not None and not request.base.endswith(plan.mark):
                raise in_progress(console, app, plan.facts.running)  # it began after the client's plan
            stopped = await stop(console, app, by, plan.facts.running.job.release)
            return Started({**planning.document(console, plan), "id": stopped.job.id}, True)
        return await _launch(console, plan, request, by, None, job_id=job_id)


async def launch(
    console: Console, plan: Plan, request: Request, by: str, first: Journal | None = None, *, job_id: str = ""
) -> Started:
    """Start the deployment of a plan, if it changes anything. Raise ConsoleError and AwayError.

    `first`: the journal of a deployment that has steps of its own before the usual ones.
    `job_id`: calls with the same id start at most one deployment, while it is among the application's last 50.
    The later ones return `started`, with only `app`, `release` and `id` in the document.
    """
    return await _once(
        console, plan.facts.app, job_id, partial(_launch, console, plan, request, by, first, job_id=job_id)
    )


async def _once(console: Console, app: str, job_id: str, work: Callable[[], Awaitable[Started]]) -> Started:
    """Start a job unless it has a receipt. Another console may start it meanwhile, which outdates the plan."""

    async def earlier() -> Started | None:
        found = await console.store.get(receipts.path(app, job_id), newest=True) if job_id else None
        return Started({"app": app, "release": found.document["release"], "id": job_id}, True) if found else None

    try:
        result = await earlier() or await work()
    except ConsoleError as error:
        if not isinstance(error, AwayError) and (other := await earlier()):
            return other
        raise
    return result if result.started else await earlier() or result


async def _launch(
    console: Console, plan: Plan, request: Request, by: str, first: Journal | None, *, job_id: str
) -> Started:
    app = plan.facts.app
    _check(console, plan)
    revision = replace(plan.revision, by=by, later=not plan.draft.changed) if plan.revision else None
    if not plan.draft.changed:
        if revision:  # the live release has these values already, but it may cancel a change that waits
            await revisions.add(console.store, app, revision, plan.config.through)
        if plan.draft.stores and plan.facts.release:
            await history.change(console.store, app, plan.facts.release, spec=plan.draft.stores)
        return Started(planning.document(console, plan), False)
    job = replace(_job(console, plan, request, by, job_id), undoable=await _undoable(console, plan, request))
    job = await _with_notes(console, _with_workers(job, plan, request), plan)
    first = canary_plan.JOURNAL if plan.canary else first or first_journal(job, plan.draft.spec)
    if plan.move:  # the settings stay, so there is nothing to watch or to roll back to
        job = replace(job, source=plan.move["from"], target=plan.move["to"], watch=0, undoable=False)
    if not request.kind.removes:
        job = replace(job, secrets=await newer_secrets.names(console, plan.facts))
    await _preserve(console, plan.facts)
    async with house.reserved(console, plan.ruling, job):
        accepted = await acceptance.accept(console.store, plan, job, first, revision)
        if accepted is None:
            raise in_progress(console, app, await running.read(console.store, app))
    return Started({**planning.document(console, plan, accepted.release), "id": job.id}, True)


async def stop(console: Console, app: str, by: str, release: int | None = None) -> Running:
    """Stop the deployment in progress and roll it back. Raise ConsoleError if there is none, or not of `release`."""
    while found := await running.read(console.store, app):
        if release not in (None, found.job.release):
            raise unchanged(f"release {found.job.release} is being deployed, not {release}", 409, "utopia status")
        if found.job.stopped_by or await running.stop(console.store, found, by):
            return found
    raise ConsoleError(
        f"no deployment of {app} is in progress", status=Exit.INVALID, http=404, next_steps=("utopia status",)
    )


def in_progress(console: Console, app: str, found: Running | None) -> ConsoleError:
    """Return the error for a second deployment."""
    lines = []
    if found:
        job = found.job
        what = f"release {job.release}" if job.makes_release else job.do
        why = f", {job.why}" if job.why else ""
        lines.append(f"{job.by} is deploying {app} on {console.settings.environment}: {what}{why}")
    return unchanged(
        "another deployment is in progress",
        409,
        *(of_canary(found.job.release) if found and found.is_steady else ()),
        "try again later, or wait with `--wait 10m`",
        status=Exit.IN_PROGRESS,
        lines=lines,
        more={"running": found.document() if found else None},
    )


def _check(console: Console, plan: Plan) -> None:
    """Raise ConsoleError if the deployment cannot start."""
    facts = plan.facts
    if facts.running and not plan.beside:
        raise in_progress(console, facts.app, facts.running)
    if facts.obstacles and not facts.left:
        raise unchanged(
            "a deployment that was started outside `utopia` is in progress",
            409,
            "try again when it is finished",
            status=Exit.IN_PROGRESS,
            cause=f"Marathon's deployment {facts.obstacles[0]}",
        )
    if plan.databases:
        what, step = f"the database {plan.databases[0]['app']} must be deployed first", "utopia deploy   does both"
        raise unchanged(what, 409, step, status=Exit.INVALID, more={"databases": plan.databases})
    if not plan.capacity["fits"]:
        raise unchanged(
            f"{facts.app} does not fit on {console.settings.environment}",
            409,
            *plan.capacity.get("next", ()),
            status=Exit.NO_CAPACITY,
            lines=plan.capacity["lines"],
            cause=plan.capacity.get("cause", ""),
        )


def _job(console: Console, plan: Plan, request: Request, by: str, job_id: str) -> Job:
    facts, drafted = plan.facts, plan.draft
    routes_before = facts.record.routes if facts.record else []
    rule = rule_routes(drafted.spec.application, drafted.routes) if drafted.spec else drafted.routes
    rule_before = rule_routes(facts.spec.application, routes_before) if facts.spec else routes_before
    differ = (drafted.routes, rule) != (routes_before, rule_before)
    changes_routes = request.kind.removes or (drafted.definition is not None and differ)
    return Job(
        id=job_id or uuid.uuid4().hex,
        app=facts.app,
        do=request.do,
        release=draft.next_release(facts) if drafted.definition else facts.release or 0,
        by=by,
        why=request.why,
        at=time.time(),
        base=facts.base,
        definition=drafted.definition,
        instances=drafted.instances,
        instances_before=facts.live.wanted if facts.live else 0,
        previous=facts.release,
        last_good=next((each.release for each in facts.releases if each.result == LIVE), None),
        routes=rule if changes_routes else None,
        routes_before=rule_before,
        patience=drafted.patience,
        rolls_back=request.rollback,
        autoscaled=bool(autoscaled.rules(facts.spec)),
        pauses=drafted.pauses,
        changed=_suspects(drafted.changes),
        watch=drafted.spec.application.update.watch if drafted.spec and drafted.definition else 0,
        clears=facts.left,
        canary=plan.canary,
        revisions=drafted.release.get("secrets", {}),
        url=address(console.settings, facts.app, drafted.routes),
        leaves_pair=standby.leaves(facts.spec, drafted.spec, request.kind),
    )


async def _with_notes(console: Console, job: Job, plan: Plan) -> Job:
    """Return the job with what its end must say about a database, or about data that stays."""
    notes, undoable = list(plan.switch.notes), job.undoable and plan.switch.undoable
    if job.kind.removes and not databases.generated(plan.facts.spec):  # `database remove` deletes the data next
        notes += [f"Its data: {each.text}." for each in plan.draft.changes if each.name == "data"]
    if job.kind.restarts and databases.generated(plan.draft.spec) and PASSWORD in job.revisions:
        users = await database_users.with_password(console, job.app)
        notes += [f"Older instances of {user} cannot connect until: utopia restart -a {user}" for user in users]
        undoable = False  # a rollback keeps the password
    return replace(job, notes=notes, undoable=undoable)


def _with_workers(job: Job, plan: Plan, request: Request) -> Job:
    """Return the job with what it does to the workers."""
    live, spec = plan.facts.workers, plan.draft.spec
    wanted = spec.application.processes if spec else {}
    if job.makes_release or spec is None:
        workers = {name: live[name].version if name in live else "" for name in wanted}
        return replace(job, workers=workers, dropped=sorted(live.keys() - wanted.keys()))
    if name := request.worker:
        return replace(job, process=name, base=live[name].version, instances_before=live[name].wanted, url="")
    if request.kind.restarts and not request.process:
        return replace(job, workers={name: live[name].version for name in wanted if name in live})
    return replace(job, has_workers=bool(live))


def _suspects(changes: Iterable[Change]) -> list[str]:
    """Return the names of changes that can make an instance fail: the variable for config."""
    found = [each for each in changes if each.differs and each.key.partition(".")[0] not in ("owner", "update")]
    return list(dict.fromkeys(map(_suspect, found)))


def _suspect(change: Change) -> str:
    if change.key.startswith(REVISION):
        return f"the secret {change.key.removeprefix(REVISION)}"
    return change.key.removeprefix("config.") if change.key.startswith("config.") else change.name


async def _undoable(console: Console, plan: Plan, request: Request) -> bool:
    """Return whether the checks would accept the way back after this deployment."""
    facts, spec = plan.facts, plan.draft.spec
    before = facts.spec
    if spec is None or before is None or (plan.ruling and plan.ruling.one_way):
        return False
    if plan.draft.definition is None:
        return not any(each.refuses for each in checks.run(Proposal(spec=before, before=spec, do=request.do)))
    last_good = next((each for each in facts.releases if each.result == LIVE), None)
    target = facts.record if request.kind.returns else last_good
    return target is not None and not await way_back.obstacles_from(console, spec, [target], before)


async def _preserve(console: Console, facts: Facts) -> None:
    """Store what only Marathon knows: the settings of releases of 0.2.0, and where another tool has moved the data."""
    await stored_values.migrate(console, facts.app, facts.releases)
    if facts.record and facts.record.host != facts.data_host:
        await history.change(console.store, facts.app, facts.record.release, host=facts.data_host)
