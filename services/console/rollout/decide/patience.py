"""Wait for a rollback or a removal in the scheduler, but not forever."""

from __future__ import annotations

import math
from dataclasses import replace

from services.console.phrases import exact_duration
from services.console.platform.marathon import App
from services.console.platform.task_messages import Reason
from services.console.records import documents, progress
from services.console.releases import ends
from services.console.rollout import questions
from services.console.rollout.decide import ending, parts
from services.console.rollout.decide.turn import Turn
from services.console.rollout.snapshot import Part
from utopia_lib.model.definition.labels import ALONE, DATABASE

BACK_SECONDS = 120.0  # that a rollback may take at least without progress
PULL_SECONDS = 30.0  # without progress while pulls fail. By then, the scheduler has tried the other hosts


def wait(turn: Turn, part: Part, what: str) -> None:
    """Give up if the deployment of a part makes no progress, or is known to make none."""
    journal, app, patience = turn.journal, part.app, max(turn.job.patience, BACK_SECONDS)
    left = next(iter(parts.deployments(turn, part)), journal.back or journal.deployment)
    # A removal starts nothing, and a failed restore has yet to put the former folder back.
    has_data = app and app.labels.keys() & {ALONE, DATABASE}
    starts_on_data = has_data and app and app.wanted and not (turn.job.kind.removes or turn.job.target)
    if app and starts_on_data and (loss := turn.get(questions.LostData(app))):
        end = ends.not_rolled_back(turn.job, loss.text, "", "it cannot start on this folder")
        ending.end(turn, documents.FAILED, end | {"error": end["error"] | {"next": list(loss.next)}}, left)
        return
    before = progress.start(journal.progress if turn.count(f"waits for {part.id}") > 1 else {})
    seconds, before = progress.elapsed(before, turn.now), replace(before, at=turn.now)
    if app is None:  # its last instances stop
        now = replace(before, waited=before.waited + seconds)
    else:
        now = progress.look(
            app, before, version=app.version, seconds=seconds, patience=math.inf, replaces=True
        ).progress
    turn.remember(progress=progress.document(now))
    if app and (host := _cannot_pull(app, now)):
        reason = f"{what} needs an image that {host} cannot pull; the platform keeps trying"
    elif now.waited >= patience and progress.overdue(
        app, now, patience + turn.get(questions.StopSeconds()), parts.settings(turn, app) if app else None
    ):
        reason = f"{what} makes no progress for {exact_duration(patience)} (`update.patience`)"
    else:
        return
    failure = journal.failure or {"cause": "", "advice": ""}
    ending.end(
        turn, documents.FAILED, ends.not_rolled_back(turn.job, failure["cause"], failure["advice"], reason), left
    )


def _cannot_pull(app: App, now: progress.Progress) -> str:
    """Return the host of the last failed pull, if only that keeps the instances from starting."""
    failure = app.failure
    if now.waited < PULL_SECONDS or len(now.exits) < progress.MOST_EXITS or now.starting:
        return ""
    return failure.host if failure and failure.end.reason is Reason.PULL else ""
