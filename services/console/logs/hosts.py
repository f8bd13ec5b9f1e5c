"""Read the last lines of running instances from their hosts, for when the log index is away."""

from __future__ import annotations

import asyncio
import re
from dataclasses import replace
from typing import Any

from services.console.errors import AwayError
from services.console.logs.attribution import Attribution
from services.console.logs.lines import Wanted
from services.console.platform import marathon_lists, mesos
from services.console.platform.context import Console
from services.console.platform.marathon import Instance, short_id
from services.console.platform.mesos import Sandbox

INSTANCES = 20  # that are read, at most
CHARACTERS = 16 * 1024  # of each file
_EXECUTOR = re.compile(r"\d\d:\d\d:\d\d\.\d{3} executor: ")


async def last_lines(console: Console, wanted: Wanted, reason: AwayError, seconds: float) -> list[dict[str, Any]]:
    """Return the lines that match, instance by instance, without a time. Raise `reason` if no host answers in time."""
    try:
        async with asyncio.timeout(seconds):
            return await _last_lines(console, wanted, reason)
    except TimeoutError:
        raise reason from None


async def _last_lines(console: Console, wanted: Wanted, reason: AwayError) -> list[dict[str, Any]]:
    attribution = Attribution(console, wanted.app_id.strip("/"))
    try:
        wanted = replace(wanted, processes=await attribution.processes())
        apps, framework, agents = await asyncio.gather(
            asyncio.gather(*(marathon_lists.app(console, each) for each in wanted.app_ids)),
            marathon_lists.framework(console),
            mesos.slaves(console),
        )
    except AwayError:
        raise reason from None
    addresses = {agent["hostname"]: mesos.address(agent) for agent in agents}
    chosen = [
        instance
        for app in apps
        for instance in (app.instances if app else ())
        if instance.host in addresses and short_id(instance.id).startswith(wanted.instance[:4])
        if wanted.release is None or await attribution.release(instance.version) == wanted.release
    ][:INSTANCES]
    read = [_lines(console, wanted, each, Sandbox(addresses[each.host], framework, each.id)) for each in chosen]
    found = [lines for lines in await asyncio.gather(*read) if lines is not None]
    if chosen and not found:
        raise reason
    return [line for lines in found for line in lines]


async def _lines(console: Console, wanted: Wanted, instance: Instance, sandbox: Sandbox) -> list[dict[str, Any]] | None:
    """Return None if the host does not answer."""
    try:
        texts = await asyncio.gather(*(mesos.tail(console, sandbox, name, CHARACTERS) for name in ("stdout", "stderr")))
    except AwayError:
        return None
    lines = [line for text in texts for line in text.splitlines()]
    return [
        {"at": None, "instance": short_id(instance.id), "release": None, "newest": False, "text": line}
        for line in lines
        if wanted.matches(line) and not _EXECUTOR.match(line)
    ]
