"""Check a whole set, and store it. Nothing else changes here."""

from __future__ import annotations

import hashlib
import time
import uuid
from collections.abc import Iterator, Mapping
from dataclasses import asdict, replace

import orjson

from services.console.errors import AwayError, ConsoleError, Exit, unchanged
from services.console.platform.context import Console
from services.console.records import sets as record
from services.console.records.documents import Json
from services.console.records.sets import Member, Set
from services.console.releases import plan as planning
from services.console.releases import requests
from services.console.releases.plan import Plan
from services.console.sets import order, password, restore
from services.console.sets.wanted import MOST_MEMBERS, Entry, Wanted
from utopia_lib.model.databases import tags
from utopia_lib.model.definition import Application, sets, storing
from utopia_lib.model.definition.database_options import by_server
from utopia_lib.service.zookeeper.documents import MOST_BYTES

MOST_OPEN = 100  # of one person or token


async def accept(
    console: Console, name: str, wanted: Wanted, by: str, source: str = "", *, may_restore: bool = False
) -> Set:
    """Return the stored set. A repetition returns that of the first request. Raise ConsoleError and AwayError."""
    store, digest = console.store, hashlib.sha256(orjson.dumps([by, wanted])).hexdigest()
    if (found := await record.read(store, name)) is None:
        try:
            listed = await _listed(console, wanted, by)
        except ConsoleError:
            if (found := await record.read(store, name)) is None:  # its own first request may be the obstacle
                raise
        else:
            now, members = time.time(), [member for member, _ in listed]
            new = Set(id=name, by=by, at=now, members=members, source=source, digest=digest)
            new = replace(
                order.with_turns(new, now),
                wait=wanted.wait,
                verdict=wanted.verdict,
                password=wanted.password,
                may_restore=may_restore,
            )
            if await record.create(store, new, {member.id: request for member, request in listed}):
                return new
            found = await record.read(store, name)
    if found is None or found.digest != digest:
        raise unchanged(f"another set has the id {name}", 409, "choose a new random id")
    return found


async def _listed(console: Console, wanted: Wanted, by: str) -> list[tuple[Member, Json]]:
    """Return all releases in their order, each with what is stored for it."""
    _check_others(await record.unfinished(console.store), wanted, by)
    if wanted.password:
        return await password.listed(console, wanted.password)
    if wanted.members[0].request.kind.restores:
        return await restore.listed(console, wanted.members[0])
    plans, left = await _plans(console, wanted)
    apps = {app: plan.draft.spec.application for app, plan in plans.items() if plan.draft.spec}
    if lines := [*sets.conflicts(apps, console.settings.domain), *_database_conflicts(apps, plans)]:
        raise unchanged("members of the set contradict each other", 422, "change one of each pair", lines=lines)
    listed = [each for entry in wanted.members for each in _members(wanted, entry, plans[entry.app])]
    if len(listed) > MOST_MEMBERS:
        raise unchanged(f"a set has at most {MOST_MEMBERS} applications and databases", 422, "deploy it in parts")
    if large := [member.app for member, request in listed if len(orjson.dumps(request)) > MOST_BYTES]:
        raise unchanged(
            f"the request for {large[0]} exceeds {MOST_BYTES // 1024} KiB", 413, "move files into the image"
        )
    members = await order.ordered(console, [member for member, _ in listed], plans, left)
    return [(member, request) for member, (_, request) in zip(members, listed, strict=True)]


def _check_others(others: list[Set], wanted: Wanted, by: str) -> None:
    if sum(each.by == by for each in others) >= MOST_OPEN:
        raise unchanged(f"{by} has {MOST_OPEN} sets in progress", 409, "try again later", status=Exit.IN_PROGRESS)
    apps = {each.app for each in wanted.members}
    for other in () if wanted.wait else others:
        for member in other.pending:
            if member.app in apps and member.result == record.NOT_STARTED and not other.stopped_by:
                steps = (
                    "try again later, or wait with `--wait 10m`",
                    f"utopia rollback --stop-set {other.id}    stop it",
                )
                what = f"a set of {other.by} is about to change {member.app}"
                raise unchanged(what, 409, *steps, status=Exit.IN_PROGRESS)


async def _plans(console: Console, wanted: Wanted) -> tuple[dict[str, Plan], Json]:
    """Plan each member with the capacity and quota that those before it leave, and return the rest too.

    Raise one error for all.
    """
    plans: dict[str, Plan] = {}
    errors: dict[str, ConsoleError] = {}
    left: Json = {}
    for entry in wanted.members:
        expected = (
            tuple(dict.fromkeys((*entry.request.expected_apps, *plans, *errors)))
            if entry.request.kind.reads_file
            else ()
        )
        request = replace(entry.request, left=left, expected_apps=expected, expected_secrets=())
        try:
            plan = await planning.make(console, entry.app, request)
            _check(console, wanted, plan)
        except AwayError:
            raise
        except ConsoleError as error:
            errors[entry.app] = error
        else:
            plans[entry.app], left = plan, plan.capacity.get("left", left)
    for first in errors.values():
        if len(wanted.members) == 1:
            raise first
        lines = [": ".join(filter(None, (app, each.problem, each.cause))) for app, each in errors.items()]
        more = {"errors": {app: each.document()["error"] for app, each in errors.items()}}
        step = "utopia plan --all    shows the details"
        raise unchanged("the set has errors", first.http, step, status=Exit(first.status), lines=lines, more=more)
    return plans, left


def _check(console: Console, wanted: Wanted, plan: Plan) -> None:
    if not (wanted.wait and (plan.facts.running or plan.facts.obstacles)):  # its end decides what fits
        requests._check(console, replace(plan, databases=()))
    for due in plan.databases:
        if due["build"] and not due["running"] and due["app"] not in wanted.images:
            what, step = f"the database {due['app']} has no image", "utopia deploy   builds it"
            raise unchanged(what, 409, step, more={"databases": plan.databases})


def _database_conflicts(apps: Mapping[str, Application], plans: Mapping[str, Plan]) -> Iterator[str]:
    """Yield what no single plan sees, because the database does not exist yet."""
    first: dict[tuple[str, str], tuple[str, str]] = {}
    for app in apps.values():
        for each in app.databases.values():
            if (name := f"{app.team}/{each.name}") in plans:
                yield f"{name} is a member, and a database of {app.id}"
            evict = "" if each.evict is None else str(each.evict)
            settings = {"engine": each.engine, "version": each.version, "sort order": each.sort, "eviction": evict}
            for key, value in settings.items():
                if value and (other := first.setdefault((name, key), (app.id, value)))[1] != value:
                    yield f"{other[0]} and {app.id} differ in the {key} of {name}"
        for due in plans[app.id].databases:  # a set has only one built image for each database
            name, image = due["app"], due["request"]["image"]
            other = first.setdefault((name, "image"), (app.id, image))
            if tags.suffix_in(other[1]) != tags.suffix_in(image):
                yield f"{other[0]} and {app.id} need different images of {name}; deploy one of them alone first"


def _members(wanted: Wanted, entry: Entry, plan: Plan) -> Iterator[tuple[Member, Json]]:
    """Yield each database, because any may be due by its turn, and then the application."""
    request = replace(entry.request, left=None)
    own = Member(app=entry.app, do=request.do, id=uuid.uuid4().hex, preview=request.preview)
    if plan.draft.spec:
        app = plan.draft.spec.application
        request = replace(request, image=app.image if not plan.facts.running else request.image)  # a tag may move
        for each in by_server(app.databases.values()).values():
            name, user = f"{app.team}/{each.name}", replace(app, databases={each.name: each}, files={}, config={})
            stored = {"user": storing.plain(user), "image": wanted.images.get(name, "")}
            yield replace(own, app=name, id=uuid.uuid4().hex, user=app.id), stored
    if request.base is None and not wanted.wait:  # it must not overwrite a change that comes before its turn
        request = replace(request, base=plan.facts.lasting_base + plan.mark)
    yield replace(own, ticket=entry.ticket), asdict(request)
