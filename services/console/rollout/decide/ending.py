"""End a change: store its result, record it, and return the lock."""

from __future__ import annotations

from services.console.data.move_state import State
from services.console.errors import Exit
from services.console.platform.marathon import short_id
from services.console.records import documents, specs, steps
from services.console.records.documents import Json
from services.console.releases import ends
from services.console.rollout import effects, questions
from services.console.rollout.decide.turn import Turn
from services.console.rollout.snapshot import Role


def end(turn: Turn, result: str, document: Json, left: str = "", *, is_cut_short: bool = False) -> None:
    """Store the result. A move keeps it until it has settled. `left`: a deployment that goes on in the scheduler."""
    if turn.job.target and turn.step != steps.SETTLING and not is_cut_short:
        turn.go(steps.SETTLING, move=State.of(turn.journal).changed(result=result, end=document, left=left))
        return
    if task := (turn.journal.failure or {}).get("instance"):
        document = ends.with_log(document, turn.get(questions.LastLines(task)), short_id(task))
    facts = {"result": result, "seconds": round(turn.now - turn.job.at, 1), "left": left}
    turn.go(steps.ENDED, end=document | facts, is_cut_short=is_cut_short)
    turn.again = True


def refuse(turn: Turn, what: str, cause: str = "", *advice: str, status: Exit = Exit.INVALID) -> None:
    """End a change that has changed nothing."""
    end(turn, documents.NOT_STARTED, ends.not_started(status, what, cause, advice))


def unlock(turn: Turn) -> None:
    """Record the stored result, and return the lock. No canary outlasts its lock."""
    job, stored = turn.job, turn.journal.end or {}
    result, seconds = stored["result"], stored["seconds"]
    turn.do(*(effects.Discard(each.id) for each in turn.parts(Role.CANARY) if each.app))
    if job.makes_release:
        turn.do(effects.Record({name: stored[name] for name in ("result", "seconds", "left")}), effects.Prune())
    elif stored["left"]:
        turn.do(effects.Record({"left": stored["left"]}))
    elif job.kind.adjusts and result == documents.LIVE and not job.process:
        scaled = {"scaled": {"instances": job.instances, "by": job.by, "at": job.at}} if job.kind.scales else {}
        turn.do(effects.Record({"adjusted": job.at + seconds, **scaled}))
    if "visit" in stored and (stored["visit"]["faults"] or not job.makes_release):  # a restart may have repaired it
        turn.do(effects.Record({"visit": stored["visit"]}))
    if result == documents.LIVE and job.pauses is not None:
        turn.do(effects.RecordPause())
    turn.do(effects.Announce(stored), effects.Unlock())
    turn.do(effects.Audit(job.by, job.do, result, {"why": job.why, "seconds": seconds}))


def interrupt(turn: Turn) -> None:
    """End a change that was in progress when a restored backup was taken.

    It has long ended in reality, and others may have followed. Its next step would replace tasks that serve, or start
    an application on an old copy of its data.
    """
    job, app, backup = turn.job, turn.main.app, turn.snapshot.restored
    steps = ["utopia status   see what runs", "utopia deploy   bring it to the state that you want"]
    if job.target != job.source:
        steps.insert(0, f"utopia data list   first see whether {job.source} or {job.target} has the current data")
        has_moved = turn.journal.version and app and specs.unrecorded(app).host == job.target
        turn.do(effects.RecordMove() if has_moved else effects.Record({"host": job.source}))
    cause = f"the platform was restored from the backup {backup}, which was taken while it was in progress"
    error = {"what": f"the {job.do} of {job.app} was not continued", "cause": cause, "next": steps}
    turn.say(f"not continued after the restore of the backup {backup}")
    left = next(iter(app.deployments if app else ()), "")
    end(turn, documents.FAILED, ends.document(Exit.NOT_ROLLED_BACK, "", error=error), left, is_cut_short=True)
