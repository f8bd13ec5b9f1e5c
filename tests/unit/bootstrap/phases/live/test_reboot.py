"""An agent that has booted gets tasks again, but only after its self-check has passed."""

import asyncio
import subprocess
from types import SimpleNamespace

import pytest
from samples.three_hosts import three_hosts
from stand_ins.draining_scheduler import Scheduler

from bootstrap.base.errors import NotReadyError
from bootstrap.health import self_check
from bootstrap.phases import Context
from bootstrap.phases.live import reboot, scheduler, services
from bootstrap.phases.live.drain import TEMPORARY
from bootstrap.ssh.lock import Places
from bootstrap.topology import config, plan
from services.exporter.metrics import Metrics
from services.exporter.sources import operation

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


@pytest.mark.parametrize(("node", "watching"), [("admin-1", ["control-1"]), ("control-2", [])])
def test_the_other_alerts_node_expects_the_admin_nodes_silence_only_during_its_reboot(
    tmp_path, monkeypatch, node, watching
):
    assert f"{Places('', '').folder}.beat.reboot" == reboot._ANNOUNCEMENT
    monkeypatch.setattr(reboot, "_ANNOUNCEMENT", str(tmp_path / "beat.reboot"))
    cluster, asked, during = config.load(three_hosts(tmp_path)), [], []

    def run_all(command, nodes, **_):
        asked.extend(nodes)
        subprocess.run(command.split(), check=True)
        return {}

    def is_active():
        asyncio.run(operation.collect(metrics := Metrics(), str(tmp_path / "beat")))
        return b"utopia_operation_active 1.0" in metrics.text()

    for name in ("boots", "_answering", "drain", "finish"):
        monkeypatch.setattr(reboot, name, lambda *_: {})
    monkeypatch.setattr(reboot.safety, "refuse_loss", lambda *_, **__: None)
    monkeypatch.setattr(reboot, "_await_boots", lambda *_: during.append(is_active()))
    hosts, salt = SimpleNamespace(run_all=run_all, each=lambda *_: {}), SimpleNamespace(reset=lambda: None)
    reboot.reboot(SimpleNamespace(cluster=cluster, hosts=hosts, salt=salt, present=tuple), PHASE, [node])
    assert (asked, during, is_active()) == (watching * 2, [bool(watching)], False)
