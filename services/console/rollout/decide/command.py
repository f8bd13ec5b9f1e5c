"""Run `release:` of utopia.yaml, before any instance changes."""

from __future__ import annotations

from dataclasses import asdict, replace

from services.console.errors import Exit
from services.console.platform.marathon import App, Failure, RejectedError
from services.console.records import documents, failures, steps
from services.console.records.documents import Job, Json, load
from services.console.releases import ends
from services.console.releases.release_command import MOST_NOTES, QUIET_SECONDS, State, run_id
from services.console.rollout import effects, questions
from services.console.rollout.decide import ending
from services.console.rollout.decide.turn import Turn
from services.console.runs.excerpt import Shown
from services.console.runs.run import FAILED, LOST, RUNNING, STARTING, SUCCEEDED, TIMED_OUT, WAITING, Run


def run(turn: Turn) -> None:
    """Start or check the run, and end this step when it is over."""
    job, state = turn.job, load(State, turn.journal.progress)
    found = turn.get(questions.CommandRun())
    if found is None and state.accepted:
        found = Run(id=run_id(job), app=job.app, state=LOST, message="the scheduler no longer knows it")
    elif found is None and (job.stopped_by or turn.main.version != job.base):
        _leave(turn)  # the next step reports both
        return
    elif found is None:
        try:
            found = turn.get(effects.StartCommand())
        except RejectedError as error:
            ending.end(turn, documents.NOT_STARTED, _rejected(error))
            return
    _report(turn, found, state)
    if found.state == SUCCEEDED:
        turn.do(effects.RecordSeed())
    if found.over:
        _finish(turn, found)
    elif job.stopped_by:  # the lock stays until it has ended, so that two never run at once
        turn.do(effects.StopRun(found.id))


def _report(turn: Turn, run: Run, before: State) -> None:
    """Report what is new: the state of the run, then its output."""
    notes = [note for note in _notes(turn.job, run, turn.now - turn.job.at) if note not in before.reported]
    notes = notes[: max(0, MOST_NOTES - len(before.reported))]
    turn.say(*notes)
    state = replace(before, accepted=True, reported=[*before.reported, *notes])
    if run.attempts and run.state not in (WAITING, STARTING):
        if output := turn.get(questions.Output(run, load(Shown, state.shown))):
            turn.say(*output[0])
            state = replace(state, shown=asdict(output[1]))
        elif run.over and run.started and run.state != LOST:
            turn.say(f"its output cannot be read from {run.host} now; see `utopia job logs {run.id}`")
    (turn.remember if before.accepted else turn.store)(progress=asdict(state))


def _notes(job: Job, run: Run, waited: float) -> list[str]:
    notes = []
    if run.state == WAITING and run.message and waited >= QUIET_SECONDS:
        notes.append(f"the release command {run.result}")
    elif run.state == STARTING and waited >= 2 * QUIET_SECONDS:
        notes.append(f"waiting for {run.host} to pull and start the image")
    elif run.state == RUNNING or run.started:
        notes.append(f"the release command started on {run.host} ({run.id})")
    if run.state == RUNNING and run.message:
        notes.append(run.message)
    if job.stopped_by and not run.over:
        notes.append(f"stopped by {job.stopped_by}, stopping the release command")
    return notes


def _finish(turn: Turn, run: Run) -> None:
    job, app = turn.job, turn.main.app
    turn.say(f"the release command {run.summary}")
    if job.stopped_by:
        ending.end(turn, documents.STOPPED, _stayed(ends.stopped(job), job, run, app))
    elif run.state != SUCCEEDED:
        error = {
            "what": f"release {job.release} failed before any new instance started",
            "cause": f"the release command {run.result}",
            "next": _advice(run),
        }
        end = ends.document(Exit.ROLLED_BACK, "", error=error)
        ending.end(turn, documents.ROLLED_BACK, _stayed(end, job, run, app))
    elif turn.main.version != job.base:
        what = f"{job.app} was changed outside `utopia` while the release command ran; no instance was replaced"
        error = {"what": what, "cause": "", "next": ["run the command again"]}
        ending.end(turn, documents.NOT_STARTED, ends.document(Exit.INVALID, "", error=error))
    else:
        _leave(turn)


def _leave(turn: Turn) -> None:
    turn.go(steps.NEW, progress={}, failure=None)


def _stayed(end: Json, job: Job, run: Run, app: App | None) -> Json:
    """Return the end with what still serves. Half a migration can break the old instances."""
    text = f"release {job.previous} stayed live" if job.base and job.previous else "no instance was started"
    end = ends.with_shortfall({**end, "text": text}, app)
    if run.started or run.state == LOST:
        end["text"] += "; what the command has changed is not undone"
    return end


def _advice(run: Run) -> list[str]:
    if not run.attempts and run.state == FAILED:
        return ["lower `release.memory` in utopia.yaml, or ask an operator about the hosts"]
    steps = [f"utopia job logs {run.id}    show its output"] if run.started or run.exit_status else []
    if run.state == LOST:
        return ["it may have done all, some or none of its work: check that, then deploy again", *steps]
    if run.state == TIMED_OUT:
        return ["raise `release.timeout` in utopia.yaml", *steps]
    if run.out_of_memory:
        return ["set a higher `release.memory` in utopia.yaml", *steps]
    if not steps and run.attempts:
        attempt = run.attempts[-1]
        advice = failures.explain(Failure(attempt.task, attempt.host, "", "", attempt.message)).advice
        return [advice] if advice else []
    return steps


def _rejected(error: RejectedError) -> Json:
    if error.status in (404, 405):
        what = "the scheduler is too old for `release`"
        return ends.not_started(Exit.INVALID, what, "", ["deploy again after the platform's upgrade"])
    cause = "; ".join([error.message, *error.details])
    return ends.not_started(Exit.INVALID, "the scheduler rejects the release command", cause)
