"""Read the latest releases, once for all viewers of the same moment."""

from __future__ import annotations

from services.console.platform.context import Console
from services.console.records import history
from services.console.records.documents import Release

NUMBER = 20


async def read(console: Console, app: str) -> list[Release]:
    """Return the latest releases of TEAM/NAME, the newest first. Raise AwayError."""
    return await console.shared.get(("releases", app), lambda: history.latest(console.store, app, NUMBER))
