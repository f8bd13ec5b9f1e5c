"""Get the reports of the databases on one host, with one request for all viewers."""

from __future__ import annotations

import time
from dataclasses import dataclass, field, replace

import aiohttp
import orjson

from services.console.errors import ConsoleError
from services.console.explain.databases.report import Report, parse
from services.console.platform import data_service
from services.console.platform.context import Console
from services.console.settings import Settings

KEPT_SECONDS = 4.0  # each request starts a program on the host
_SECONDS, _WAIT = 6.0, 4.5  # for the request, and for its viewers
_BRIEF, _RECENT = 1.0, 15.0  # s. Pages cannot wait for a slow host, so they get its last answer while that is recent


@dataclass
class _Last:
    at: float = 0
    reports: dict[str, Report] = field(default_factory=dict)


async def reports(console: Console, host: str, instances: tuple[str, ...]) -> dict[str, Report]:
    """Return a report for each TEAM/NAME:TASK."""

    async def new() -> _Last:
        return _Last()

    async def renew() -> _Last:
        last.reports, last.at = await _asked(console.settings, host, instances), time.monotonic()
        return last

    found = last = await console.shared.get(("last database reports", instances), new, 600)
    key, is_recent = ("database reports", instances), last.reports and time.monotonic() - last.at < _RECENT
    try:
        found = await console.shared.within(_BRIEF if is_recent else _WAIT, key, renew, KEPT_SECONDS)
        if any(each.cause == "recovery" for each in found.reports.values()):
            console.shared.drop(key)  # `status` often follows a start at once
    except TimeoutError as error:
        if not is_recent:
            return dict.fromkeys(instances, Report(unknown=f"{host}: {data_service.reason(error)}"))
    return {name: replace(each, age=each.age + time.monotonic() - found.at) for name, each in found.reports.items()}


async def _asked(settings: Settings, host: str, instances: tuple[str, ...]) -> dict[str, Report]:
    outdated = dict.fromkeys(instances, Report(outdated="platform"))
    if settings.agents is None:
        return outdated
    try:
        urls, tls = data_service.access(settings, "the databases")
        url, query = f"{urls[host]}/v1/databases", [("of", each) for each in instances]
        async with (
            aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=_SECONDS)) as session,
            session.get(url, params=query, ssl=tls, allow_redirects=False) as response,
        ):
            if response.status == 400:  # an agent of 0.4.0
                return outdated
            response.raise_for_status()
            answers = orjson.loads(await response.read())["databases"]
        return {each: parse(answers[each]) for each in instances}
    except ConsoleError as error:
        reason = error.what
    except (aiohttp.ClientResponseError, LookupError, ValueError):
        reason = f"{host} gives no report"
    except (aiohttp.ClientError, TimeoutError) as error:
        reason = f"{host}: {data_service.reason(error)}"
    return dict.fromkeys(instances, Report(unknown=reason))
