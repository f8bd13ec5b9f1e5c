"""Give each step its rule, and make a decision with it."""

from __future__ import annotations

from collections.abc import Callable

from services.console.records import steps
from services.console.rollout.asking import UnansweredError
from services.console.rollout.decide import back, canary, command, ending, forward, move, settling
from services.console.rollout.decide.turn import Turn
from services.console.rollout.snapshot import Decision, Snapshot

Rule = Callable[[Turn], None]
RULES: dict[str, Rule] = {
    steps.COMMAND: command.run,
    steps.NEW: forward.start,
    steps.SENDING: forward.send,
    steps.WATCHING: forward.watch,
    steps.REVERTING: back.revert,
    steps.BACK: back.follow,
    steps.ENDED: ending.unlock,
    steps.BEFORE_CANARY: canary.begin,
    steps.STARTING: canary.compare,
    steps.COMPARING: canary.compare,
    steps.WAITING: canary.compare,
    steps.PROMOTING: canary.roll_out,
    steps.RETIRING: canary.retire,
    steps.PREPARING: move.prepare,
    steps.HOLDING: move.hold,
    steps.STOPPING: move.halt,
    steps.COPYING: move.copy,
    steps.SWITCHING: move.switch,
    steps.SETTLING: settling.settle,
}


def of_step(turn: Turn) -> None:
    """Follow the rule of the journal's step."""
    if turn.snapshot.restored and turn.step != steps.ENDED:
        ending.interrupt(turn)
    elif turn.job.target and turn.step not in (steps.SETTLING, steps.ENDED):
        move.guarded(turn, RULES[turn.step])
    else:
        RULES[turn.step](turn)


def decide(snapshot: Snapshot, rule: Rule = of_step) -> Decision:
    """Return what must happen next. The same snapshot always gives the same decision."""
    turn = Turn(snapshot)
    try:
        rule(turn)
    except UnansweredError:
        return Decision(tuple(turn.requests))
    return turn.decision()
