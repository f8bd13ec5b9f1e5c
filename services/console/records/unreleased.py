"""Know the applications that have no live release, because their first one failed. Marathon does not have them."""

from __future__ import annotations

from collections.abc import Sequence

from services.console.errors import ConsoleError, Exit
from services.console.records import history
from services.console.records.documents import FAILED, LIVE, NOT_STARTED, ROLLED_BACK, STOPPED, Json, Release
from services.console.state.store import Store

_WORDS = {ROLLED_BACK: "failed", STOPPED: "was stopped", NOT_STARTED: "was not started"}


def attempt(releases: Sequence[Release]) -> Release | None:
    """Return the last attempt to create an application that Marathon lacks. None: it was never tried, or removed."""
    last = next((each for each in releases if each.result), None)
    if last is None or last.removed or last.result not in _WORDS:
        return None
    never_ran = all(each.result not in (LIVE, FAILED) for each in releases)  # 0.3.0 did not store `creates`
    return last if last.creates or never_ran else None


def has_run_commands(release: Release) -> bool:
    """Return whether commands of a first release may have run, although perhaps no instance has."""
    return release.creates and release.result in (ROLLED_BACK, STOPPED)


def problem(release: Release) -> str:
    """Return the state of the application in a few words."""
    return f"no live release: release {release.release} {_WORDS[release.result]}"


class UnreleasedError(ConsoleError):
    """A request needs a live release. `release`: the last attempt."""

    def __init__(self, app: str, release: Release) -> None:
        steps = (f"utopia why -a {app}   show the cause", "utopia deploy   try again")
        super().__init__(f"{app} has {problem(release)}", status=Exit.INVALID, http=404, next_steps=steps)
        self.release = release


def refuse(app: str, releases: Sequence[Release]) -> None:
    """Raise UnreleasedError if the records know an application that Marathon lacks."""
    if release := attempt(releases):
        raise UnreleasedError(app, release)


async def dismiss(store: Store, app: str, left_secrets: Json | None = None) -> None:
    """Record the removal of an application, so that its last attempt no longer counts. Raise AwayError."""
    if last := next((each for each in await history.latest(store, app) if each.result), None):
        await history.change(store, app, last.release, removed=True, left_secrets=left_secrets)
