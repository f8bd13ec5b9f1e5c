"""Leave the first member alone with all rows. Then it can stop, or take other files, as a single server does."""

from __future__ import annotations

import logging

from services.console.data import agents, removal
from services.console.data.agents import AgentError
from services.console.data.transfer import Hosts
from services.console.errors import AwayError, ConsoleError
from services.console.platform.context import Console
from services.console.records import databases, pairs, running
from services.console.records.facts import Facts, gather
from services.console.releases import standby
from services.console.standby import releases
from utopia_lib.model.databases import pair
from utopia_lib.model.definition.labels import STANDBY

log = logging.getLogger(__name__)


async def advance(console: Console, app: str, *, gives_up: bool = False) -> str:
    """Take the next step, and return what it waits for. An empty text means that it is alone. Raise AwayError.

    `gives_up`: without a primary, go on although the twin may have more rows. Its folder then stays.
    """
    name, twin = app.partition("/")[2], await gather(console, pair.partner(app))
    seen, last = await pairs.read(console, app), databases.last_settings(twin)
    is_ours = last is None or STANDBY in last.labels
    exists = is_ours and bool(twin.live or twin.running)
    has_all = (
        seen.holder == name or not (exists or seen.holder == pair.partner(name)) or (seen.is_alone and not seen.id)
    )
    if not (has_all or (gives_up and not seen.leader)):
        if seen.leader and seen.standby == name:
            await pairs.switch(console, app, seen)
        return standby.obstacle(app, seen) or f"{app} becomes the primary"
    if seen.leader == name and not (twin.running or seen.is_alone) and not await _has_folder(console, app):
        return f"the host of {app} does not confirm its folder"  # its lock outlives it by some seconds
    if exists:
        return await _stop(console, twin)
    if seen.is_alone:
        return ""
    if not await pairs.change(console, app, seen, {"pair": {"id": "" if has_all else seen.id, "alone": True}}):
        return f"the primary of {app} changes"
    state = seen.state(pair.partner(name))
    is_mere_copy = state and state.id == seen.id and not state.has_more
    if is_ours and is_mere_copy and twin.data_host and seen.leader == name == seen.holder:
        try:
            await removal.remove(console, twin.app, twin.data_host)
        except ConsoleError as error:  # `utopia data list` shows it
            log.warning("%s: its folder stays on %s: %s", twin.app, twin.data_host, error.what)
    return ""


async def _stop(console: Console, twin: Facts) -> str:
    if twin.running is None:
        try:
            await releases.remove(console, twin)
        except AwayError:
            raise
        except ConsoleError as error:
            return f"{twin.app} cannot be removed: {error.problem}"
    elif not (twin.running.job.kind.removes or twin.running.job.stopped_by):
        await running.stop(console.store, twin.running, releases.BY)
    return f"{twin.app} stops"


async def _has_folder(console: Console, app: str) -> bool:
    host = (await gather(console, app)).data_host
    try:
        found = await Hosts(console.settings, app).ask("GET", host, "room", agents.patience())
    except AgentError:
        return False
    return bool(found.get("exists") and not found.get("lost"))
