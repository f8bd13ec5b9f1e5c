"""End a move or restore, whatever its result: record the new host, or start on the old data again."""

from __future__ import annotations

from services.console.data import departures
from services.console.data.agents import AgentError
from services.console.data.move_state import State
from services.console.platform.marathon import App, RejectedError
from services.console.records import documents, folders, specs
from services.console.records.facts import RELEASE
from services.console.records.progress import serves
from services.console.rollout import effects, questions
from services.console.rollout.decide import ending, move_ends
from services.console.rollout.decide.move import hold_request, swap_path
from services.console.rollout.decide.patience import BACK_SECONDS
from services.console.rollout.decide.turn import Turn
from services.console.rollout.effects import AskHost


def settle(turn: Turn) -> None:
    """Do the next part of the end."""
    job, state, app = turn.job, State.of(turn.journal), turn.main.app
    has_happened = _has_happened(turn, state)
    if job.kind.restores and state.stopped and not (has_happened or state.undone):
        _put_back(turn, state)
    elif not state.tidy:
        _tidy(turn, state, has_happened=has_happened)
    elif has_happened:
        if job.source != job.target:
            turn.do(effects.RecordMove())
        ending.end(turn, state.result, move_ends.done(job, state, turn.now), state.left)
    else:
        turn.do(effects.Record({"host": job.source}))  # a rollback to this release must not start on its copy
        if app and specs.unrecorded(app).host in ("", job.source) and state.stopped_at and job.instances_before:
            _start_again(turn, app, state)
        else:
            _end_undone(turn, state, move_ends.unharmed(job))


def _has_happened(turn: Turn, state: State) -> bool:
    """Return whether the application has the copy. The scheduler counts: another tool may have changed it since."""
    job, app = turn.job, turn.main.app if turn.journal.version else None
    if job.kind.restores:  # the host may be the same
        return state.result == documents.LIVE or (app is not None and app.labels.get(RELEASE) == str(job.release))
    return app is not None and specs.unrecorded(app).host == job.target


def _put_back(turn: Turn, state: State) -> None:
    """Put the former folder back. The application must not start before that, if it is its own."""
    job, kept = turn.job, ""
    _stop_runs(turn, state, has_happened=False)
    try:
        turn.do(hold_request(job))
        kept = turn.get(AskHost("DELETE", job.target, swap_path(job, state)))["kept"]
    except AgentError as error:
        if job.source == job.target:
            if turn.waited("putting back") > job.patience:
                ending.end(turn, documents.FAILED, move_ends.not_undone(job, state, str(error)), state.left)
            return
        turn.say(f"{error}; the restored folder may be left there")
    if kept:
        turn.say(f"took the restored folder back; it is kept as {kept}")
    turn.store(move=state.changed(undone=True, kept=kept))
    turn.again = True


def _stop_runs(turn: Turn, state: State, *, has_happened: bool) -> None:
    """Stop the runs that are meant for the other folder."""
    for run in turn.get(questions.ActiveRuns()) if state.copy else ():
        if (run.release == turn.job.release) != has_happened:
            turn.do(effects.StopRun(run.id))
            turn.say(f"stopped the run {run.id}: it would use the wrong copy", once=True)


def _tidy(turn: Turn, state: State, *, has_happened: bool) -> None:
    """Stop the wrong runs. Then mark the stale folder, free the old one, and drop unfinished copies."""
    job = turn.job
    _stop_runs(turn, state, has_happened=has_happened)
    # A failed restore has put the target's former folder back, with the mark that it had.
    if job.source != job.target and (has_happened or (state.copy and not job.kind.restores)):
        stale, current = (job.source, job.target) if has_happened else (job.target, job.source)
        try:
            turn.do(AskHost("PUT", stale, departures.path(current), departures.SECONDS))
        except AgentError as error:
            turn.say(f"{error}; its folder is not marked as stale yet")
    for request, remark in (
        (hold_request(turn.job, "DELETE"), "nothing can start on the old folder for up to 5 min"),
        (AskHost("DELETE", turn.job.target, "copies"), "an unfinished copy may be left; see `utopia data list`"),
    ):
        try:
            turn.do(request)
        except AgentError as error:
            turn.say(f"{error}; {remark}")
    turn.store(move=state.changed(tidy=True))
    turn.again = True


def _start_again(turn: Turn, app: App, state: State) -> None:
    job, health = turn.job, specs.unrecorded(app).application.health
    seconds = max(job.patience, BACK_SECONDS) + (health.start if health else 0)
    if app.wanted and not app.deployments and any(serves(app, each) for each in app.instances):
        _end_undone(turn, state, move_ends.runs_again(job, state, turn.now))
    elif turn.waited("starting again") > seconds or _stays_down(turn, app):
        ending.end(turn, documents.ROLLED_BACK, move_ends.still_down(job, state), next(iter(app.deployments), ""))
    elif not app.wanted:
        try:
            turn.do(*map(effects.Abandon, app.deployments), effects.Scale(app.id, job.instances_before))
            turn.say(f"starting on {job.source} again", once=True)
        except RejectedError as error:
            turn.say(f"Marathon rejects the start on {job.source}: {error}", once=True)


def _stays_down(turn: Turn, app: App) -> bool:
    """Return whether its host lets nothing start on the folder. Waiting for it would block the next restore."""
    if not (app.wanted and turn.every("loss", 10.0)):
        return False
    try:
        return folders.stays_down(app, turn.get(AskHost("GET", turn.job.source, "lost")))
    except AgentError:
        return False


def _end_undone(turn: Turn, state: State, text: str) -> None:
    result = documents.STOPPED if state.result == documents.STOPPED else documents.ROLLED_BACK
    ending.end(turn, result, move_ends.undone(turn.job, state, text))
