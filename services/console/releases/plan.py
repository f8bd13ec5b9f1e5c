"""Plan what a request would change. Planning changes nothing."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from services.console.errors import ConsoleError, Exit
from services.console.explain.capacity import capacity
from services.console.platform import marathon, marathon_lists, router
from services.console.platform.context import Console
from services.console.records.documents import Json
from services.console.records.facts import Facts, gather
from services.console.releases import draft, from_file, from_release, one_writer
from services.console.releases.draft import Draft
from services.console.releases.request import Request


@dataclass(frozen=True, slots=True, kw_only=True)
class Plan:
    """A draft and whether it fits. `stops`: it stops the deployment in progress, and changes nothing else."""

    facts: Facts
    draft: Draft
    capacity: Json
    stops: bool = False


async def make(console: Console, app: str, request: Request) -> Plan:
    """Return the plan for TEAM/NAME. Raise ConsoleError and AwayError."""
    request.check()
    facts = await gather(console, app)
    if facts.running and request.do == "rollback" and request.release is None:
        title = f"release {facts.running.job.release} is stopped and rolled back"
        return Plan(facts=facts, draft=Draft(title=title), capacity=UNKNOWN, stops=True)
    if request.base is not None and request.base != facts.base:
        raise ConsoleError(
            f"{app} was changed since this plan was made; nothing was changed now",
            status=Exit.INVALID,
            http=409,
            next_steps=("make the plan again",),
        )
    drafted = await _draft(console, request, facts)
    one_writer.check(facts, drafted)
    await _check_routes(console, facts, drafted)
    await _check_port(console, facts, drafted)
    await _check_uses(console, drafted)
    room = UNKNOWN
    if drafted.changed and (drafted.definition or drafted.instances > (facts.live.wanted if facts.live else 0)):
        definition = drafted.definition or {**draft.existing(facts).definition, "instances": drafted.instances}
        room = await capacity(console, definition, facts.live)
        if drafted.definition is not None and request.do == "deploy" and facts.live is None and room.get("hosts"):
            drafted = _pinned(console, request, facts, str(room["hosts"][0]))
    return Plan(facts=facts, draft=drafted, capacity=room)


UNKNOWN: Json = {"fits": True, "text": "", "lines": []}


async def _check_routes(console: Console, facts: Facts, drafted: Draft) -> None:
    """Raise ConsoleError if a new host name leads to another application."""
    if drafted.definition is None or not drafted.routes or (facts.record and drafted.routes == facts.record.routes):
        return
    taken = await router.routes(console.router)
    for app_id, hosts in taken.items():
        both = [host for host in drafted.routes if host in hosts]
        if both and app_id != f"/{facts.app}":
            raise ConsoleError(
                f"{both[0]} already leads to {app_id.strip('/')}; nothing was changed",
                status=Exit.INVALID,
                http=409,
                next_steps=("set `routes: [...]` in utopia.yaml to other host names",),
            )
    own = facts.app.partition("/")[0]
    teams = {str(document["id"]).split("/")[1] for document in await marathon_lists.apps(console)} - {own}
    if internal := [host for host in drafted.routes if host.partition(".")[2] in teams]:
        name, _, team = internal[0].partition(".")
        raise ConsoleError(
            f"{internal[0]} belongs to team {team}; nothing was changed",
            status=Exit.INVALID,
            http=409,
            cause=f"other applications find {team}/{name} by this name",
            next_steps=("set `routes: [...]` in utopia.yaml to other host names",),
        )


async def _check_port(console: Console, facts: Facts, drafted: Draft) -> None:
    """Raise ConsoleError if the edges' port leads to another application: routers may give it to the new one."""
    wanted = _edge_ports(drafted.definition or {}) - _edge_ports(facts.live.definition if facts.live else {})
    for document in await marathon_lists.apps(console) if wanted else ():
        if document["id"] != f"/{facts.app}" and (both := wanted & _edge_ports(document)):
            raise ConsoleError(
                f"port {min(both)} already leads to {document['id'].strip('/')}; nothing was changed",
                status=Exit.INVALID,
                http=409,
                next_steps=("set `tcp: ...` in utopia.yaml to another port",),
            )


def _edge_ports(definition: Json) -> set[str]:
    """Return the ports that an application asks the edges for, in the ways of both routers."""
    env, labels = definition.get("env") or {}, definition.get("labels") or {}
    ports = [value for key, value in labels.items() if key.startswith("HAPROXY_") and key.endswith("_PORT")]
    if any(key.startswith("HAPROXY_") for key in labels):  # it also answers on its service ports
        mappings = (definition.get("container") or {}).get("portMappings") or ()
        ports += [mapping.get("servicePort") for mapping in mappings]
        ports += [one.get("port") for one in definition.get("portDefinitions") or ()]
    return {str(port).strip() for port in (env.get("BAMBOO_TCP_PORT"), *ports) if port}


async def _check_uses(console: Console, drafted: Draft) -> None:
    """Raise ConsoleError if an application that this one uses does not exist."""
    found = await asyncio.gather(*(marathon.read(console.marathon, f"/{app}") for app in drafted.uses))
    if missing := [app for app, live in zip(drafted.uses, found, strict=True) if live is None]:
        raise ConsoleError(
            f"{missing[0]} does not exist on {console.settings.environment}; nothing was changed",
            status=Exit.INVALID,
            http=422,
            cause="`uses` in utopia.yaml names it",
            next_steps=("deploy it first",),
        )


async def _draft(console: Console, request: Request, facts: Facts) -> Draft:
    if request.do == "deploy":
        return from_file.deploy(request, facts, console.settings)
    if request.do == "scale":
        return draft.scale(request, facts)
    if request.do == "restart":
        return draft.restart(facts)
    if request.do == "remove":
        return draft.remove(facts)
    release = from_release.target(request, facts)
    former = await marathon.version(console.marathon, f"/{facts.app}", release.version)
    return from_release.rollback(request, facts, release, former)


def _pinned(console: Console, request: Request, facts: Facts, host: str) -> Draft:
    """Return the first release of an application with `data` on the host that will keep it; others stay as they are."""
    return from_file.deploy(request, facts, console.settings, host)


def document(console: Console, plan: Plan, release: int | None = None) -> Json:
    """Return the plan for the API. `release`: the real number, once it has one."""
    settings, facts, drafted = console.settings, plan.facts, plan.draft
    if not drafted.changed and facts.release:
        title, release = f"release {facts.release}", facts.release
    elif drafted.definition is not None:
        guess = draft.next_release(facts)
        title = drafted.title if release is None else drafted.title.replace(f"-> {guess}", f"-> {release}", 1)
        release = guess if release is None else release
    else:
        title = drafted.title
        release = facts.running.job.release if plan.stops and facts.running else facts.release
    return {
        "app": facts.app,
        "environment": settings.environment,
        "production": settings.production,
        "release": release,
        "title": title,
        "changes": [change.document() for change in drafted.changes],
        "changed": drafted.changed,
        "rules": None,
        "capacity": plan.capacity,
        "base": facts.base,
        "running": facts.running.document() if facts.running else None,
        "stops": plan.stops,
    }
