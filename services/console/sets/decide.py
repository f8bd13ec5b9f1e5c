"""Decide the next step of each member of a set from one snapshot. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import Any

from services.console.errors import Exit
from services.console.records import sets as record
from services.console.records.documents import Json
from services.console.records.sets import Member, Set
from services.console.sets import order
from utopia_lib.base.errors import UtopiaError

DATABASE_SECONDS = 900.0  # for which a set without `wait` waits for another deployment of its database
_AGAIN = "run the same command again; it skips what is done"
_WEIGHT: dict[int, int] = {Exit.CONTINUES: -1, Exit.NOT_ROLLED_BACK: 1}  # of a status, if several members fail


class Effect(Enum):
    """What happens to a member. Both are safe to repeat."""

    START = auto()
    STOP = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Snapshot:
    """What is known of a member that has its turn."""

    now: float
    release: int | None = None  # of its job, if that has started
    end: Json | None = None  # of its job
    paused: bool = False  # its canary waits for a person
    watched: bool = False
    verdict: Json | None = None
    obstacle: str = ""  # another deployment that it must wait for
    # Only after START:
    refusal: Json | None = None
    unchanged: int | None = None  # the live release, which is the wanted one


def decide(found: Set, member: Member, seen: Snapshot) -> Set | Effect:
    """Return an effect on the member, or the set with its new state. The same set means waiting."""
    if member.result == record.WATCHED:
        return _watched(found, member, seen)
    if seen.release is not None:
        member = replace(member, result=record.RUNNING, started=True, release=seen.release)
        return _running(_with(found, member), member, seen)
    if member.started:
        error = _error(f"the result of {member.app} is no longer stored", Exit.PROBLEM)
        return _ended(found, member, record.UNKNOWN, error["status"], error)
    return _before(found, member, seen)


def moved_on(before: Set, found: Set, seen: Mapping[str, Snapshot], now: float) -> Set:
    """Return the set to store after its members' decisions: with its next turns, or its end. `seen`: by member."""
    if found.is_renewing and not before.is_renewing:  # all users are locked out now
        found = replace(found, members=[each if each.is_over else replace(each, since=now) for each in found.members])
    waiting = (
        seen[each.id].obstacle for each in found.present if each.result == record.NOT_STARTED and each.id in seen
    )
    found = replace(order.with_turns(found, now), waiting=next(filter(None, waiting), ""))
    return found if found.pending else replace(found, end=found.failure or {"status": int(Exit.OK), "error": None})


def restored(found: Set, backup: str) -> Set:
    """Return the end of a set that comes from a backup."""
    cause = f"the platform was restored from the backup {backup}, which was taken while it was in progress"
    error = _error("the set was not continued", Exit.NOT_ROLLED_BACK, cause)
    members = [
        each if each.result in record.GOOD else replace(each, result=record.UNKNOWN, end=None) for each in found.members
    ]
    return replace(found, members=members, waiting="", end={"status": error["status"], "error": error})


def _before(found: Set, member: Member, seen: Snapshot) -> Set | Effect:
    error = seen.refusal
    if found.is_halted:
        return _with(found, member, since=0.0)
    if found.stopped_by and not found.is_renewing:
        error = _error(f"{found.stopped_by} has stopped the set; {member.app} was not changed", Exit.ROLLED_BACK)
        return _ended(found, replace(member, since=0.0), record.NOT_STARTED, error["status"], error)
    if seen.unchanged is not None:
        return _live(found, replace(member, release=seen.unchanged), watched=seen.watched)
    if error and not _is_alone(found, member):  # it may need the capacity or quota that the others release
        return _with(found, member, since=0.0, after=None)
    if seen.obstacle:
        if seen.now < member.since + (found.wait or (DATABASE_SECONDS if member.user or member.kind.restores else 0)):
            return found
        what = f"another deployment is in progress{', and the time of --wait is over' if found.wait else ''}"
        error = _error(f"{what}; {member.app} was not changed", Exit.IN_PROGRESS, seen.obstacle)
    return _ended(found, member, record.FAILED, error["status"], error) if error else Effect.START


def _is_alone(found: Set, member: Member) -> bool:
    first, *later = found.pending
    return first.id == member.id and not any(each.is_busy for each in later)


def _running(found: Set, member: Member, seen: Snapshot) -> Set | Effect:
    if seen.end and seen.end["status"]:
        return _ended(found, member, record.FAILED, seen.end["status"])
    if seen.end:
        return _live(found, member, watched=bool(seen.end.get("watch")))
    if found.stopped_by and not found.is_renewing:
        return Effect.STOP
    # Later members may need the new release, and a canary can wait for days.
    return _ended(found, member, record.CONTINUES, Exit.CONTINUES) if seen.paused else found


def _watched(found: Set, member: Member, seen: Snapshot) -> Set:
    if seen.verdict and seen.verdict["status"]:
        return _ended(found, member, record.FAILED, seen.verdict["status"])
    # A stop cannot end a watch, but the set need not wait for it if another member reports the stop.
    is_cut = found.stopped_by and (found.failure or any(each.result == record.NOT_STARTED for each in found.members))
    return found if seen.watched and not is_cut else _live(found, member, watched=False)


def _live(found: Set, member: Member, *, watched: bool) -> Set:
    if watched and found.verdict:
        return _with(found, member, result=record.WATCHED)
    done = record.REMOVED if member.kind.removes else record.DEPLOYED
    return _with(found, member, result=done if member.started else record.UNCHANGED)


def _with(found: Set, member: Member, **fields: Any) -> Set:
    members = [replace(member, **fields) if each.id == member.id else each for each in found.members]
    return replace(found, members=members)


def _ended(found: Set, member: Member, result: str, status: int, error: Json | None = None) -> Set:
    end: Json = {"status": int(status), "error": error}
    failure = max(found.failure or end, end, key=lambda each: _WEIGHT.get(each["status"], 0))
    return replace(_with(found, member, result=result, end=end), failure=failure)


def _error(what: str, status: Exit, cause: str = "") -> Json:
    return dict(UtopiaError(what, status, cause=cause, next_steps=[_AGAIN]).document()["error"])
