"""Read what a plan is based on: the live application, its release, and a deployment in progress."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import history, running
from services.console.records.documents import Json, Release
from services.console.records.running import Running

RELEASE = "UTOPIA_RELEASE"  # the label with the number of the release


@dataclass(frozen=True, slots=True, kw_only=True)
class Facts:
    """`live` is None if the application does not exist, `record` if `utopia` did not release it.

    `sent`: the definition that the live release had. `releases`: the newest first.
    """

    app: str
    live: App | None = None
    record: Release | None = None
    sent: Json | None = None
    releases: tuple[Release, ...] = ()
    running: Running | None = None

    @property
    def left(self) -> str:
        """Return the deployment in Marathon that a failed release has left, or an empty text."""
        active = self.live.deployments if self.live else ()
        return next((release.left for release in self.releases if release.left in active), "")

    @property
    def base(self) -> str:
        """Return Marathon's version of the live definition."""
        return self.live.version if self.live else ""

    @property
    def release(self) -> int | None:
        """Return the number of the live release."""
        return self.record.release if self.record else None


async def gather(console: Console, app: str) -> Facts:
    """Return the facts for TEAM/NAME. Raise AwayError."""
    live, active, releases = await asyncio.gather(
        marathon.read(console.marathon, f"/{app}"),
        running.read(console.store, app),
        history.latest(console.store, app),
    )
    label = live.labels.get(RELEASE, "") if live else ""
    record = next((release for release in releases if str(release.release) == label), None)
    sent = None
    if live and record and record.version:
        if live.config_version == record.version:  # at most scaled since then
            sent = live.definition
        else:
            sent = await marathon.version(console.marathon, live.id, record.version)
    return Facts(app=app, live=live, record=record, sent=sent, releases=tuple(releases), running=active)
