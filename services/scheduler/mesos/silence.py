"""Tell dead hosts from slow ones, among the agents that a new Mesos master still expects."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from services.scheduler import clock
from utopia_lib.messages import self_check
from utopia_lib.service.slowness import stretched

Json = Mapping[str, Any]

SILENT_SECONDS = stretched(15.0)  # with the election before, about as long as a master waits for a registered agent
_ANSWER_SECONDS = stretched(3.0)
_AGENT_PORT = 5051
_MOST_ASKED = 200  # hosts in one round


class Silence:
    """`port`: the one to query on each host, instead of the agent's."""

    def __init__(self, port: int | None) -> None:
        self._port = port
        self._since: dict[str, float] = {}  # by agent id

    def forget(self) -> None:
        """Start anew, because this scheduler may have been cut off itself."""
        self._since.clear()

    async def lost(self, expected: Sequence[Json], registered: Collection[str]) -> list[Json]:
        """Query these agents once, and return those that have been silent for long. `registered`: host names."""
        asked = expected[:_MOST_ASKED]
        verdicts = await asyncio.gather(*(self._is_lost(each, registered) for each in asked))
        return [agent for agent, is_lost in zip(asked, verdicts, strict=True) if is_lost]

    async def _is_lost(self, agent: Json, registered: Collection[str]) -> bool:
        host, now = agent["hostname"], clock.monotonic()
        is_replaced = host in registered  # another agent has its name
        if not is_replaced and await answers(host, self._port or agent.get("port", _AGENT_PORT)):
            self._since.pop(agent["id"], None)
            return False
        return clock.monotonic() - self._since.setdefault(agent["id"], now) >= SILENT_SECONDS


async def answers(host: str, port: int) -> bool:
    """Return whether the host is alive. A refusal shows that, but a frozen machine may still accept connections."""
    try:
        await self_check.fetch(host, port, _ANSWER_SECONDS)
    except (OSError, ValueError) as error:
        return isinstance(error, ConnectionError | ValueError)
    return True
