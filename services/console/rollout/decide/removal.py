"""Finish the removal of an application, once the scheduler has accepted it."""

from __future__ import annotations

from services.console.errors import Exit
from services.console.platform.router import RouteError
from services.console.records import documents
from services.console.releases import ends
from services.console.rollout import effects, questions
from services.console.rollout.decide import ending, parts, patience
from services.console.rollout.decide.turn import Turn


def watch(turn: Turn) -> None:
    """Wait until all instances have stopped. Then the host names lead nowhere."""
    job = turn.job
    if parts.deployments(turn, turn.main):
        patience.wait(turn, turn.main, "the removal")
    elif turn.main.app:
        reason = f"{job.app} was created again outside `utopia`"
        ending.end(turn, documents.FAILED, ends.not_rolled_back(job, "", "", reason))
    else:
        if not job.base:  # the scheduler only stops the runs of an application that it has had
            turn.do(*(effects.StopRun(each.id) for each in turn.get(questions.ActiveRuns())))
        # Once the application is gone, the scheduler no longer knows its times.
        if parts.drop(turn, max(turn.get(questions.StopSeconds()), job.patience)):
            _end(turn)


def _end(turn: Turn) -> None:
    job = turn.job
    result, end = documents.LIVE, ends.live(job, turn.now - job.at)
    try:
        turn.do(effects.Route([]))
    except RouteError as error:
        what = f"{job.app} was removed, but the router keeps its host names"
        step = f"ask an operator to send `DELETE /api/services{job.app_id}` to the router"
        result = documents.FAILED
        end = ends.document(Exit.NOT_ROLLED_BACK, "", error={"what": what, "cause": str(error), "next": [step]})
    turn.do(effects.RecordRemoval())
    ending.end(turn, result, end)
