"""Which nodes are dead, and which runs are safe without them."""

import socket
import threading
from dataclasses import replace

import pytest

from bootstrap.base.errors import ExitStatus, RefusedError, UnreachableError
from bootstrap.phases import Context, Options, PhaseResult, presence, role
from bootstrap.phases.execute import execute, select
from bootstrap.state.journal import Journal
from bootstrap.topology import config, plan
from bootstrap.topology.model import Machine

CONTROL = ("control-1", "control-2", "control-3")


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(tmp_path_factory.mktemp("state")))
        return plan.make(config.load("local"))


def test_a_node_is_dead_unless_sshd_greets(made):
    with socket.create_server(("127.0.0.1", 0)) as sshd, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))

        def greet():
            with sshd.accept()[0] as client:
                client.sendall(b"SSH-2.0-test\r\n")

        threading.Thread(target=greet, daemon=True).start()
        context = Context(made, print)
        ports = {"admin-1": sshd.getsockname()[1], "agent-1": closed.getsockname()[1]}
        context.machines = tuple(Machine(node, "127.0.0.1", port, "root", ()) for node, port in ports.items())
        dead = presence.find_dead(context)
    assert dead.keys() == {node.name for node in made.cluster.nodes} - {"admin-1"}
    assert dead["agent-1"].startswith(f"127.0.0.1:{ports['agent-1']} ")


@pytest.mark.parametrize(
    ("dead", "left_out", "masters", "recorded", "expected"),
    [
        (["agent-1"], [], CONTROL, (), ""),
        (["control-1"], [], CONTROL, CONTROL, ""),
        ([], CONTROL, CONTROL, CONTROL, ""),
        (CONTROL[:2], [], CONTROL, CONTROL, "zookeeper has no majority without control-1, control-2"),
        (["control-3"], [], CONTROL, (), "zookeeper is set up for the first time, which needs control-3"),
        ([], ["control-3"], CONTROL, CONTROL[:1], "zookeeper gets other members, which needs control-3"),
        (["control-2"], [], CONTROL[:1], CONTROL, "mesos-master gets other members, which needs control-2"),
    ],
)
def test_obstacles(made, dead, left_out, masters, recorded, expected):
    index = [node.name for node in made.cluster.with_role("elasticsearch")]
    served = {"zookeeper": CONTROL, "mesos-master": masters, "elasticsearch": index, "failover-store": CONTROL}
    assert next(presence.obstacles(made.cluster, {*dead, *left_out}, dead, served, recorded), "") == expected


def test_an_upgrade_leaves_out_only_dead_nodes(made):
    upgrade = replace(made, cluster=replace(made.cluster, upgrade_from="0.2.0"))
    with pytest.raises(RefusedError):
        presence.refuse_unsafe(Context(upgrade, print, Options(frozenset(["agent-1"]))))
    context = Context(upgrade, print)
    context.lose({"agent-1": "off"})
    presence.refuse_unsafe(context)


def test_nothing_runs_without_the_admin_node(made, tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    context = Context(made, print)
    context.machines = ()
    context.lose({"admin-1": "off"})
    with pytest.raises(UnreachableError, match="no node was changed"):
        presence.refuse_dead_admin(context)


@pytest.mark.parametrize(("left_out", "status"), [([], ExitStatus.UNREACHABLE), (["agent-2"], ExitStatus.OK)])
def test_a_run_skips_a_dead_node_and_fails_if_it_was_meant(made, tmp_path, monkeypatch, left_out, status):
    monkeypatch.setattr(role, "run", lambda _context, phase: PhaseResult(dict.fromkeys(phase.nodes, 1)))
    context = Context(made, lambda *_, **__: None, Options(frozenset(left_out), skips_dead=True))
    context.lose({"agent-2": "off"})
    outcome = execute(made, select(made, only=["mesos-agent"]), context, Journal(tmp_path))
    assert (outcome.phases[0].result.changes, outcome.status) == ({"agent-1": 1}, status)
