"""List the folders on all hosts."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from services.console.data import agents, claims
from services.console.errors import ConsoleError, Exit
from services.console.platform import marathon, marathon_lists
from services.console.platform.context import Console
from services.console.records import data_hosts
from services.console.records import folders as records_folders
from services.console.records.documents import Json

GONE, MISSING, UNFINISHED, FORMER = "host removed", "missing", "unfinished", "former"


async def folders(console: Console, wanted: Sequence[str], only_host: str = "") -> Json:
    """Return `folders`, the `former` ones that restores have set aside, and the `unanswered` hosts.

    `wanted`: each a TEAM or TEAM/NAME; none for all. Raise ConsoleError.
    """
    live = {app["id"][1:]: marathon.parse(app) for app in await marathon_lists.apps(console)}
    found: list[Json] = []
    former: list[Json] = []
    unanswered: dict[str, str] = {}

    async def read(host: str) -> None:
        try:
            answer = await known.request("GET", host, query=[("of", each) for each in wanted])
        except agents.AgentError as error:
            unanswered[host] = str(error)
            return
        for each in answer.document["folders"]:
            app = each["app"]
            state = claims.IN_USE if each["in_use"] else claims.state(host, live.get(app))
            if state == claims.LEFT and not each.get("whole", True):  # an older agent does not report this
                state = UNFINISHED
            found.append({"app": app, "host": host, "bytes": each["bytes"], "state": state})
        for each in answer.document.get("former", ()):
            described = {"app": each["app"], "host": host, "bytes": each["bytes"], "name": each["label"]}
            former.append({**described, "state": FORMER if each["whole"] else UNFINISHED})

    async with agents.connected(console.settings) as known:
        await asyncio.gather(*(read(host) for host in known.urls if only_host in ("", host)))
    # An application returns to the host of its data until a developer gives that data up.
    for app in (each for each in wanted if "/" in each):
        host = await data_hosts.read(console.store, app)
        shown = {*unanswered, *(each["host"] for each in found if each["app"] == app)}
        # Otherwise the first start may be still to come.
        is_due = claims.state(host, live.get(app)) == claims.LEFT or await records_folders.had_data(
            console.store, app, host
        )
        if host and host not in shown and only_host in ("", host) and (is_due or host not in known.urls):
            found.append({"app": app, "host": host, "bytes": None, "state": MISSING if host in known.urls else GONE})
    if only_host and only_host not in known.urls and not found:
        raise ConsoleError(
            f"there is no host {only_host}", status=Exit.USAGE, http=404, next_steps=("utopia data list --all",)
        )
    return {
        "folders": sorted(found, key=lambda each: (each["app"], each["host"])),
        "former": sorted(former, key=lambda each: (each["app"], each["host"], each["name"])),
        "unanswered": [{"host": host, "reason": reason} for host, reason in sorted(unanswered.items())],
    }
