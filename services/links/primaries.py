"""Find the primary of each database with a standby. Its Patroni knows, so this needs neither scheduler nor store."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

from services.links.ways import Endpoint
from utopia_lib.http import asynchronous as http

_SECONDS = 1.0
_MOST = 1 << 16  # bytes. A team can put any program at that port


class Primaries:
    """`tasks`: the primary's, by application. One that is silent stays until another member answers."""

    def __init__(self) -> None:
        self.tasks: dict[str, str] = {}
        self._confirmed: set[str] = set()
        self._asking: set[asyncio.Task[tuple[str, bool | None]]] = set()

    def are_confirmed(self, pairs: Mapping[str, object]) -> bool:
        """Return whether each of them had a primary at the last look."""
        return pairs.keys() <= self._confirmed

    async def look(self, pairs: Mapping[str, Mapping[str, Endpoint]]) -> None:
        """Query the members of these applications."""
        await asyncio.gather(*(self._look(app, members) for app, members in pairs.items()))

    def keep_only(self, pairs: Mapping[str, object]) -> None:
        """Forget the other applications."""
        self.tasks = {app: task for app, task in self.tasks.items() if app in pairs}
        self._confirmed &= pairs.keys()

    async def _look(self, app: str, members: Mapping[str, Endpoint]) -> None:
        present = self.tasks.get(app, "")
        if app in self._confirmed and present in members:
            members = {present: members[present]}
        asking = [asyncio.create_task(_asked(task, endpoint)) for task, endpoint in members.items()]
        for each in asking:  # the other request may go on: Patroni logs each one that is cut off
            self._asking.add(each)
            each.add_done_callback(self._asking.discard)
        for answer in asyncio.as_completed(asking):
            task, is_primary = await answer
            if is_primary:
                self.tasks[app] = task
                self._confirmed.add(app)
                return
            if is_primary is False and self.tasks.get(app) == task:
                del self.tasks[app]
        self._confirmed.discard(app)


async def _asked(task: str, endpoint: Endpoint) -> tuple[str, bool | None]:
    """Return the task, and whether it has the lock and takes writes. None: it does not answer in time."""
    try:
        answer = await http.request("GET", f"http://{endpoint[0]}:{endpoint[1]}/primary", _SECONDS, most=_MOST)
        status = answer.json() if answer.status == 200 else None
    except http.RequestError as error:
        return task, None if error.fault is http.Fault.LATE else False
    return task, isinstance(status, dict) and (status.get("state"), status.get("role")) == ("running", "primary")
