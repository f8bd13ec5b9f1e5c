"""Give each step its rule, and make a decision with it."""

from __future__ import annotations

from collections.abc import Callable

from services.console._rollout.decide import back, canary, command, ending, forward, move, settling
from services.console._rollout.decide.turn import Turn, UnansweredError
from services.console._rollout.snapshot import Decision, Snapshot
from services.console.records import _steps

Rule = Callable[[Turn], None]
RULES: dict[str, Rule] = {
    _steps.COMMAND: command.run,
    _steps.NEW: forward.start,
    _steps.SENDING: forward.send,
    _steps.WATCHING: forward.watch,
    _steps.REVERTING: back.revert,
    _steps.BACK: back.follow,
    _steps.ENDED: ending.unlock,
    _steps.BEFORE_CANARY: canary.begin,
    _steps.STARTING: canary.compare,
    _steps.COMPARING: canary.compare,
    _steps.WAITING: canary.compare,
    _steps.PROMOTING: canary.roll_out,
    _steps.RETIRING: canary.retire,
    _steps.PREPARING: move.prepare,
    _steps.HOLDING: move.hold,
    _steps.STOPPING: move.halt,
    _steps.COPYING: move.copy,
    _steps.SWITCHING: move.switch,
    _steps.SETTLING: settling.settle,
}


def of_step(turn: Turn) -> None:
    """Follow the rule of the journal's step."""
    if turn.snapshot.restored and turn.step != _steps.ENDED:
        ending.interrupt(turn)
    elif turn.job.target and turn.step not in (_steps.SETTLING, _steps.ENDED):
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
