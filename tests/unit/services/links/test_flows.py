"""When the service searches the kernel's table for stale flows."""

import asyncio
from unittest.mock import AsyncMock, MagicMock

from services.links import agent
from services.links.ways import Ways


def test_it_searches_at_its_start_and_from_the_first_name_until_after_the_last(monkeypatch):
    for name in ("Files", "Scheduler", "Refusals", "table", "derive"):
        monkeypatch.setattr(agent, name, MagicMock())
    monkeypatch.setattr(agent, "Monitor", lambda: MagicMock(is_changed=False))
    monkeypatch.setattr(agent, "kernel", AsyncMock(**{"flows.return_value": set()}))
    service, searches = agent.Agent(MagicMock()), []
    service._containers = frozenset()
    for port, names in enumerate([{}, {}, {("mac", "address"): "/db"}, {}, {}]):
        agent.derive.return_value = Ways(names=names, published={port})
        service._untidy.wait = AsyncMock(side_effect=[True, False])
        asyncio.run(service._apply())
        asyncio.run(service._tidy())
        searches.append(agent.kernel.flows.await_count)
    assert searches == [1, 1, 2, 3, 3]
