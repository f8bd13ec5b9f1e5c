"""Keep the function `run` that the steps of each operation had in 0.3.0."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from bootstrap.operations.node import steps as node
from bootstrap.operations.recovery import steps as recovery
from bootstrap.operations.rehearsal import steps as rehearsal
from bootstrap.operations.restore import steps as restore
from bootstrap.operations.steps import Step
from bootstrap.phases import Context, PhaseResult
from bootstrap.topology.plan import Phase

_C_contra = TypeVar("_C_contra", bound=Context, contravariant=True)
_P_contra = TypeVar("_P_contra", bound=Phase, contravariant=True)


def by_name(*steps: Step[_C_contra, _P_contra]) -> Callable[[_C_contra, _P_contra], PhaseResult]:
    """Return the `run` that a module had in 0.3.0, whose phases carry no function. New steps do not need it."""
    functions = {step.name: step.function for step in steps}
    return lambda context, phase: functions[phase.name](context, phase) or PhaseResult()


of_node = by_name(
    node.DRAIN,
    node.RESUME,
    node.CHECK,
    node.REBOOT,
    node.VACATE,
    node.RETIRE,
    node.RELEASE,
    node.TOPOLOGY,
    node.FORGET,
    node.EXPECT,
    node.FINISH,
)
of_recovery = by_name(
    recovery.HOLD,
    recovery.STOP,
    recovery.ENSEMBLE,
    recovery.LOAD,
    recovery.START,
    recovery.ANEW,
    recovery.ADOPT,
    recovery.INDEX,
    recovery.OLD_KEY,
    recovery.REJOIN,
    recovery.RELEASE,
    recovery.END,
)
of_rehearsal = by_name(rehearsal.APART, rehearsal.HOSTS, rehearsal.COMPARE)
of_restore = by_name(
    restore.BARE, restore.STATE, restore.HOLD, restore.APPLICATIONS, restore.END_HOLD, *restore.LOAD.values()
)
