"""Put the health of databases into what people read. Everyone with a login sees these, so queries need a team."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence

from services.console.explain import last_known, lost_host, situation
from services.console.explain.databases import advice, health, pairs
from services.console.explain.databases.health import DOWN, HEALTHY, LOST, UNHEALTHY, UNKNOWN, Health
from services.console.platform.context import Console
from services.console.records import databases, recent, specs
from services.console.records.documents import Json
from utopia_lib.model.databases import pair
from utopia_lib.model.definition.labels import DATABASE, STANDBY

Around = tuple[Health | None, list[Health]]


def summary(found: Health) -> Json:
    """Return the state and its numbers. `probed`: commits are tried."""
    report = found.report
    numbers = {key: getattr(report, key) for key in ("bytes", "free", "connections", "most_connections")}
    numbers |= {"next": list(found.loss.next)} if found.loss else {}
    numbers |= {"pair": found.pair.document()} if found.pair else {}
    return {"state": found.state, "cause": found.cause, "text": found.text, "probed": not report.outdated, **numbers}


async def listed(console: Console, teams: Collection[str] | None) -> list[Json]:
    """Return the rows of `database list`. Raise AwayError."""
    rows = await databases.listed(console, teams)
    known = await health.named(console, [row["app"] for row in rows if row["state"] in (HEALTHY, UNHEALTHY)])
    own = {name: {"state": each.state, "health": summary(each)} for name, each in known.items()}
    return [row | own.get(row["app"], {}) for row in rows]


async def in_rows(console: Console, rows: Sequence[Json], apps: Sequence[Json], *, hurried: bool = False) -> list[Json]:
    """Return the rows of all applications. `apps`: Marathon's documents. Raise AwayError."""
    names = [each["id"].strip("/") for each in apps if DATABASE in (each.get("labels") or {})]
    known = await health.named(console, names, brief=True, hurried=hurried)
    return [_in_row(row, known[name]) if (name := f"{row['team']}/{row['name']}") in known else row for row in rows]


def in_state(state: Json, known: Around) -> Json:
    """Return the state of an application with its own health as a database, and that of its databases."""
    own, used = known
    if used:
        state = state | {"databases": [_used(each) for each in used]}
        state = last_known.in_row(state, [late for each in used for late in each.late])
    if own and own.text and not own.pair:
        shown = {"state": f"{'not healthy' if own.cause else UNKNOWN}: {own.text}"}
        state = state | {"instances_list": [x | shown if x["state"] == HEALTHY else x for x in state["instances_list"]]}
    return _in_row(state, own)


def _used(found: Health) -> Json:
    """Return the row of a database that an application uses. A deployment explains a pause, but not a loss."""
    pauses = {"deploying": True} if found.app.deployments and not found.loss else {}
    return {"app": found.server.id, "title": found.server.title, **summary(found), **pauses}


def _in_row(row: Json, found: Health | None) -> Json:
    if found is None:
        return row
    if found.pair:  # its own instance may be the standby
        problem = found.text if found.cause else "" if row["deploying"] else found.pair.lack or found.kill
        healthy = row["instances"] if found.state == HEALTHY else 0
        return last_known.in_row(row, found.late) | {"database": summary(found), "healthy": healthy, "problem": problem}
    problem = (found.text if found.cause not in ("", DOWN) else "") or row["problem"] or found.kill
    return last_known.in_row(row, found.late) | {
        "database": summary(found),
        "healthy": row["healthy"] if found.state == HEALTHY else 0,
        "problem": (row["problem"] or (found.text if found.loss else "")) if row["deploying"] else problem,
    }


async def reminders(console: Console, name: str) -> list[str]:
    """Return the warnings of `status` about data: its own, and that of its databases. Raise AwayError."""
    own, used = await around(console, name)
    doubts = [f"{each.text} Next: {each.next[0]}" for each in advice.doubts(own)] if own else []
    losses = [each.loss for each in (own, *used) if each and each.loss]
    losses += [pairs.without_standby(each.pair) for each in used if each.pair and each.pair.lack]
    if own is None and (app := await situation.observed(console, name)).wanted:
        losses += filter(None, [await lost_host.problem(console, app)])
    return [*doubts, *(f"{each.text} Next: {'. Or: '.join(map(_in_line, each.next))}" for each in losses)]


def _in_line(step: str) -> str:
    command, _, remark = step.partition("    ")
    return f"`{command}` {remark}" if remark else step


def in_explanation(console: Console, explanation: Json, known: Around, team: str = "") -> Json:
    """Return the answer to `why`. The trouble of a database comes first, because it causes others.

    `team`: the one whose statements the reader may see.
    """
    own, used = known
    sick = [each for each in used if each.cause]
    title, others = explanation["title"], explanation["problems"]
    if own and own.cause not in ("", DOWN, LOST):  # those two are explained as for any application
        sick.insert(0, own)
    if own and own.text and own.cause != DOWN:
        title = f"{'not healthy' if own.cause else UNKNOWN}: {own.text}"
    elif own and own.kill:
        title += f", {own.kill}"
    problems = [advice.problem(each, has_exec=console.settings.exec, quotes=each.server.team == team) for each in sick]
    problems += advice.kill(own) if own else []
    if own and own.pair and own.pair.lack:
        title = title if own.text else own.pair.text
        problems.append(pairs.without_standby(own.pair))
        if own.pair.standby.is_lost and own.pair.standby.app == own.server.id:
            others = []  # they take the lost member for the whole database
    risks = [risk for each in used for risk in advice.kill(each)]
    risks += [risk for each in used if each.state == UNKNOWN for risk in advice.doubts(each)]
    risks += advice.doubts(own) if own else []
    risks += [pairs.without_standby(each.pair) for each in used if each.pair and each.pair.lack]
    replaced = [[f"utopia why -a {each.server.id}"] for each in sick]
    return explanation | {
        "title": title,
        "problems": [*(each.document() for each in problems), *(x for x in others if x["next"] not in replaced)],
        "risks": [*(each.document() for each in risks), *explanation["risks"]],
    }


async def around(console: Console, name: str) -> Around:
    """Return the health of an application as a database, and that of the databases that it uses."""
    app, releases = await asyncio.gather(situation.existing(console, name), recent.read(console, name))
    spec = await specs.live(console, app, situation.live_release(app, releases))
    own = {pair.partner(name)} if STANDBY in app.labels else set()
    known = await health.named(console, {name, *spec.uses} - own)
    return known.pop(name, None), [known[each] for each in sorted(known)]
