"""List the steps of a change, and the transitions between them. The names are stored, so they never change."""

from __future__ import annotations

from dataclasses import replace

from services.console.records import canaries
from services.console.records.documents import Journal

COMMAND = "release command"
NEW = "new"  # is the plan still true?
SENDING = "sending"  # the main process goes to the scheduler
WATCHING = "watching"  # the workers follow, until all are live
REVERTING = "reverting"
BACK = "back"  # until all are as before
ENDED = "ended"  # the result is stored, and the lock is returned

BEFORE_CANARY = "before the canary"
CANARY = "canary"  # stored together with one of these stages
STARTING, COMPARING, WAITING, PROMOTING, RETIRING = (
    f"{CANARY} {stage}"
    for stage in (canaries.STARTING, canaries.COMPARING, canaries.WAITING, canaries.PROMOTING, canaries.STOPPING)
)

# A move stops the application, and then copies. A restore copies first, while the application runs.
PREPARING = "move: preparing"  # check the room. A move also holds the folder
HOLDING = "move: holding"  # a restore holds the folder
STOPPING = "move: stopping"  # until no container has the folder
COPYING = "move: copying"  # the next leader starts this step again
SWITCHING = "move: switching"  # the copy becomes the folder
SETTLING = "move: settling"  # end the hold, and record the new host or start on the old data again

# A restore of the whole platform also leads from each step to ENDED.
TRANSITIONS: dict[str, tuple[str, ...]] = {
    COMMAND: (NEW, ENDED),
    NEW: (SENDING, STARTING, ENDED),
    SENDING: (WATCHING, REVERTING, ENDED, SETTLING),
    WATCHING: (REVERTING, ENDED, SETTLING),
    REVERTING: (BACK,),
    BACK: (ENDED, SETTLING),
    ENDED: (),
    BEFORE_CANARY: (COMMAND, STARTING),
    STARTING: (COMPARING, WAITING, RETIRING),
    COMPARING: (WAITING, PROMOTING, RETIRING),
    WAITING: (PROMOTING, RETIRING),
    PROMOTING: (SENDING, RETIRING),
    RETIRING: (ENDED,),
    PREPARING: (STOPPING, COPYING, SETTLING),
    HOLDING: (STOPPING, SETTLING),
    STOPPING: (COPYING, SWITCHING, SETTLING),
    COPYING: (SWITCHING, HOLDING, SETTLING),
    SWITCHING: (SENDING, SETTLING),
    SETTLING: (ENDED,),
}


def of(journal: Journal) -> str:
    """Return the step. One of a later version counts as a rollback: its journal's `failure` then tells people why."""
    step = f"{CANARY} {journal.canary.get('stage', canaries.STARTING)}" if journal.step == CANARY else journal.step
    return step if step in TRANSITIONS else BACK


def entered(journal: Journal, step: str, *, is_cut_short: bool = False) -> Journal:
    """Return the journal at its next step. Raise ValueError for a transition that the table lacks."""
    if step not in ((ENDED,) if is_cut_short else TRANSITIONS[of(journal)]):
        raise ValueError(f"no transition leads from `{of(journal)}` to `{step}`")
    first, _, stage = step.partition(" ")
    if first == CANARY:
        return replace(journal, step=CANARY, canary={**journal.canary, "stage": stage})
    return replace(journal, step=step)
