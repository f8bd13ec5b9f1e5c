"""Change the primary on a person's request."""

from __future__ import annotations

import asyncio

from services.console.errors import unchanged
from services.console.platform.context import Console
from services.console.records import pairs
from services.console.records.facts import gather
from services.console.releases import requests, standby
from services.console.standby import admission
from utopia_lib.model.databases import pair


async def start(console: Console, app: str, forced: str = "") -> str:
    """Return the member that will be the primary. Raise ConsoleError.

    `forced`: the host whose member becomes it, although the other may have more rows.
    """
    members = await asyncio.gather(gather(console, app), gather(console, pair.partner(app)))
    if pair.is_twin(app) or not standby.is_member(members[0].spec):
        raise unchanged(f"{app} is no database with a standby", 409, "write `standby: true` in `databases`, and deploy")
    seen, by_name = await pairs.read(console, app), {each.app.partition("/")[2]: each for each in members}
    if forced:
        name = next((name for name, each in by_name.items() if each.live and each.data_host == forced), "")
        if seen.leader:
            raise unchanged(f"{app} has a primary", 409, "leave out --force")
        if not ((state := seen.state(name)) and state.has_data):
            raise unchanged(f"no member of {app} has reported data on {forced}", 409, f"utopia why -a {app}")
        is_done = await pairs.change(console, app, seen, admission.founding(seen, name, state))
    else:
        if busy := next((each for each in members if each.running), None):
            raise requests.in_progress(console, busy.app, busy.running)
        if not seen.leader or (name := seen.standby) not in by_name:
            lacking = "synchronous standby" if seen.leader else "primary"
            raise unchanged(f"{app} has no {lacking} now", 409, f"utopia why -a {app}")
        is_done = await pairs.switch(console, app, seen)
    if not is_done:
        raise unchanged(f"the primary of {app} has just changed", 409, "utopia database list")
    return by_name[name].app
