"""Recognize the faults of the product that are not repaired yet. Delete an entry together with its fault.

An entry needs evidence of its cause in the same story, so the same violation with another cause still fails.
Each has a scenario of its name, which is a strict expected failure.
"""

import re
from collections.abc import Callable
from itertools import combinations
from typing import NamedTuple

from simulation.promises import bounds, convergence, data, routes, targets, truth
from simulation.stored import LOCKS, owner
from simulation.story import TRACEBACK

MOMENT = 0.5  # seconds from a cause to its direct effect
LONGEST_DELAY = 45


class Known(NamedTuple):
    """`shows`: the violations that it causes directly. `leaves`: those that can follow, for the same application."""

    shows: tuple
    evidence: Callable
    leaves: tuple = ()


def cause(world, violation):
    """Return the name of the known fault that explains a violation, or an empty text."""
    for name, fault in KNOWN.items():
        if violation.kind in fault.shows and fault.evidence(world, violation):
            return name
    earlier = [each for each in world.story.violations if each.app == violation.app and each.at <= violation.at]
    for name, fault in KNOWN.items():
        if violation.kind in fault.leaves and any(e.kind in fault.shows and fault.evidence(world, e) for e in earlier):
            return name
    return ""


def _requests(world, violation, sender="console"):
    """Return the earlier requests that change this application. The id of a deployment can be of any."""
    return [
        each
        for each in world.messages
        if re.match(rf"({sender})-. > \S+ \w+ /(v2/(apps|deployments)|api/services)", each.text)
        and owner(each.text) in (violation.app, "")
        and each.at <= violation.at
    ]


def _sent_again(world, violation):
    """Return whether the change that has just ended got no answer to a request, and has sent it again."""
    began = [each.began for each in world.ledger.of(violation.app) if each.ended == violation.at]
    sent = [each for each in _requests(world, violation) if began and each.at > began[0]]
    return any(not first.is_answered and first.what == later.what for first, later in combinations(sent, 2))


def _arrived_late(world, violation):
    """Return whether a request without an answer took effect when the console had gone on to another step."""
    ledger, sent = world.ledger, _requests(world, violation, "console|scheduler")
    for at in (each for each in ledger.writes[violation.app] if each <= violation.at):
        awaited = any(each.is_answered and each.at < at < each.answered_at for each in sent)
        for request in (each for each in sent if not each.is_answered and at - each.at < LONGEST_DELAY):
            is_its_effect = not awaited or 0 <= at - request.arrived_at < MOMENT
            if is_its_effect and any(request.at < step < at for step in ledger.steps[violation.app]):
                return True
    return False


def _sent_by_former_leader(world, violation):
    frozen = [each for each in world.faults.past if each.kind == "freeze"]
    return any(
        fault.subject == each.client != world.leaders[each] and 0 <= each.at - fault.until < MOMENT
        for each in _requests(world, violation)
        for fault in frozen
    )


def _wrote_lock_twice(world, violation, verb="delete"):
    """Return whether a console has repeated this write to the lock after a broken connection."""
    what = f"{verb} {LOCKS}/{violation.app.replace('/', ':')}"
    sent = [each for each in world.messages if f"> zookeeper {what}" in each.text and each.at <= violation.at]
    return any(not one.is_answered and one.client == other.client for one, other in combinations(sent, 2))


def _disowned(world, violation):
    """Return whether a request was refused because of the lock that it had stored itself."""
    refused = {each.tag for each in world.commands if each.status == 409}
    has_run = any(each.why in refused for each in world.ledger.of(violation.app))
    return has_run and _wrote_lock_twice(world, violation, "create")


def _journal_replaced(world, violation):
    changes = world.ledger.of(violation.app)
    own = next(each for each in changes if each.why == violation.detail)
    return any(each.release == own.release and each.began > own.began for each in changes)


def _scheduler_took_over(world, violation):
    """Return whether a scheduler has just been elected, after its predecessor could not store an instance."""
    unstored = [
        each
        for each in world.messages
        if re.match(r"scheduler-. > zookeeper .*/instances/", each.text) and not each.is_answered
    ]
    elected = [at for at, who, text, _ in world.story.lines if "scheduler" in who and text.startswith("elected")]
    return any(0 < at - each.at < LONGEST_DELAY and 0 < violation.at - at < 5 for each in unstored for at in elected)


def _never_locked(world, violation):
    record = world.stored.release(violation.app, int(violation.detail))
    answers = [each.status for each in world.commands if each.tag == record["why"]]
    is_interrupted = world.faults.past and all(status in (0, 503, 504) for status in answers)
    return is_interrupted and record["id"] not in world.ledger.changes


def _lost_the_race(world, violation):
    number = re.fullmatch(r"the journal of release (\d+)", violation.detail)
    return number and world.stored.journal(violation.app, number[1])["id"] not in world.ledger.changes


def _watch_without_path(_, violation):
    return "'rsplit'" in violation.detail and "store.py:_on_child" in violation.detail


_HALF_A_RELEASE = (convergence.SPLIT, convergence.ROUTES, convergence.NOT_LIVE, convergence.UNENDED)
_FALSE_REPORTS = (truth.BLAME, truth.UNCHANGED, truth.LIVE, truth.ROLLED_BACK)
# A request of an earlier step can put any earlier definition back, also one with the host of an old copy of the data.
_STALE_WRITE = (targets.UNASKED, *_FALSE_REPORTS, *_HALF_A_RELEASE, routes.EMPTY, data.LOST, bounds.ORPHAN)
KNOWN = {
    "refused-release-stays-in-progress": Known((convergence.NO_RESULT,), _never_locked),
    "refused-release-leaves-journal": Known((bounds.ORPHAN,), _lost_the_race),
    "router-watch-without-path": Known((TRACEBACK,), _watch_without_path),
    "follower-gets-end-of-next-change": Known((truth.OTHER_END,), _journal_replaced),
    "new-scheduler-empties-route": Known((routes.EMPTY,), _scheduler_took_over),
    "repeated-unlock-drops-next-change": Known(
        (truth.DROPPED,), _wrote_lock_twice, (convergence.NO_RESULT, truth.OTHER_END)
    ),
    "repeated-lock-disowns-release": Known((truth.UNCHANGED, truth.LIVE, *_HALF_A_RELEASE, bounds.ORPHAN), _disowned),
    "slow-scheduler-splits-release": Known(
        (truth.BLAME, truth.UNCHANGED, truth.ROLLED_BACK), _sent_again, (*_HALF_A_RELEASE, *_FALSE_REPORTS)
    ),
    "former-leader-changes-application": Known(_STALE_WRITE, _sent_by_former_leader),
    "late-request-changes-application": Known(_STALE_WRITE, _arrived_late),
}
