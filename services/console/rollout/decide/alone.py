"""Wait until the first member of a pair is alone, before a change that stops it or gives it other files."""

from __future__ import annotations

from services.console.rollout import effects
from services.console.rollout.decide.turn import Turn

SECONDS = 180.0  # the scheduler needs over a minute to give up a twin on a dead host
_FAILOVER_SECONDS = 40.0


def awaited(turn: Turn) -> str:
    """Return what the change still waits for, or an empty text."""
    if not turn.job.leaves_pair:
        return ""
    is_hopeless = turn.waited("pair") > _FAILOVER_SECONDS
    if text := turn.get(effects.LeavePair(gives_up=turn.job.kind.restores and is_hopeless)):
        turn.say(text, once=True)
    return text
