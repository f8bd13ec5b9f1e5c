"""Put the health of databases into what people read. Everyone with a login sees these, so they have no queries."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence

from services.console.explain import situation
from services.console.explain._databases import advice, health
from services.console.explain._databases.health import DOWN, HEALTHY, LOST, UNHEALTHY, UNKNOWN, Health
from services.console.platform.context import Console
from services.console.records import databases, recent, specs
from services.console.records.documents import Json
from utopia.definition.labels import DATABASE


def summary(found: Health) -> Json:
    """Return the state and its numbers. `probed`: commits are tried."""
    report = found.report
    numbers = {key: getattr(report, key) for key in ("bytes", "free", "connections", "most_connections")}
    return {"state": found.state, "cause": found.cause, "text": found.text, "probed": not report.outdated, **numbers}


async def listed(console: Console, teams: Collection[str] | None) -> list[Json]:
    """Return the rows of `database list`. Raise AwayError."""
    rows = await databases.listed(console, teams)
    known = await health.named(console, [row["app"] for row in rows if row["state"] in (HEALTHY, UNHEALTHY)])
    own = {name: {"state": each.state, "health": summary(each)} for name, each in known.items()}
    return [row | own.get(row["app"], {}) for row in rows]


async def in_rows(console: Console, rows: Sequence[Json], apps: Sequence[Json]) -> list[Json]:
    """Return the rows of all applications. `apps`: Marathon's documents. Raise AwayError."""
    names = [each["id"].strip("/") for each in apps if DATABASE in (each.get("labels") or {})]
    known = await health.named(console, names, brief=True)
    return [_in_row(row, known[name]) if (name := f"{row['team']}/{row['name']}") in known else row for row in rows]


async def in_state(console: Console, name: str, state: Json) -> Json:
    """Return the state of TEAM/NAME with its own health as a database, and that of its databases. Raise AwayError."""
    own, used = await _around(console, name)
    if used:
        state = state | {"databases": [{"app": x.server.id, "title": x.server.title, **summary(x)} for x in used]}
    if own and own.text:
        shown = {"state": f"{'not healthy' if own.cause else UNKNOWN}: {own.text}"}
        state = state | {"instances_list": [x | shown if x["state"] == HEALTHY else x for x in state["instances_list"]]}
    return _in_row(state, own)


def _in_row(row: Json, found: Health | None) -> Json:
    if found is None:
        return row
    problem = (found.text if found.cause not in ("", DOWN) else "") or row["problem"] or found.kill
    return row | {
        "database": summary(found),
        "healthy": row["healthy"] if found.state == HEALTHY else 0,
        "problem": row["problem"] if row["deploying"] else problem,
    }


async def reminders(console: Console, name: str) -> list[str]:
    """Return the warnings of `status`. Raise AwayError."""
    own, _ = await _around(console, name)
    return [f"{each.text} Next: {each.next[0]}" for each in advice.doubts(own)] if own else []


async def in_explanation(console: Console, name: str, explanation: Json) -> Json:
    """Return the answer to `why`. The trouble of a database comes first, because it causes others. Raise AwayError."""
    own, used = await _around(console, name)
    sick = [each for each in used if each.cause]
    title, others = explanation["title"], explanation["problems"]
    if own and own.cause not in ("", DOWN, LOST):  # those two are explained as for any application
        sick.insert(0, own)
    if own and own.text and own.cause != DOWN:
        title = f"{'not healthy' if own.cause else UNKNOWN}: {own.text}"
    elif own and own.kill:
        title += f", {own.kill}"
    problems = [advice.problem(each, has_exec=console.settings.exec) for each in sick]
    problems += advice.kill(own) if own else []
    risks = [risk for each in used for risk in advice.kill(each)]
    risks += [risk for each in used if each.state == UNKNOWN for risk in advice.doubts(each)]
    risks += advice.doubts(own) if own else []
    replaced = [[f"utopia why -a {each.server.id}"] for each in sick]
    return explanation | {
        "title": title,
        "problems": [*(each.document() for each in problems), *(x for x in others if x["next"] not in replaced)],
        "risks": [*(each.document() for each in risks), *explanation["risks"]],
    }


async def _around(console: Console, name: str) -> tuple[Health | None, list[Health]]:
    """Return the health of an application as a database, and that of the databases that it uses."""
    app, releases = await asyncio.gather(situation.existing(console, name), recent.read(console, name))
    spec = await specs.live(console, app, situation.live_release(app, releases))
    known = await health.named(console, {name, *spec.uses})
    return known.pop(name, None), [known[each] for each in sorted(known)]
