"""Find the dead ones among the agents that a new Mesos master still expects.

The master waits at least 10 minutes for them. Until then it answers no question about their tasks, and drops kills.
If one registers in that time, the master does not report its tasks either.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Mapping
from typing import Any

from services.scheduler.definitions.app import App
from services.scheduler.mesos.client import MesosClient, MesosError
from services.scheduler.mesos.silence import Silence
from services.scheduler.pace import set_within
from services.scheduler.placement import pins

log = logging.getLogger(__name__)

Json = Mapping[str, Any]

_ROUND_SECONDS = 2.0


class Absentees:
    """`run()` works until it is cancelled. `port`: the one to query on each host, instead of the agent's.

    `lost(agent id)`: its tasks count as unreachable. `returned()`: the tasks must be reconciled again.
    `released()`: `hold` has ended for a host.
    """

    def __init__(
        self,
        mesos: MesosClient,
        port: int | None,
        *,
        lost: Callable[[str], None],
        returned: Callable[[], None],
        released: Callable[[], None],
    ) -> None:
        self._mesos = mesos
        self._silence = Silence(port)
        self._lost = lost
        self._returned = returned
        self._released = released
        self._expected: dict[str, Json] = {}  # by agent id
        self._registered: set[str] = set()  # hosts
        self._is_known = True  # the master has answered since the subscription
        self._held: set[str] = set()  # hosts
        self._given_up: set[str] = set()
        self._work = asyncio.Event()

    def hold(self, app: App) -> bool:
        """Return whether no instance may start, because its host may have one with the same data that we do not see."""
        return pins.has_data(app) and not (self._is_known and self._held.isdisjoint(pins.named_hosts(app)))

    async def subscribed(self) -> None:
        """Learn which agents the master expects. Call this before the first launch and reconciliation."""
        self._is_known = False
        self._silence.forget()
        self._given_up.clear()
        await self._read()
        self._work.set()

    async def run(self) -> None:
        """Follow the expected agents until none is left."""
        while True:
            await set_within(self._work, _ROUND_SECONDS if self._has_work() else None)
            self._work.clear()
            if self._mesos.connected and self._has_work():
                await self._round()

    def _has_work(self) -> bool:
        return bool(self._expected or self._held) or not self._is_known

    async def _round(self) -> None:
        before, was_known = set(self._expected), self._is_known
        if not await self._read():
            self._silence.forget()
            return
        if not was_known or before - self._expected.keys():
            self._returned()  # the answers have one round to arrive
        elif (hosts := self._absent_hosts()) != self._held:
            self._held = hosts
            self._released()
        if not was_known:
            self._released()
        # The silence counts from the first round, because a living agent may need many seconds to register.
        doubtful = [each for agent_id, each in self._expected.items() if agent_id not in self._given_up]
        silent = await self._silence.lost(doubtful, self._registered)
        # If most agents are missing, the master itself may be cut off, and the rest has no room for their tasks.
        if len(self._expected) <= len(self._registered):
            for agent in silent:
                log.warning("%s is silent, and has not registered with the new master: it is lost", agent["hostname"])
                self._given_up.add(agent["id"])
                self._lost(agent["id"])

    async def _read(self) -> bool:
        try:
            document = await self._mesos.agents()
        except MesosError as error:
            log.warning("the agents that Mesos expects are not known: %s", error)
            return False
        self._expected = {each["id"]: each for each in document.get("recovered_slaves", ())}
        self._registered, self._is_known = {each["hostname"] for each in document["slaves"]}, True
        self._held |= self._absent_hosts()
        return True

    def _absent_hosts(self) -> set[str]:
        return {each["hostname"] for each in self._expected.values()} - self._registered
