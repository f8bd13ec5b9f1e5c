"""Follow the running containers of this agent's Docker engine."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import aiohttp
import orjson

log = logging.getLogger(__name__)

_EVENTS = {"filters": '{"type": ["container"], "event": ["start", "die"]}'}
_RETRY_SECONDS = 1.0
_LIST = aiohttp.ClientTimeout(total=60)


@dataclass(frozen=True, slots=True)
class Container:
    """`task` is empty for other containers. `ports`: (host port, its own port). `on_bridge`: on the default one."""

    task: str
    mac: str
    address: str
    ports: tuple[tuple[int, int], ...] = ()
    on_bridge: bool = True


async def follow(socket: str, take: Callable[[frozenset[Container]], None]) -> None:
    """Pass on all containers after each change. While the engine is away, they keep running."""
    is_away = False
    connector, unlimited = aiohttp.UnixConnector(socket), aiohttp.ClientTimeout()
    async with aiohttp.ClientSession(
        "http://docker", connector=connector, timeout=unlimited, raise_for_status=True
    ) as engine:
        while True:
            try:
                async with engine.get("/events", params=_EVENTS) as events:
                    take(await _running(engine, ""))
                    is_away = False
                    async for line in events.content:
                        event = orjson.loads(line)
                        take(await _running(engine, event["Actor"]["ID"] if event["Action"] == "die" else ""))
            except (aiohttp.ClientError, OSError, ValueError) as error:
                if not is_away:
                    log.warning("Docker does not answer: %r", error)
                is_away = True
            await asyncio.sleep(_RETRY_SECONDS)


async def _running(engine: aiohttp.ClientSession, ended: str) -> frozenset[Container]:
    """`ended`: the id of a container that the list may still have."""
    async with engine.get("/containers/json", timeout=_LIST) as answer:
        listed = orjson.loads(await answer.read())
    return frozenset(found for each in listed if each["Id"] != ended and (found := _container(each)))


def _container(listed: Any) -> Container | None:
    for name, network in ((listed.get("NetworkSettings") or {}).get("Networks") or {}).items():
        if network.get("IPAddress") and network.get("MacAddress"):
            ports = {(p["PublicPort"], p["PrivatePort"]) for p in listed.get("Ports") or () if p.get("PublicPort")}
            task = (listed.get("Labels") or {}).get("MESOS_TASK_ID", "")
            return Container(task, network["MacAddress"], network["IPAddress"], tuple(sorted(ports)), name == "bridge")
    return None
