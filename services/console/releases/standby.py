"""Plan the releases of a database with a standby. People change its first member, and the twin follows."""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from dataclasses import replace
from itertools import islice
from pathlib import Path

import orjson

from services.console.errors import AwayError, unchanged
from services.console.explain import capacity
from services.console.platform import drains, links, marathon, mesos
from services.console.platform.context import Console
from services.console.records import databases, pairs
from services.console.records.actions import Kind
from services.console.records.facts import Facts, gather
from services.console.records.pairs import Records
from services.console.records.spec import Spec
from services.console.releases import earlier
from services.console.rules import house
from services.console.rules.finding import Finding
from services.console.settings import Settings
from utopia_lib.model.databases import pair, server
from utopia_lib.model.definition import Application
from utopia_lib.model.definition.labels import STANDBY
from utopia_lib.model.names import is_label, some
from utopia_lib.model.rules.book import ERROR
from utopia_lib.model.rules.catalogue import QUOTA
from utopia_lib.service import failover_store
from utopia_lib.service.slowness import stretched

_KEY = "databases"
_LEAST_MEMORY = 256  # MiB, with Patroni
_SECONDS = stretched(7.0)  # for the store, within the time of one request
_WITHOUT = "or leave `standby` out"


def is_member(spec: Spec | None) -> bool:
    """Return whether this is the value of either member."""
    return bool(spec and STANDBY in spec.application.labels and server.of(spec.application))


def with_store(spec: Spec, settings: Settings) -> Spec:
    """Return the value of a member with the present way to the store. Other values stay."""
    if not (is_member(spec) and (store := settings.failover_store)):
        return spec
    app, database = spec.application, pair.first(spec.application.id)
    access = {
        "hosts": sorted(url.removeprefix("https://") for url in store.urls),
        "ca": Path(store.ca).read_text(encoding="ascii") if store.ca else "",
        "user": failover_store.user(database),
        "namespace": failover_store.NAMESPACE,
        "scope": failover_store.scope(database),
    }
    return spec.with_application(replace(app, config={**app.config, pair.STORE: orjson.dumps(access).decode()}))


def twin_of(first: Spec) -> Spec:
    """Return the value of the twin, without a host."""
    app, name = first.application, pair.partner(first.application.name)
    place = replace(app.place, only={key: value for key, value in app.place.only.items() if key != "host"})
    health = app.health and replace(app.health, start=86400)  # it first copies all data
    config = {**app.config, pair.MEMBER: name}
    own = replace(app, name=name, uses=(app.name,), config=config, place=place, health=health, instances=1)
    return Spec(application=own, domains=first.domains, edges=first.edges)


def leaves(before: Spec | None, after: Spec | None, kind: Kind) -> bool:
    """Return whether a change needs the first member alone, with all rows: it stops it, or gives it other files."""
    if not (before and is_member(before)) or pair.is_twin(before.application.name):
        return False
    if kind.restores or not (after and is_member(after) and after.application.instances):
        return True
    return _version(before.application) != _version(after.application)


def obstacle(app: str, seen: Records) -> str:
    """Return why the first member cannot be left alone with all rows now, or an empty text."""
    name = app.partition("/")[2]
    if name in (seen.holder, seen.standby) or (seen.is_alone and not seen.id):
        return ""
    if seen.holder == pair.partner(name):
        return f"{pair.partner(app)} may have rows that {app} lacks"
    return "it is not known which of its members has all rows"


async def hosts(console: Console, spec: Spec, taken: Collection[str], most: int = 1) -> list[str]:
    """Return other hosts for a member, those with the most free memory first. Raise AwayError."""
    closed = {*taken, *await drains.read(console), *await drains.failing(console)}
    agents = sorted(await mesos.usable(console, spec.definition()), key=lambda x: (-x.free["mem"], x.hostname))
    fitting = (each for each in agents if each.hostname not in closed and _fits(spec, each))
    return [each.hostname for each in islice(fitting, most)]


async def refuse_twin(console: Console, facts: Facts, spec: Spec | None, kind: Kind) -> None:
    """Raise ConsoleError for a change that only the first member can take."""
    if not (pair.is_twin(facts.app) and (is_member(facts.spec) or is_member(spec))) or kind.restarts:
        return
    first = await marathon.read(console.marathon, f"/{pair.first(facts.app)}")
    if not kind.removes or (first and STANDBY in first.labels):
        what = f"{facts.app} is the name for the second member of {pair.first(facts.app)}, and follows its releases"
        raise unchanged(what, 409, f"run the command for {pair.first(facts.app)}, or choose another `name`")


async def findings(
    console: Console, facts: Facts, spec: Spec | None, kind: Kind, left: earlier.Left | None = None
) -> list[Finding]:
    """Return why a database cannot have this value, or be removed if that is None. Raise AwayError."""
    if not (is_member(facts.spec) or is_member(spec)):
        return []
    if console.failover is None:
        what = f"{console.settings.environment} has no store for the failover of databases"
        steps = ("ask an operator to add the role `failover-store`", *([] if is_member(facts.spec) else [_WITHOUT]))
        return [Finding(_KEY, what, "a standby needs it to take over safely", steps)]
    try:
        async with asyncio.timeout(_SECONDS):
            seen = await pairs.read(console, pair.first(facts.app))
    except (AwayError, TimeoutError):
        cause, step = "a running pair keeps serving, but no member can start", "ask an operator: bootstrap status"
        return [Finding(_KEY, "the failover store has no majority", cause, (step,), http=503)]
    if pair.is_twin(facts.app):
        return []
    twin = await gather(console, pair.partner(facts.app))
    found = await _of_twin(console, twin, spec, left or {}) if spec and is_member(spec) and kind.new_settings else []
    is_repair = kind.restores and not seen.leader
    if leaves(facts.spec, spec, kind) and twin.live and not is_repair and (cause := obstacle(facts.app, seen)):
        steps = ("wait until `utopia database list` shows a synchronous standby", f"utopia why -a {facts.app}")
        found.append(Finding(_KEY, f"this needs all rows in the folder of {facts.app}", cause, steps, http=409))
    return found


async def _of_twin(console: Console, twin: Facts, spec: Spec, left: earlier.Left) -> list[Finding]:
    app, wanted, last = spec.application, twin_of(spec), databases.last_settings(twin)
    what = f"{app.id} cannot have a standby"
    if app.preview:
        return [Finding(_KEY, what, "it belongs to a preview")]
    if app.memory < _LEAST_MEMORY:
        return [Finding(_KEY, what, "Patroni needs memory, too", (f"write `memory: {_LEAST_MEMORY}`", _WITHOUT))]
    if not is_label(wanted.application.name) or ((last or twin.data_host) and not (last and STANDBY in last.labels)):
        cause = f"its second member needs the name {twin.app}, which is taken or too long"
        return [Finding(_KEY, what, cause, ("give the database another `name`", _WITHOUT))]
    needed = 1 if spec.host else 2
    if twin.live is None and len(await hosts(console, wanted, [spec.host], needed)) < needed:
        cause = "it needs two agents with room for it, and that are not drained"
        return [Finding(_KEY, what, cause, ("ask an operator for another agent", _WITHOUT), http=409)]
    if twin.live is None and (unlinked := await _without_links(console)):
        cause = f"`utopia-links` leads applications to the primary, but does not report from {some(unlinked)}"
        return [Finding(_KEY, what, cause, ("ask an operator to run it on all agents", _WITHOUT), http=409)]
    before = earlier.uses(earlier.with_use(left, app), app.team)
    ruling = await house.rule_on(console, twin, "deploy", wanted, changed=True, earlier=before)
    broken = (each for each in ruling.verdict.violations if (each.rule, each.level) == (QUOTA, ERROR))
    return [Finding(_KEY, what, each.brief, ("ask an operator for more quota", _WITHOUT)) for each in broken]


async def _without_links(console: Console) -> list[str]:
    known, agents = await asyncio.gather(links.read(console), mesos.slaves(console))
    reporting = {*known.closed, *known.open} if known else set()
    return sorted({each["hostname"] for each in agents if each.get("active")} - reporting)


def _fits(spec: Spec, agent: mesos.Agent) -> bool:
    return bool(capacity.assess(replace(spec, host=agent.hostname).definition(), [agent], ())["fits"])


def _version(app: Application) -> str:
    return app.config.get("VERSION", "")
