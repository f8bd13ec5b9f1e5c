"""Remember the host that keeps an application's data.

Each release hands the host on to the next, also if it has no `data`. The records stay after a removal.
"""

from __future__ import annotations

from collections.abc import Sequence

from services.console.records import history, unreleased
from services.console.records.documents import FAILED, LIVE, Json, Release
from services.console.records.spec import load
from services.console.state.store import Store


def remembered(releases: Sequence[Release]) -> str:
    """Return the host, or an empty text. `releases`: the newest first.

    A move that was rolled back does not count. But a first attempt does, because it may have written data.
    """
    started = [each for each in releases if each.host and (each.version or unreleased.has_run_commands(each))]
    stayed = [each for each in started if each.result in (LIVE, FAILED, "")]
    return next((each.host for each in stayed or started), "")


async def read(store: Store, app: str) -> str:
    """Return the host that keeps the data of TEAM/NAME, or an empty text. Raise AwayError."""
    return remembered(await history.latest(store, app))


def named(spec: Json | None) -> str:
    """Return the host in `place` of a stored value, or an empty text."""
    return str(load(spec).application.place.only.get("host", "")) if spec else ""


async def moved(store: Store, app: str, source: str, target: str) -> None:
    """Record that the data of earlier releases is on `target` now, so that no rollback returns to the old copy.

    Raise AwayError.
    """
    for release in await history.latest(store, app):
        if release.host == source:
            await history.change(store, app, release.release, host=target, overruled=named(release.spec))


async def forget(store: Store, app: str, host: str) -> None:
    """Record that this host no longer has data of TEAM/NAME. Raise AwayError."""
    for release in reversed(await history.latest(store, app)):
        if release.host == host:
            await history.change(store, app, release.release, host="")
