"""After a failed restore, a database without data must not keep the next restore waiting."""

from dataclasses import replace

import pytest
from unit.services.console.rollout.decide.snapshots import JOB, answered, app, snapshot

from services.console.data.agents import AgentError
from services.console.data.move_state import State
from services.console.records import documents, steps
from services.console.rollout.decide import settling
from services.console.rollout.decide.turn import Turn
from services.console.rollout.effects import AskHost


@pytest.mark.parametrize(("answer", "waits"), [({"lost": True}, False), ({"lost": False}, True), (AgentError(), True)])
def test_only_a_possible_start_is_awaited(answer, waits):
    job = replace(JOB, do="restore", source="one", target="one", instances_before=1)
    state = State(stopped_at=1, undone=True, tidy=True, result=documents.ROLLED_BACK)
    database = app(labels={"utopia-database": "postgres:15"})
    before = snapshot(steps.SETTLING, database, job, {"move": state.changed()}, marks={"loss": ("", -20.0)})
    turn = Turn(answered(before, (AskHost("GET", "one", "lost"), answer)))
    settling.settle(turn)
    assert (turn.step == steps.SETTLING) is waits
