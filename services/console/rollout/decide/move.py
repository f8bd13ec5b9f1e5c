"""Give a stopped application another folder: its own on another host, or one from a backup.

The old folder is only read or set aside, so each failure can return to it. A restore to another host needs no answer
from the old one, which may be dead.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable

from services.console.data import room
from services.console.data.agents import AgentError
from services.console.data.move_state import State
from services.console.errors import Exit
from services.console.explain.hosts import LOST
from services.console.phrases import exact_duration
from services.console.platform.marathon import RejectedError
from services.console.records import documents, steps
from services.console.records.documents import Job
from services.console.records.progress import DRAIN_SECONDS
from services.console.releases import ends
from services.console.rollout import effects, questions
from services.console.rollout.decide import alone, ending, parts
from services.console.rollout.decide.turn import Turn
from services.console.rollout.effects import AskHost
from services.console.runs.run import WAITING
from utopia_lib.base.sizes import byte_size

RENEW_SECONDS = 20.0  # between renewals of the hold, which lasts 300 s
_OWN_STEPS = (steps.PREPARING, steps.HOLDING, steps.STOPPING, steps.COPYING, steps.SWITCHING)


class MoveError(Exception):
    """The move cannot go on. The text is the cause."""


def hold_request(job: Job, method: str = "PUT") -> AskHost:
    """Return the request that lets no new container start on the folder, or that ends this hold."""
    return AskHost(method, job.target if job.kind.restores else job.source, f"hold/{job.id}")


def swap_path(job: Job, state: State) -> str:
    """Return the request that puts a restored copy in the place of the folder, or undoes that."""
    return f"swap/{state.copy}/{state.inode}/{moment(job)}"


def moment(job: Job) -> str:
    """Return the time in the labels of former folders. Numbers of releases can repeat after a restore of ZooKeeper."""
    return time.strftime("%Y%m%d-%H%M%S", time.gmtime(job.at))


def guarded(turn: Turn, rule: Callable[[Turn], None]) -> None:
    """Follow the rule of any step of a move, while its folder stays held. Each failure leads to SETTLING."""
    job = turn.job
    try:
        _guard(turn)
        rule(turn)
    except (MoveError, AgentError, RejectedError) as error:
        turn.say(str(error))
        end = ends.document(Exit.ROLLED_BACK, "", error={"what": "", "cause": str(error), "next": []})
        ending.end(turn, documents.STOPPED if job.stopped_by else documents.ROLLED_BACK, end)


def _guard(turn: Turn) -> None:
    job, step = turn.job, turn.step
    if step in _OWN_STEPS and job.stopped_by:
        raise MoveError(f"stopped by {job.stopped_by}")
    if step == steps.SENDING and not parts.has_arrived(turn, turn.main):
        _check_unchanged(turn)
        if not job.kind.restores:
            _renew(turn)
    is_held = step == steps.STOPPING if job.kind.restores else step != steps.PREPARING
    if is_held and turn.every("hold", RENEW_SECONDS):
        # The next renewal notices a lapse. Once the release is sent, only old runs could still reach the folder.
        with contextlib.suppress(AgentError, *(() if step in _OWN_STEPS else (MoveError,))):
            _renew(turn)


def prepare(turn: Turn) -> None:
    """Check the room on the target. The instance still serves."""
    job, state = turn.job, State.of(turn.journal)
    _check_unchanged(turn)
    if state.bytes is not None and not job.kind.restores:
        hold(turn)
    elif found := turn.get(effects.Measure()).result:
        if found["bytes"] is None:
            raise MoveError(f"{job.source}: it cannot count the files within an hour")
        if lack := room.lack(job.target, found["bytes"], found["free"]):
            raise MoveError(lack)
        if job.kind.restores:
            turn.say(f"copying {state.backup} to {job.target}")
            turn.go(steps.COPYING)
        else:
            turn.say(f"{job.target} has room for {byte_size(found['bytes'])}")
            turn.store(move=state.changed(bytes=found["bytes"]))
            turn.again = True


def hold(turn: Turn) -> None:
    """Hold the folder, and wait for the runs on it."""
    job = turn.job
    _check_unchanged(turn)
    if awaited := alone.awaited(turn):
        _wait(turn, alone.SECONDS, f"the standby has not left ({awaited})")
        return
    turn.do(hold_request(job))
    # A run that starts from now on fails at the hold. So this list has all that can still write.
    runs = turn.get(questions.ActiveRuns()) if hold_request(job).host == job.source else []
    if started := next((each.id for each in runs if each.state != WAITING), ""):
        _wait(turn, job.patience, f"the run {started} has not ended")
        turn.say(f"waiting for the run {started}", once=True)
        return
    if job.instances_before:
        turn.say(f"stopping the instance on {job.source}")
    failure = turn.journal.failure if job.kind.restores else None  # it is for consoles that know no restore
    turn.go(steps.STOPPING, failure=failure, move=State.of(turn.journal).changed(stopped_at=turn.now))


def halt(turn: Turn) -> None:
    """Scale to 0, until no container has the folder."""
    job, app = turn.job, turn.main.app
    if app and app.version == job.base and job.clears in app.deployments:
        turn.do(effects.Abandon(job.clears))
    elif app and app.version == job.base and app.wanted:
        turn.do(effects.Scale(app.id, 0))
    elif app is None or app.wanted or app.config_version > job.base:
        raise _changed(turn)
    elif (
        # A restore ignores instances on a lost host. The scheduler kills them if it returns.
        any(each.state != LOST or not job.kind.restores for each in app.instances)
        or app.leaving
        or app.deployments
        or _renew(turn)
    ):
        seconds = job.patience + 2 * turn.get(questions.StopSeconds()) + DRAIN_SECONDS  # for requests, then to stop
        _wait(turn, seconds, f"a container on {job.source} still has the folder")
    else:
        if not job.kind.restores:
            turn.say(f"copying from {job.source} to {job.target}")
        step = steps.SWITCHING if job.kind.restores else steps.COPYING
        turn.go(step, move=State.of(turn.journal).changed(stopped=app.version))


def copy(turn: Turn) -> None:
    """Copy and verify."""
    restores = turn.job.kind.restores
    if not restores and turn.count("turns") == 1:
        _renew(turn)
    work = turn.get(effects.Copy())
    turn.say(*work.news)
    if work.result:
        turn.go(steps.HOLDING if restores else steps.SWITCHING, move=State.of(turn.journal).changed(**work.result))


def switch(turn: Turn) -> None:
    """Make the copy the folder. The steps of a deployment follow."""
    job, state = turn.job, State.of(turn.journal)
    _check_unchanged(turn)
    _renew(turn)
    if job.kind.restores:
        kept = turn.get(AskHost("POST", job.target, swap_path(job, state), None))["kept"]
        turn.do(hold_request(job, "DELETE"))
        turn.store(move=state.changed(kept=kept))
        if kept:
            turn.say(f"the former folder on {job.target} is kept as {kept}")
    else:
        turn.do(AskHost("POST", job.target, f"copies/{state.copy}/{state.inode}", None))
    if job.instances:
        turn.say(f"starting on {job.target}")
    turn.go(steps.SENDING, failure=None)


def _renew(turn: Turn) -> bool:
    """Renew the hold, and return whether a container has the folder. A lapse harms no restore, which copies none."""
    found = turn.get(hold_request(turn.job))
    if not (turn.job.kind.restores or found["renewed"]):
        raise MoveError(f"the folder on {turn.job.source} was not guarded for a time, so it may have changed")
    return bool(found["in_use"])


def _check_unchanged(turn: Turn) -> None:
    if turn.main.app is None or turn.main.version != turn.main.base:
        raise _changed(turn)


def _changed(turn: Turn) -> MoveError:
    job = turn.job
    if turn.step == steps.PREPARING:  # another command may have come between the plan and the lock
        return MoveError(f"{job.app} was changed in the meantime")
    return MoveError(f"{job.app} was changed outside `utopia` during the {job.do}")


def _wait(turn: Turn, seconds: float, cause: str) -> None:
    if turn.waited("step") > seconds:
        raise MoveError(f"{cause} after {exact_duration(seconds)}")
