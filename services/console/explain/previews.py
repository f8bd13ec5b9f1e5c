"""List previews with their addresses and their state."""

from __future__ import annotations

import asyncio
from collections.abc import Collection

from services.console.explain.databases import health
from services.console.platform.context import Console
from services.console.records import previews, progress
from services.console.records.addresses import address
from services.console.records.documents import Json
from services.console.records.facts import Facts, gather
from services.console.records.previews import Preview

_STATES = ("deploying", "unhealthy", "unknown", "healthy", "stopped")  # the first that an application has counts


async def listed(console: Console, teams: Collection[str] | None, name: str = "") -> list[Json]:
    """Return the previews of these teams, or of all. `name`: only this one. Raise AwayError."""
    rows: list[Json] = []
    for team in await previews.teams(console.store) if teams is None else sorted(teams):
        found = sorted((await previews.read(console.store, team)).items())
        rows += await asyncio.gather(*(_row(console, team, own, each) for own, each in found if name in ("", own)))
    return rows


async def _row(console: Console, team: str, name: str, preview: Preview) -> Json:
    members = await asyncio.gather(*(gather(console, app) for app in preview.apps))
    databases = await health.of(console, (each.live for each in members))
    apps = [
        {
            "app": facts.app,
            "url": address(console.settings, facts.app, list(facts.spec.routes) if facts.spec else []),
            "state": "ending" if preview.ended_by else _state(facts, databases.get(facts.app)),
        }
        for facts in members
    ]
    state = next((each for each in _STATES if any(app["state"] == each for app in apps)), "empty")
    row = {"team": team, "name": name, "by": preview.by, "at": preview.at, "until": preview.until}
    return row | {"state": "ending" if preview.ended_by else state, "problem": preview.problem, "apps": apps}


def _state(facts: Facts, database: health.Health | None) -> str:
    if facts.running:
        return "deploying"
    if database:
        return database.state
    if facts.live is None:
        return "stopped" if facts.releases and facts.releases[0].removed else "unhealthy"
    parts = (facts.live, *facts.workers.values())
    if any(sum(progress.serves(part, each) for each in part.instances) < part.wanted for part in parts):
        return "unhealthy"
    return "healthy" if any(part.wanted for part in parts) else "stopped"
