"""Only the machine that was set up under a name is ever retired."""

from __future__ import annotations

from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bootstrap.base.errors import HostKeyError, RefusedError
from bootstrap.base.process import Result
from bootstrap.operations.node import leaving
from bootstrap.operations.node.order import Operation, Order
from bootstrap.phases import Context, presence
from bootstrap.phases.live import known, members, safety
from bootstrap.topology import config, plan
from bootstrap.topology.model import Cluster
from bootstrap.topology.plan import Phase

PROD = config.load("prod")
KEY = "ssh-ed25519 AAAA"


@pytest.fixture(autouse=True)
def recorded(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setenv("HOME", str(tmp_path))
    for name in ("silent", "find_dead", "refuse_unsafe"):
        monkeypatch.setattr(presence, name, lambda *_: {})
    monkeypatch.setattr(safety, "refuse_loss", lambda *_, **__: None)
    monkeypatch.setattr(leaving, "open_ports", lambda targets, **_: dict.fromkeys(targets, "closed"))
    monkeypatch.setattr(members, "serving", lambda *_: {})
    remember(PROD)


def remember(cluster: Cluster) -> tuple[str, ...]:
    context = Context(plan.make(cluster), print)
    context.machines = tuple(replace(machine, host_keys=(KEY,)) for machine in context.machines)
    return known.remember(context)


def changed(name: str, /, **values: Any) -> Cluster:
    return replace(PROD, nodes=tuple(replace(node, **values) if node.name == name else node for node in PROD.nodes))


def check(action: str, name: str, cluster: Cluster, answer: object = None) -> Operation:
    context: Any = Operation(Order(action, (name,), known.as_it_runs(cluster, [name]), cluster), lambda *_, **__: None)
    found = answer or Result(name, 0, "", "")
    context.before._hosts = SimpleNamespace(run_all=lambda _command, nodes, **_: dict.fromkeys(nodes, found))
    leaving.check(context, Phase("check", "node.steps", (), (name,)))
    return context


def test_a_deleted_node_is_reached_with_its_recorded_address_and_key() -> None:
    without = replace(PROD, nodes=PROD.nodes[:-1])
    assert remember(without) == ("no longer in the topology, but not removed yet: bootstrap node remove edge-2",)
    before = check("remove", "edge-2", without).before
    assert not before.dead
    assert (before.machines[-1].address, before.machines[-1].host_keys) == ("10.20.0.32", (KEY,))


def test_a_machine_that_was_renamed_is_left_alone() -> None:
    before = check("remove", "edge-2", changed("edge-2", name="edge-3")).before
    assert before.dead == {"edge-2": "its address belongs to edge-3 now"}


@pytest.mark.parametrize("answer", [HostKeyError("another key"), Result("edge-2", 1, "", "")])
def test_a_reinstalled_machine_is_left_alone(answer: object) -> None:
    assert check("replace", "edge-2", PROD, answer).before.absent == {"edge-2"}


def test_a_living_host_is_replaced_only_by_another_one() -> None:
    with pytest.raises(RefusedError) as caught:
        check("replace", "edge-2", PROD)
    assert "still the old installation" in caught.value.lines[0]
    before = check("replace", "edge-2", changed("edge-2", address=IPv4Address("10.20.0.99"))).before
    assert before.machines[-1].address == "10.20.0.32"


def test_a_member_that_cannot_be_stopped_gets_no_successor(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(members, "serving", lambda _, role: {"control-3": False} if role == "mesos-master" else {})
    with pytest.raises(RefusedError) as caught:
        check("replace", "control-3", PROD, HostKeyError("another key"))
    assert caught.value.lines == (
        "control-3 cannot be visited, but its mesos-master still runs: switch the machine off",
    )
