"""A node that has left has no key in the state folder, no identity in Mesos, and no drain."""

import pytest
from stand_ins.draining_scheduler import Scheduler

from bootstrap.base import paths
from bootstrap.operations.node import traces
from bootstrap.operations.node.order import Operation, Order
from bootstrap.phases.live import masters, scheduler
from bootstrap.phases.live.drain import TEMPORARY
from bootstrap.state import shared_files
from bootstrap.topology import config
from bootstrap.topology.plan import Phase


def test_a_former_admin_node_loses_both_certificates(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    shared_files.put(paths.state_dir("lab"), "salt/minions/b-roles.pub", b"")
    keys = [path.stem for name in "ab" for path in traces._files("lab", name) if path.suffix == ".key"]
    assert keys == ["a", "a.common", "a-roles", "b", "b.common"]


@pytest.mark.parametrize("is_unreachable", [False, True])
@pytest.mark.parametrize("by", [TEMPORARY, "an operator"])
@pytest.mark.parametrize("action", ["remove", "replace"])
def test_the_services_forget_only_the_agent_that_leaves(tmp_path, monkeypatch, action, by, is_unreachable):
    api, gone, cluster = Scheduler(), [], config.load("local")
    staying, leaving = masters.Agent("S1", "agent-1", active=True), masters.Agent("S2", "agent-2", active=False)
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(scheduler, "Scheduler", lambda _: api)
    monkeypatch.setattr(masters, "_all", lambda *_: [staying] if is_unreachable else [staying, leaving])
    monkeypatch.setattr(masters, "unreachable", lambda _: {leaving.id} if is_unreachable else set())
    monkeypatch.setattr(masters, "mark_gone", lambda _, ids: gone.extend(ids))
    for agent in (staying, leaving):
        api.begin(agent.host, by, ())

    order = Order(action, (leaving.host,), cluster, cluster)
    traces.release(Operation(order, lambda *_, **__: None), Phase("release", "node.steps", (), order.nodes))

    assert gone == [leaving.id]
    assert staying.host in api.kept
    assert (leaving.host in api.kept) == (action == "replace" and by != TEMPORARY)
