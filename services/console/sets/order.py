"""Work out which members of a set wait for which, and whose turn it is."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from services.console.explain.capacity import Left, capacity
from services.console.platform.context import Console
from services.console.records import sets as record
from services.console.records.sets import Member, Set
from services.console.releases.plan import Plan
from utopia_lib.model.definition import Application, sets

AT_ONCE = 25  # members of one set that are deployed. Watches do not count
_MOST_AWAITED = 25  # a member that waits for more runs alone, which keeps the stored set small


async def ordered(console: Console, members: Sequence[Member], plans: Mapping[str, Plan], left: Left) -> list[Member]:
    """Return the members with `after`. `left`: the capacity after the whole set. Raise AwayError."""
    apps = [plan.draft.spec.application for plan in plans.values() if plan.draft.spec]
    if is_removal := not apps:
        apps = [plan.facts.spec.application for plan in plans.values() if plan.facts.spec]
    if not 1 < len(apps) == len(plans):  # a deployment may need the room or the routes that a removal frees
        return list(members)
    awaited, alone = _awaited(apps), set() if is_removal else await _without_room(console, plans, left)
    found: list[Member] = []
    last: dict[str, int] = {}  # application -> the place of its latest member: its databases come first
    for place, member in enumerate(members):
        app = member.user or member.app
        after = [last[app]] if app in last else sorted(last[each] for each in awaited[app])
        found.append(member if app in alone or len(after) > _MOST_AWAITED else replace(member, after=after))
        last[app] = place
    return found


def _awaited(apps: Sequence[Application]) -> dict[str, set[str]]:
    """Return for each application the earlier ones that must not change at the same time as it does.

    One of the two calls the other, also through third ones, or they share a database: both may migrate it.
    """
    own = {app.id: {app.id, *(f"{app.team}/{each.name}" for each in app.databases.values())} for app in apps}
    reach = sets._reach({app.id: sets.used(app) for app in apps})
    reached = {app.id: sets.used(app) | reach[app.id] | own[app.id] for app in apps}
    names = list(own)
    return {
        name: {other for other in names[:place] if reached[name] & own[other] or reached[other] & own[name]}
        for place, name in enumerate(names)
    }


async def _without_room(console: Console, plans: Mapping[str, Plan], left: Left) -> set[str]:
    """Return the applications whose old instances do not fit next to all new ones. Together, they could get stuck."""
    found = set()
    for app, plan in plans.items():
        if plan.draft.changed and (live := plan.facts.live):
            workers = {name: (each.definition, None) for name, each in plan.facts.workers.items()}
            room = await capacity(console, live.definition, None, workers, left)
            if "left" in room:  # it is missing if the capacity is unknown, too
                left = room["left"]
            else:
                found.add(app)
    return found


def with_turns(found: Set, now: float) -> Set:
    """Return the set in which each member that may start has its turn. Pure."""
    if found.is_halted:
        return found
    members, busy, is_first = list(found.members), sum(each.is_busy for each in found.members), True
    for place, member in enumerate(members):
        if member.is_over:
            continue
        if member.after is None:
            is_due = is_first and not busy
        else:
            is_due = busy < AT_ONCE and all(members[each].result in record.GOOD for each in member.after)
        if is_due and not member.has_turn:
            members[place], busy = replace(member, since=now), busy + 1
        if member.after is None:
            break
        is_first = False
    return replace(found, members=members)
