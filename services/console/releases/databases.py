"""Plan the databases of utopia.yaml. A set deploys those that are due, before their application."""

from __future__ import annotations

import platform
from collections.abc import Collection
from dataclasses import dataclass, field, replace
from secrets import token_hex

from services.console.config import state as config_state
from services.console.explain.capacity import capacity
from services.console.explain.databases import health
from services.console.platform import secrets
from services.console.platform.context import Console
from services.console.records import databases, pairs
from services.console.records.actions import kind_of
from services.console.records.changes import Change
from services.console.records.documents import FAILED, Json
from services.console.records.facts import Facts, gather
from services.console.records.spec import Spec
from services.console.releases import database_images, database_limits, earlier, preview_databases, standby
from services.console.rules import house
from services.console.rules.finding import Finding
from utopia_lib.model import definition
from utopia_lib.model.databases import pair, server, tags
from utopia_lib.model.databases.server import Server
from utopia_lib.model.definition import Application
from utopia_lib.model.definition.application import Database, Preview
from utopia_lib.model.definition.database_options import by_server, lacking
from utopia_lib.model.definition.databases import PASSWORD
from utopia_lib.model.names import PREVIEW_IMAGES
from utopia_lib.model.rules.book import ERROR

_KEY = "databases"


@dataclass(frozen=True, slots=True)
class Planned:
    """`due`: the deployments that must come first. `apps`: TEAM/NAME of all the databases."""

    apps: list[str] = field(default_factory=list)
    due: list[Json] = field(default_factory=list)
    lines: list[Change] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    left: earlier.Left = field(default_factory=dict)  # after those that are due
    paired: set[str] = field(default_factory=set)  # the names of those that have or get a standby


async def plan(console: Console, app: Application, before: Spec | None, left: earlier.Left | None = None) -> Planned:
    """Return what the deployment of a file means for its databases. Raise AwayError."""
    wanted, settings = by_server(app.databases.values()), console.settings
    found = Planned([f"{app.team}/{name}" for name in wanted], lines=staying(before, wanted), left=dict(left or {}))
    if wanted and not (settings.registry and secrets.are_supported(console)):
        what = f"`databases` cannot work on {settings.environment}"
        found.findings.append(Finding(_KEY, what, "they need utopia-scheduler and a registry", ("ask an operator",)))
        return found
    for name, database in wanted.items():
        await _add(found, console, app, database, await gather(console, f"{app.team}/{name}"))
    if wanted and not (settings.has_backups or app.preview):
        risk = "and a standby is no backup" if wanted.keys() <= found.paired else "so a database is lost with its host"
        what = f"{settings.environment} has no destination for backups, {risk}"
        is_repeated = bool(before and wanted.keys() <= by_server(before.application.databases.values()).keys())
        found.findings.append(Finding(_KEY, what, refuses=False, is_danger=True, is_repeated=is_repeated))
    return found


def staying(before: Spec | None, wanted: Collection[str] = ()) -> list[Change]:
    """Return a line for each database that the application no longer uses."""
    names = {each.name for each in before.application.databases.values()} if before else set()
    text = "{0} keeps running with its data; `utopia database remove {0}` deletes it"
    return [Change("database", text.format(name)) for name in sorted(names - set(wanted))]


def generated(spec: Spec | None) -> tuple[str, ...]:
    """Return the secrets that `give_passwords` sets at the start of a deployment."""
    if standby.is_member(spec):
        return PASSWORD, pair.STORE_PASSWORD
    return (PASSWORD,) if spec and server.of(spec.application) else ()


async def needs_build(console: Console, spec: Spec | None) -> bool:
    """Return whether this is a database whose image `utopia database upgrade` must not use again."""
    own = server.of(spec.application) if spec else None
    return bool(spec and own and await database_images.lack(console.settings, own.engine, spec.application.image))


async def give_passwords(console: Console, spec: Spec, by: str) -> bool:
    """Set those that a database lacks, and return whether there were any. Of two requests, the first one counts."""
    app = spec.application.id
    missing = set(generated(spec)) - {each.name for each in await secrets.listed(console, app)}
    for name in sorted(missing):
        value = token_hex(16) if name == PASSWORD else await pairs.password(console, pair.first(app))
        await secrets.change(console, app, {name: value.encode()}, (), by, more={"if_missing": True})
    return bool(missing)


async def _add(found: Planned, console: Console, app: Application, wanted: Database, facts: Facts) -> None:
    last = databases.last_settings(facts)
    old = server.of(last) if last else None
    if wanted.standby and pair.is_twin(wanted.name):
        what, step = (
            f"a database with a standby cannot be named {wanted.name}",
            f"let its `name` not end with {pair.SUFFIX}",
        )
        found.findings.append(Finding(_KEY, what, next_steps=(step,)))
        return
    if (last or facts.data_host) and (refusal := _mismatch(facts.app, wanted, old)):
        found.findings.append(refusal)
        return
    # base/debian has the release of the nodes, and a mirror may have no other.
    release = platform.freedesktop_os_release().get("VERSION_CODENAME", "")
    parent = await preview_databases.parent(console, app, wanted)
    new = old.sized(wanted) if old else preview_databases.new(app, wanted, release, parent)
    new = new if app.preview else new.for_user(app.name, wanted)
    found.paired.update([wanted.name] if new.standby else [])
    found.findings.extend(preview_databases.differences(new, parent))
    if not (reason := _reason(facts, old, new)):
        known = None if facts.running else (await health.of(console, [facts.live])).get(facts.app)
        if (state := known.state if known else databases.state(facts)) != "healthy":
            what = f"the database {facts.app} is {state}; see `utopia status -a {facts.app}`"
            found.findings.append(Finding(_KEY, what, refuses=False))
        if last and new.engine == "mariadb" and (app.release or app.jobs):  # the platform may stop those
            lack = await database_images.lack(console.settings, new.engine, last.image)
            found.findings.extend([database_images.warning(new, lack, verb="has")] if lack else [])
        return
    # House rules may ask for more than when it was created.
    new = replace(new, owner=new.owner or app.owner, labels={**app.labels, **new.labels})
    folder = f"{app.team}/{PREVIEW_IMAGES}" if app.preview else app.team
    tag = tags.of(new, tags.former(last.image) if last else "")
    fits = old and tags.suffix(new) in ("", tags.suffix(old))
    kept = database_images.Choice(last.image) if last and fits else None
    image, is_missing, lack = kept or await database_images.chosen(console.settings, new, folder, tag)
    if lack:
        found.findings.append(database_images.warning(new, lack))
    base = facts.base + (await config_state.read(console.store, facts)).mark("deploy")
    request = {
        "do": "deploy",
        "file": new.file(),
        "image": image,
        "base": base,
        "overwrite": True,
        "why": f"for {app.name}",
        **({"preview": app.preview.name} if app.preview else {}),
    }
    build = {"engine": new.engine, "tag": tag} if is_missing else None
    found.due.append({"app": new.id, "request": request, "build": build, "running": bool(facts.running)})
    found.lines.append(Change("database", f"{new.name} ({new.title}, {new.memory} MiB) {reason}"))
    found.findings.extend(await database_limits.shrinking(console, old, new))
    # An earlier application of the set may share it. Then it counts once, unless this file raises a limit.
    counted = earlier.uses(found.left, app.team).get(new.id)
    if not facts.running and (not counted or (wanted.memory or 0) > counted.memory or (wanted.cpu or 0) > counted.cpu):
        found.findings.extend(await _obstacles(console, facts, new, image, app.preview, left=found.left))


def _mismatch(app: str, wanted: Database, old: Server | None) -> Finding | None:
    rename = ("give the database another `name` in utopia.yaml",)
    if old is None:
        return Finding(_KEY, f"{app} is another application, or has left its data", next_steps=rename)
    if old.standby and pair.is_twin(app):
        return Finding(_KEY, f"{app} is the second member of {pair.first(app)}", next_steps=rename)
    if old.engine != wanted.engine:
        return Finding(_KEY, f"{app} is {old.title}, not {wanted.engine}", next_steps=rename)
    if needed := lacking(wanted, old.version):
        what = f"{app} is {old.title}, for which Debian lacks the extension {needed[0]}"
        return Finding(_KEY, what, next_steps=(f"utopia database upgrade {app} --to {needed[1]}",))
    if wanted.version in ("", old.version):
        return None
    steps = [f"write `version: {old.version}` in utopia.yaml, or leave it out"]
    if old.is_older(replace(old, version=wanted.version)):
        steps.append(f"utopia database upgrade {app} --to {wanted.version}")
    what = f"{app} is {old.title}, not {wanted.version}"
    return Finding(_KEY, what, "a deployment never changes the major version", tuple(steps))


def _reason(facts: Facts, old: Server | None, new: Server) -> str:
    """Return why the database needs a deployment, or an empty text."""
    if facts.running and not facts.running.job.base:
        return f"is being created by {facts.running.job.by}"
    if old is None:
        return "is created with a standby, and is empty" if new.standby else "is created, and is empty"
    if facts.live is None or (facts.record and facts.record.result == FAILED):
        return f"starts again with its data on {facts.data_host}"
    return _change(old, new)


def _change(old: Server, new: Server) -> str:
    if bool(new.standby) != bool(old.standby):
        return "restarts, and gets a standby" if new.standby else "restarts with all rows, and without its standby"
    if new.sort != old.sort:
        return f"restarts; its present data sorts by `{new.sort}` only after `utopia database export` and `import`"
    switches = ", and switches over" if new.standby else ""
    if replace(new, memory=old.memory, cpu=old.cpu) != old:
        return f"restarts with other settings{switches}"
    return f"restarts with other limits{switches}" if new != old else ""


async def _obstacles(
    console: Console, facts: Facts, new: Server, image: str, preview: Preview | None, *, left: earlier.Left
) -> list[Finding]:
    """Return why the database's own plan would be refused, so that no one builds its image in vain. Update `left`."""
    app = replace(definition.read(new.file(), new.id, ""), preview=preview and Preview(preview.name))
    spec = facts.placed(Spec(application=app).with_image(image))
    ruling = await house.rule_on(console, facts, "deploy", spec, changed=True, earlier=earlier.uses(left, app.team))
    found = [
        Finding(
            _KEY,
            f"the database {new.id} breaks the house rule {each.rule}",
            each.brief,
            (f"change `databases`, or: utopia rules ask {each.rule} -a {new.id} --until DAY --why TEXT",),
        )
        for each in ruling.verdict.violations
        if each.level == ERROR
    ]
    found += await standby.findings(console, facts, spec, kind_of("deploy"), left)
    needed, live = spec.definition(), facts.live
    if counted := earlier.uses(left, app.team).get(app.id):
        needed = {**needed, "mem": max(1, app.memory - counted.memory), "cpus": max(0.01, app.cpu - counted.cpu)}
        live = None
    room = await capacity(console, needed, live, left=left)
    left.update(earlier.with_use(room.get("left", {}), app))
    if not room["fits"]:
        steps = ("give it less `memory` or `cpu` in `databases`, or ask an operator",)
        found.append(Finding(_KEY, f"the database {new.id} does not fit", room.get("cause", ""), steps, http=409))
    return found
