"""Weigh the evidence against a watched release: a crash, or a jump in failed requests. Pure."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from services.console.explain import error_rates
from services.console.explain.error_rates import Requests
from services.console.phrases import joined
from services.console.platform.marathon import App
from services.console.records.documents import LIVE
from services.console.records.progress import Failed
from services.console.rollout.questions import Crash
from services.console.rollout.watch import questions
from services.console.rollout.watch.snapshot import Turn
from utopia.model.definition.processes import MAIN

BEFORE = 300.0  # s before the deployment, whose requests are the measure
EARLIEST = 10.0  # s of requests for a verdict before the end, so that one burst does not decide


class Traffic(NamedTuple):
    """What is known about the requests, and the failure that they prove."""

    text: str = ""
    failed: Failed | None = None


def crash(turn: Turn, app: App) -> Failed | None:
    """Return the failure if an instance of the release has ended by its own fault."""
    if failed := turn.get(Crash(app, turn.watch.known_exit)):
        return failed
    for name, worker in turn.get(questions.Workers()).items():
        if failed := turn.get(Crash(worker, turn.watch.workers[name])):
            return replace(failed, text=f"{name}: {failed.text}", cause=f"{name}: {failed.cause}")
    return None


def exits(turn: Turn, app: App) -> dict[str, int]:
    """Return how often each process has exited with status 0, if it has."""
    processes = {MAIN: app, **turn.get(questions.Workers())}
    return {name: each.exits.count for name, each in processes.items() if each.exits.count}


def requests(turn: Turn) -> Traffic:
    """Compare the requests since the release is live with those before its deployment."""
    watch = turn.watch
    over = turn.now >= watch.until
    if not over and turn.now < watch.since + EARLIEST:
        return Traffic()
    try:
        since = turn.get(questions.Counted(watch.since, watch.until))
        before = _before(turn) if since.failed else Requests()
    except questions.UncountedError as error:
        return Traffic(f"requests were not checked ({error})")
    if not error_rates.jumped(before, since, error_rates.SLIGHT if over else error_rates.GRAVE):
        if over and (reason := turn.get(questions.LogGap())):
            return Traffic(f"requests were not checked ({reason})")
        return Traffic(str(since) if since.total else "no requests")
    if lost := turn.get(questions.SilentHosts()):
        return Traffic(f"{since} while the platform had no contact with {joined(lost)}")
    cause = f"{since}; before the deployment, {before}" if before.total else str(since)
    return Traffic(str(since), Failed(str(since), cause))


def _before(turn: Turn) -> Requests:
    """Return the last requests of the previous release. A failed one is no measure: a second attempt would pass."""
    previous, began = turn.get(questions.Previous()), turn.watch.began
    if previous is None or previous.result != LIVE:
        return Requests()
    return turn.get(questions.Counted(max(began - BEFORE, previous.at + previous.seconds), began))
