"""Run `release:` of utopia.yaml, as the first step of a deployment.

The id of the run follows from that of the deployment, and the scheduler starts each id once. So any console can
continue this step, and the command never runs twice.
"""

from __future__ import annotations

import time
from dataclasses import asdict, dataclass, field, replace

from services.console.errors import AwayError, Exit
from services.console.phrases import exact_duration
from services.console.platform.context import Console
from services.console.platform.marathon import App, Failure, RejectedError
from services.console.records import documents, failures, history, journals, spec
from services.console.records.actions import kind_of
from services.console.records.changes import Change
from services.console.records.documents import Job, Journal, Json, load
from services.console.records.progress import Event
from services.console.records.spec import Spec
from services.console.releases import _seeding, ends
from services.console.releases.recorder import NEW, Recorder
from services.console.runs import excerpt, scheduler
from services.console.runs.excerpt import MARK, Shown
from services.console.runs.run import FAILED, LOST, RELEASE, RUNNING, STARTING, SUCCEEDED, TIMED_OUT, WAITING, Run
from services.console.runs.sandbox import GoneError
from utopia.definition.marathon import run_of

STEP = "release command"
QUIET_SECONDS = 5.0  # of waiting, before people see the reason
MOST_NOTES = 20  # about its state; the reason for waiting may change with each offer
# An older console takes an unknown step for the end of a rollback. It then reports this, and deploys nothing.
_OLDER = {
    "cause": "the leading console is too old for `release`",
    "advice": "deploy again after the platform's upgrade",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class State:
    """Stored as the journal's `progress`. `accepted`: the scheduler had the run. `shown`: of its output."""

    accepted: bool = False
    reported: list[str] = field(default_factory=list)
    shown: Json = field(default_factory=dict)


def is_due(do: str, new: Spec | None) -> bool:
    """Return whether a deployment runs the command. A rollback must not depend on it, and may find a newer schema."""
    return new is not None and new.application.release is not None and kind_of(do).new_settings


def planned(do: str, new: Spec | None) -> list[Change]:
    """Return the line of a plan that says whether the command runs."""
    wanted = new.application.release if new else None
    if wanted is None or kind_of(do).adjusts:
        return []
    if not is_due(do, new):
        return [Change("note", "a rollback does not run the release command, and does not undo it")]
    limit = exact_duration(wanted.timeout)
    return [Change("first", f"the release command runs once, for at most {limit}: {command_text(wanted.command)}")]


def command_text(given: str | tuple[str, ...]) -> str:
    """Return a command as one short line."""
    text = " ".join((given if isinstance(given, str) else " ".join(given)).split())
    return text if len(text) <= 80 else f"{text[:77]}..."


def run_id(job: Job) -> str:
    """Return the id of a deployment's run."""
    return f"release-{job.release}-{job.id[:8]}"


async def prepare(console: Console, job: Job, new: Spec | None) -> None:
    """Make the command the first step, if it is due. Call this before the job is stored: no leader can skip it then."""
    if job.makes_release and is_due(job.do, new):
        await journals.begin(console.store, job, Journal(id=job.id, step=STEP, failure=_OLDER))


async def advance(console: Console, record: Recorder, app: App | None) -> None:
    """Start or check the run, and end this step when it is over. Raise AwayError and ReplacedError."""
    job, before = record.job, load(State, record.journal.progress)
    run = await scheduler.read(console, job.app, run_id(job))
    if run is None and before.accepted:
        run = Run(id=run_id(job), app=job.app, state=LOST, message="the scheduler no longer knows it")
    elif run is None and (job.stopped_by or _is_changed(job, app)):
        await _leave(record, [])  # the next step reports both
        return
    elif run is None:
        try:
            run = await scheduler.start(console, job.app, run_id(job), await _request(console, job))
        except RejectedError as error:
            await record.end(documents.NOT_STARTED, _rejected(error))
            return
    state, events = await _observe(console, job, run, before)
    if run.state == SUCCEEDED:
        await _seeding.succeeded(console, job)
    if run.over:
        await _finish(record, run, events, app)
        return
    if events or not before.accepted:
        await record.save(events, progress=asdict(state))
    else:
        record.remember(asdict(state))
    if job.stopped_by:  # the lock stays until it has ended, so that two never run at once
        await scheduler.stop(console, job.app, run.id)


def _is_changed(job: Job, app: App | None) -> bool:
    return (app.version if app else "") != job.base


async def _request(console: Console, job: Job) -> Json:
    release = await history.read(console.store, job.app, job.release)
    application = spec.load(release.spec).application if release and release.spec else None
    if application is None or (wanted := application.release) is None:
        raise LookupError(f"{job.app}: the record of release {job.release} has no release command")
    begin = run_of(application, wanted)
    first = await _seeding.variables(console, job, application)
    return {
        "kind": RELEASE,
        "by": job.by,
        "app": job.definition,
        **begin,
        "env": {**begin["env"], **wanted.config, **first},
        "timeout": wanted.timeout,
        **({"mem": wanted.memory} if wanted.memory else {}),
    }


async def _observe(console: Console, job: Job, run: Run, state: State) -> tuple[State, list[Event]]:
    """Return what is new: the state of the run, then its output."""
    state, notes = replace(state, accepted=True), _notes(job, run)
    lines: list[str] = []
    if run.attempts and run.state not in (WAITING, STARTING):
        try:
            lines, shown = await _output(console, run, load(Shown, state.shown))
            state = replace(state, shown=asdict(shown))
        except (GoneError, AwayError):  # the result does not depend on the output, and the next check tries again
            if run.over and run.started and run.state != LOST:
                lines = [f"its output cannot be read from {run.host} now; see `utopia job logs {run.id}`"]
    unseen = [note for note in notes if note not in state.reported][: max(0, MOST_NOTES - len(state.reported))]
    return replace(state, reported=[*state.reported, *unseen]), [Event(text) for text in (*unseen, *lines)]


def _notes(job: Job, run: Run) -> list[str]:
    notes, waited = [], time.time() - job.at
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


async def _output(console: Console, run: Run, before: Shown) -> tuple[list[str], Shown]:
    attempt = run.attempts[-1]
    found, shown = await excerpt.new_lines(console, attempt, before)
    lines = [f"{MARK} {line}".rstrip() for line in found]
    if shown.cut and not before.cut:
        lines.append(f"its output is too long for this list; `utopia job logs {run.id}` shows all of it")
    if shown.cut and run.over:
        last = await excerpt.last_lines(console, attempt, shown)
        lines += ["its last lines:", *(f"{MARK} {line}" for line in last)]
    return lines, shown


async def _finish(record: Recorder, run: Run, events: list[Event], app: App | None) -> None:
    job = record.job
    events.append(Event(f"the release command {run.summary}"))
    if job.stopped_by:
        await record.end(documents.STOPPED, _stayed(ends.stopped(job), job, run, app), events)
    elif run.state != SUCCEEDED:
        error = {
            "what": f"release {job.release} failed before any new instance started",
            "cause": f"the release command {run.result}",
            "next": _advice(run),
        }
        end = ends.document(Exit.ROLLED_BACK, "", error=error)
        await record.end(documents.ROLLED_BACK, _stayed(end, job, run, app), events)
    elif _is_changed(job, app):
        what = f"{job.app} was changed outside `utopia` while the release command ran; no instance was replaced"
        error = {"what": what, "cause": "", "next": ["run the command again"]}
        await record.end(documents.NOT_STARTED, ends.document(Exit.INVALID, "", error=error), events)
    else:
        await _leave(record, events)


async def _leave(record: Recorder, events: list[Event]) -> None:
    await record.save(events, step=NEW, progress={}, failure=None)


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
