"""Write the last event of a move or restore: what people see, and the exit status."""

from __future__ import annotations

from services.console.data.move_state import State
from services.console.data.restore_origin import way_back
from services.console.errors import Exit
from services.console.records import documents
from services.console.records.documents import Job, Json
from services.console.releases import ends
from services.console.rollout.decide.move import moment


def done(job: Job, state: State, now: float) -> Json:
    """Return the end of one whose application has the copy."""
    if state.result != documents.LIVE:
        return state.end
    outage = _outage(state, now) if job.instances else ""
    end = {**state.end, "from": job.source, "to": job.target}
    if not job.kind.restores:
        lines = [
            f"The data of {job.app} is on {job.target} with release {job.release}{outage}.",
            f"The old copy stays until you remove it: {_removal(job)} --host {job.source}",
        ]
        return {**end, "text": "\n".join(lines)}
    if state.copy_of:
        text = (
            f"{job.app} runs on {job.target} with the data of {state.backup}. Only {state.copy_of} has {state.lacks}."
        )
        return {**end, "text": text, "undo": "", "backup": state.backup, "former": "", "of": state.copy_of}
    lines = [f"{job.app} has the data of {state.backup} on {job.target}, with release {job.release}{outage}."]
    undo = f"utopia data restore {state.kept} -a {job.app}" if state.kept and job.source == job.target else ""
    if state.lacks and (undo or job.source != job.target):
        lines.append(f"Set aside: {state.lacks}. The undo brings them back while {job.source} has their folder.")
    if job.source != job.target:
        undo = way_back(job.app, job.source)
        lines.append(f"The old folder stays until you remove it: {_removal(job)} --host {job.source}")
    if state.kept:
        lines.append(f"The replaced folder stays until you remove it: {_removal(job)} --former {state.kept}")
    return {**end, "text": "\n".join(lines), "undo": undo, "backup": state.backup, "former": state.kept}


def undone(job: Job, state: State, text: str) -> Json:
    """Return the end of one that has not happened."""
    end = ends.document(Exit.ROLLED_BACK, text, error=_error(job, state))
    return {**end, "stopped": job.stopped_by} if state.result == documents.STOPPED else end


def unharmed(job: Job) -> str:
    """Return the text for an application that needs no new start."""
    return f"the data of {job.app} is unchanged" if job.kind.restores else f"the data stays on {job.source}"


def runs_again(job: Job, state: State, now: float) -> str:
    """Return the text for an application that was stopped in vain."""
    return f"{job.app} runs on {job.source} with its old data{_outage(state, now)}"


def still_down(job: Job, state: State) -> Json:
    """Return the end of one whose application does not start on its old data."""
    error = _error(job, state)
    what = f"the {job.do} failed, and {job.app} does not run on {job.source} yet; its data there is unchanged"
    steps = [f"utopia why -a {job.app}    the platform keeps trying", *error["next"]]
    return ends.document(Exit.NOT_ROLLED_BACK, "", error={**error, "what": what, "next": steps})


def not_undone(job: Job, state: State, cause: str) -> Json:
    """Return the end of a restore whose former folder could not be put back."""
    steps = [
        f"utopia data list -a {job.app}    when {job.target} answers",
        f"utopia data restore before-{moment(job)} -a {job.app}    if the list has this folder: it is your former data",
        *([f"utopia scale {job.instances_before} -a {job.app}    afterwards"] if job.instances_before else []),
    ]
    what = f"the restore of {state.backup} failed and was NOT undone; {job.app} is stopped, and no data is deleted"
    return ends.document(Exit.NOT_ROLLED_BACK, "", error={"what": what, "cause": cause, "next": steps})


def _error(job: Job, state: State) -> Json:
    before, is_stopped = state.end.get("error") or {}, state.result == documents.STOPPED
    subject = f"the restore of {state.backup}" if job.kind.restores else f"the move to {job.target}"
    steps = list(before.get("next", ())) if state.result == documents.ROLLED_BACK else []
    # A whole copy stays: an instance may have written to it.
    if job.kind.restores and state.kept:
        steps.append(f"{_removal(job)} --former {state.kept}    deletes the restored copy")
    elif state.copy and not job.kind.restores:
        steps.append(f"{_removal(job)} --host {job.target}    deletes the copy, before another attempt")
    return {
        "what": f"{subject} was stopped by {job.stopped_by}" if is_stopped else f"{subject} failed",
        "cause": "" if is_stopped else before.get("cause") or before.get("what", ""),
        "next": steps,
    }


def _outage(state: State, now: float) -> str:
    return f", after an outage of up to {now - state.stopped_at:.0f} s"


def _removal(job: Job) -> str:
    return f"utopia data remove -a {job.app}"
