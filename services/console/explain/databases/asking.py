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

KEPT_SECONDS = 4.0  # each request is work for the host
_SECONDS, _WAIT = 6.0, 4.5  # for the request, and for its viewers
BRIEF, _RECENT = 1.0, 15.0  # s. Pages cannot wait for a slow host, so they get its last answer while that is recent


@dataclass(frozen=True, slots=True)
class _Answer:
    at: float = 0
    reports: dict[str, Report] = field(default_factory=dict)

    def aged(self) -> dict[str, Report]:
        return {name: _older(each, time.monotonic() - self.at) for name, each in self.reports.items()}


async def reports(
    console: Console, host: str, instances: tuple[str, ...], *, hurried: bool = False
) -> dict[str, Report]:
    """Return a report for each TEAM/NAME:TASK. `hurried`: wait only for a moment."""
    key = ("database reports", instances)
    known = console.shared.last(key)
    last: _Answer = known.value if known else _Answer()

    async def renew() -> _Answer:
        asked = await _asked(console.settings, host, instances)
        return _Answer(time.monotonic(), _after(last, asked))

    is_recent = last.reports and time.monotonic() - last.at < _RECENT
    wait = BRIEF if is_recent or hurried else _WAIT
    try:
        found = await console.shared.within(wait, key, lambda: console.shared.remember(key, renew), KEPT_SECONDS)
    except TimeoutError as error:
        unknown = dict.fromkeys(instances, Report(unknown=f"{host}: {data_service.reason(error)}"))
        return last.aged() if is_recent else _after(last, unknown)
    if any(each.cause == "recovery" for each in found.reports.values()):
        console.shared.drop(key)  # `status` often follows a start at once
    return found.aged()


def _after(last: _Answer, new: dict[str, Report]) -> dict[str, Report]:
    """Give each unknown report the last one that was known."""
    known = {name: each.before if each.unknown else each for name, each in last.aged().items()}
    return {name: replace(each, before=known.get(name)) if each.unknown else each for name, each in new.items()}


def _older(report: Report, seconds: float) -> Report:
    return replace(report, age=report.age + seconds, before=report.before and _older(report.before, seconds))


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
