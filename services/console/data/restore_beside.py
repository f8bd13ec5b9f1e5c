"""Plan the restore of one database's saved data into a new database of the same team.

The new one is first deployed without an instance, so it never runs empty. The restore gives it its folder and its
instance. A label marks such a database. No other one is ever overwritten.
"""

from __future__ import annotations

from dataclasses import replace

from services.console.config import state as config_state
from services.console.data import move_target, saved_states
from services.console.data.restore_origin import Origin
from services.console.data.transfer import Hosts
from services.console.errors import ConsoleError, Exit, unchanged
from services.console.platform.context import Console
from services.console.records import databases
from services.console.records.changes import Change
from services.console.records.documents import LIVE
from services.console.records.facts import Facts, gather
from services.console.records.spec import Spec
from services.console.releases import draft, from_config, plan
from services.console.releases.draft import Draft
from services.console.releases.plan import Plan
from services.console.releases.request import Request
from services.console.rules import house
from services.console.rules.finding import Finding
from utopia_lib.base.sizes import byte_size
from utopia_lib.model import definition
from utopia_lib.model.databases import server, times
from utopia_lib.model.definition import Application

_OF, _STATE = "utopia-database-restored-from", "utopia-database-restored-state"  # labels


async def make(console: Console, facts: Facts, request: Request) -> tuple[Plan, Origin | None]:
    """Return the plan for the new database. Raise ConsoleError and AwayError."""
    source, asked = f"{facts.app.partition('/')[0]}/{request.of}", request.at or request.backup
    if facts.running:  # clients wait for it, or follow it if it is the same restore
        labels = (facts.running.job.definition or {}).get("labels", {})
        is_same = facts.running.job.kind.restores and labels.get(_OF) == request.of
        move = {"of": source} if is_same and asked in ("", labels.get(_STATE)) else None
        return Plan(facts=facts, draft=Draft(title="restore"), capacity=plan.UNKNOWN, move=move), None
    labels = facts.spec.application.labels if facts.spec else {}
    if (labels.get(_OF), labels.get(_STATE)) == (request.of, asked) and asked != times.LATEST and _is_live(facts):
        lines = [Change("data", f"was restored from {asked} of {source}")]
        return Plan(facts=facts, draft=Draft(title="", changes=lines, changed=False), capacity=plan.UNKNOWN), None
    await _check_new(console, facts, request.of)
    if request.base not in (None, facts.base):
        raise plan.stale(facts.app)
    settings = databases.last_settings(of_source := await gather(console, source))
    if settings is None or (old := server.of(settings)) is None:
        raise unchanged(f"there is no database {source}", 404, "utopia database list")
    if settings.preview:
        raise unchanged(f"{source} belongs to a preview, which a new database would outlive", 409, "leave out --into")
    file = _file(old, facts.app)
    empty = facts.spec or Spec(application=definition.read(file, facts.app, "")).with_image(settings.image)
    origin = await saved_states.chosen(console, of_source, empty.application, request)
    wanted = saved_states.patient(_marked(empty.application, asked or origin.name), origin)
    spec = replace(empty, application=wanted).scaled(1)
    offers = await move_target.offers(console, spec, "", request.to)
    spec = replace(spec, host=move_target.choose(facts.app, offers, origin.bytes or 0, request.to))
    ruling = await house.rule_on(console, facts, "deploy", spec, changed=True)
    findings = [*ruling.warnings(), *(Finding("data", text, refuses=False) for text in origin.warnings)]
    house.refuse(findings, ruling)
    size = "" if origin.bytes is None else f" ({byte_size(origin.bytes)})"
    lines = [
        Change("database", f"{wanted.name} ({old.title}, {wanted.memory} MiB) is created, with its own password"),
        Change("data", f"{origin.text}{size} -> {spec.host}", "backup", "", origin.name),
        Change("note", f"{source} is not changed, and only it has {origin.lacks}"),
    ]
    config = await config_state.read(console.store, facts)
    drafted = draft.of_release(facts, spec, lines, f"data from {source}", file_instances=1)
    first = {"do": "deploy", "file": file, "image": settings.image, "base": facts.base + config.mark("deploy")}
    due = {"app": facts.app, "request": {**first, "why": f"for data of {request.of}"}, "build": None, "running": False}
    return Plan(
        facts=facts,
        draft=from_config.completed(drafted, request, facts, config),
        capacity=plan.UNKNOWN,
        warnings=findings,
        ruling=ruling,
        databases=[] if facts.live else [due],
        move={"from": facts.data_host, "to": spec.host, "bytes": origin.bytes, "backup": origin.name, "of": source},
    ), replace(origin, app=source)


def _is_live(facts: Facts) -> bool:
    return facts.record is not None and facts.record.result == LIVE


def _file(old: server.Server, app: str) -> str:
    """Return its first utopia.yaml. The host of the old database may be dead, so it is not demanded."""
    only = {key: value for key, value in old.only.items() if key != "host"}
    new = replace(old, name=app.partition("/")[2], only=only, standby=(), labels={**old.labels, _OF: old.name})
    return f"{new.file()}instances: 0\n"


def _marked(app: Application, state: str) -> Application:
    return replace(app, labels={**app.labels, _STATE: state})


async def _check_new(console: Console, facts: Facts, of: str) -> None:
    """Raise ConsoleError unless the name is free, or has only the beginning of such a restore."""
    if facts.spec is None and not facts.data_host:
        return
    app = facts.spec.application if facts.spec else None
    if app is None or app.labels.get(_OF) != of or _STATE in app.labels or app.instances:
        raise _taken(facts)
    own = await move_target.offer(Hosts(console.settings, facts.app), facts.data_host)
    if own.has_data:
        raise _taken(facts)
    if own.obstacle:
        what = f"cannot check that {facts.app} has no data"
        raise unchanged(what, 503, "try again, or give --into another name", cause=own.obstacle)


def _taken(facts: Facts) -> ConsoleError:
    settings = databases.last_settings(facts)
    steps = ["give --into another name"]
    if settings and _STATE in settings.labels:
        steps.append(f"utopia database connect {facts.app}    opens the result of the earlier restore")
    what = f"{facts.app} exists, or has left its data"
    return unchanged(what, 409, *steps, status=Exit.INVALID, cause="a restore into a new database overwrites none")
