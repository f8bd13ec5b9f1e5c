"""Answer the request to stop a deployment that has ended."""

from __future__ import annotations

from services.console.errors import Exit, unchanged
from services.console.platform.context import Console
from services.console.records import history
from services.console.records.documents import LIVE, NOT_STARTED, ROLLED_BACK, STOPPED


async def result(console: Console, app: str, number: int) -> str:
    """Return the result of a release that does not run. Raise ConsoleError for one that may."""
    found = await history.read(console.store, app, number, newest=True)
    if found is None:
        raise unchanged(f"{app} has no release {number}", 404, "utopia releases")
    if found.result in (ROLLED_BACK, STOPPED, NOT_STARTED):
        return found.result
    good = [each.release for each in await history.latest(console.store, app) if each.result == LIVE]
    steps = [f"utopia rollback {each}    return to the last good release before it" for each in good if each < number]
    what, cause = f"release {number} is not being deployed", f"its result is: {found.result or 'unknown'}"
    raise unchanged(what, 409, "utopia releases", *steps[:1], status=Exit.INVALID, cause=cause)
