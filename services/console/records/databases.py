"""Find the applications that are databases. Their releases are the only record of them."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence

from services.console.platform import marathon_lists
from services.console.platform.context import Console
from services.console.records import database_users, history, migration
from services.console.records.documents import LIVE, Json
from services.console.records.facts import Facts, gather
from services.console.records.spec import load
from utopia_lib.model.databases import pair, server
from utopia_lib.model.definition import Application, storing
from utopia_lib.model.definition.databases import PASSWORD, password_name
from utopia_lib.model.definition.labels import DATABASE, STANDBY


def last_settings(facts: Facts) -> Application | None:
    """Return the settings that run, or those of a removed application whose data is kept."""
    if facts.spec:
        return facts.spec.application
    with_data = [each for each in facts.releases if each.host] if facts.data_host else []
    for release in sorted(with_data, key=lambda each: each.result != LIVE):
        if release.spec:
            return load(release.spec).application
    return None


async def listed(console: Console, teams: Collection[str] | None) -> list[Json]:
    """Return the databases of these teams, or of all. Raise AwayError."""
    names = [app for app in sorted(await history.apps(console.store)) if teams is None or app.split("/")[0] in teams]
    apps = await marathon_lists.apps(console)
    others = {each["id"].strip("/") for each in apps if DATABASE not in (each.get("labels") or {})}
    rows = await asyncio.gather(*(_row(console, app, apps) for app in names if app not in others))
    return [row for row in rows if row]


async def _row(console: Console, app: str, apps: Sequence[Json]) -> Json | None:
    if not any(
        each.spec and server.of(load(each.spec).application) for each in await history.latest(console.store, app, 1)
    ):
        return None
    facts = await gather(console, app)
    if not (settings := last_settings(facts)) or not (found := server.of(settings)):
        return None
    if found.standby and pair.is_twin(app):
        return None
    row = {"app": app, "title": found.title, "state": state(facts), "host": facts.data_host, "image": settings.image}
    return {
        **storing.plain(found),
        **row,
        "users": await users(console, app, apps),
    }


async def users(console: Console, app: str, apps: Sequence[Json]) -> dict[str, list[str]]:
    """Return the present and the coming users of a database, with their variables. Raise AwayError."""
    return await database_users.coming(console.store, app) | _users(app, apps)


def state(facts: Facts) -> str:
    """Return the scheduler's view in one word. explain/databases/health.py knows whether clients can commit."""
    if facts.running:
        return "deploying"
    if facts.live is None or not facts.live.wanted:
        return "stopped" if facts.live else "removed"
    return "healthy" if any(each.healthy for each in facts.live.instances) else "unhealthy"


def _users(app: str, apps: Sequence[Json]) -> dict[str, list[str]]:
    """Return the variables of each application that uses a database. A worker counts as its application."""
    found, source = {}, f"/{app}/{PASSWORD}"
    for each in apps:
        user = each["id"].strip("/").partition(".")[0]
        names = [name for name, secret in (each.get("secrets") or {}).items() if secret.get("source") == source]
        is_twin = user == pair.partner(app) and STANDBY in (each.get("labels") or {})
        if user != app and not is_twin and (names or app in dict(migration.uses(each))):
            found[user] = [name.removesuffix(password_name("")) for name in names]
    return found
