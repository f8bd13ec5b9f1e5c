"""An agent that has booted gets tasks again, but only after its self-check has passed."""

import pytest
from stand_ins.draining_scheduler import Scheduler

from bootstrap.base.errors import NotReadyError
from bootstrap.health import self_check
from bootstrap.phases import Context
from bootstrap.phases.live import reboot, scheduler, services
from bootstrap.phases.live.drain import TEMPORARY
from bootstrap.topology import config, plan

PHASE = plan.Phase("reboot", "node.steps", (), ("agent-1",))


def test_the_drain_ends_when_the_self_check_passes(tmp_path, monkeypatch):
    api, problems = Scheduler(), {"agent-1": "forwarding is off"}
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(scheduler, "Scheduler", lambda _: api)
    monkeypatch.setattr(services, "await_ready", lambda *_: None)
    monkeypatch.setattr(self_check, "problems_now", lambda *_: problems)
    monkeypatch.setattr(reboot, "_answering", lambda _, nodes: nodes)
    monkeypatch.setattr(reboot, "_PROOF_SECONDS", 0)
    context = Context(plan.make(config.load("local")), lambda *_, **__: None)
    api.begin("agent-1", TEMPORARY, ())

    with pytest.raises(NotReadyError, match="agent-1 booted, but"):
        reboot.finish(context, PHASE, PHASE.nodes)
    assert "agent-1" in api.kept

    problems.clear()
    reboot.finish(context, PHASE, PHASE.nodes)
    assert not api.kept
