"""Find which releases answer requests. After a failure without a rollback, that is not the current one."""

from __future__ import annotations

from collections.abc import Sequence

from services.console.logs.attribution import Attribution
from services.console.phrases import either, joined
from services.console.platform.marathon import App
from services.console.records import canaries
from services.console.records.documents import FAILED, NOT_STARTED, ROLLED_BACK, Release
from services.console.records.progress import serves


async def releases(attribution: Attribution, app: App) -> list[int]:
    """Return the releases that have a healthy instance."""
    versions = {each.version for each in app.instances if serves(app, each)}
    return sorted(filter(None, {await attribution.release(version) for version in versions}))


def failure(app: App, current: Release | None, serving: Sequence[int]) -> str:
    """Return that the current release failed and what serves instead, or "" if it works by now or has not failed."""
    if current is None or current.result != FAILED or not app.wanted:
        return ""
    older = [str(number) for number in serving if number != current.release]
    if older:
        names = f"{either(len(older), 'release', 'releases')} {joined(older)}"
        beside = " beside it" if current.release in serving else ""
        return f"release {current.release} failed; {names} still {either(len(older), 'serves', 'serve')}{beside}"
    return "" if any(serves(app, each) for each in app.instances) else f"release {current.release} failed; none serves"


def last_failed(latest: Sequence[Release]) -> Release | None:
    """Return the newest release that was started, if it failed without a rollback. Its instances may be healthy."""
    newest = next((each for each in latest if each.result != NOT_STARTED), None)
    return newest if newest and newest.result == FAILED else None


def outcome(release: Release) -> str:
    """Return one sentence about a release that failed."""
    end = "was not rolled back" if release.result == FAILED else "was rolled back"
    how = " as a canary" if _failed_as_canary(release) else ""
    return f"Release {release.release} by {release.by} failed{how} and {end}."


def stopped_canary(latest: Sequence[Release]) -> Release | None:
    """Return the newest release if it failed as a canary. That can happen long after `deploy` has returned."""
    return next((each for each in latest[:1] if each.result == ROLLED_BACK and _failed_as_canary(each)), None)


def _failed_as_canary(release: Release) -> bool:
    return (release.canary or {}).get("verdict") == canaries.FAILED
