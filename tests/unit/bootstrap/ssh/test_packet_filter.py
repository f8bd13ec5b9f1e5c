"""Test how new rules are confirmed, and how nodes learn the address of the operator's computer."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bootstrap.base.errors import UnreachableError
from bootstrap.base.process import Result
from bootstrap.ssh import packet_filter
from bootstrap.topology import config

NODE = config.load("local").nodes[0]


class Hosts:
    """Answers `firewall try` and `firewall confirm`, and records all commands."""

    def __init__(self, *, tried: str = "tried\n", status: int = 0, confirm: int = 0, silent: bool = False) -> None:
        self.tried, self.status, self.confirm, self.silent = tried, status, confirm, silent
        self.commands: list[str] = []
        self.connections = SimpleNamespace(drop=lambda node: self.commands.append(f"drop {node}"))
        self.nodes = [node.name for node in config.load("local").nodes]

    def run(self, node: str, command: str, *, sudo: bool = False) -> Result:
        if "SSH_CONNECTION" in command:
            assert not sudo, "sudo hides the variable"
            return Result(node, 0, "10.8.0.5 50000 172.30.10.10 2222\n", "")
        self.commands.append(command)
        if "confirm" in command:
            if self.silent:
                raise UnreachableError(f"{node} does not answer")
            return Result(node, self.confirm, "", "nobody confirmed")
        return Result(node, self.status, self.tried, "a line of nft")

    def each(self, nodes: Iterable[str], work: Callable[[str], Any]) -> dict[str, Any]:
        return {node: work(node) for node in nodes}


@pytest.fixture(autouse=True)
def here(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> dict[str, str]:
    """Return this computer's address, which tests can change."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    own = {"address": "172.30.10.1"}
    monkeypatch.setattr(packet_filter, "own_address", lambda _node: own["address"])
    return own


def test_new_rules_are_confirmed_over_a_new_connection() -> None:
    hosts: Any = Hosts()
    assert packet_filter.put_in_force(hosts, NODE)
    assert hosts.commands == [
        "/usr/lib/utopia/firewall try operator=10.8.0.5 operator=172.30.10.1 ssh=2222",
        f"drop {NODE.name}",
        "/usr/lib/utopia/firewall confirm",
    ]


def test_known_rules_need_no_confirmation() -> None:
    hosts: Any = Hosts(tried="")
    assert not packet_filter.put_in_force(hosts, NODE)
    assert len(hosts.commands) == 1


@pytest.mark.parametrize(
    ("answers", "what"),
    [
        ({"status": 1}, "does not accept the rules"),
        ({"confirm": 1}, "accepts no new SSH connection"),
        ({"silent": True}, "accepts no new SSH connection"),
    ],
)
def test_a_node_that_keeps_its_old_rules_stops_the_run(answers: dict[str, Any], what: str) -> None:
    hosts: Any = Hosts(**answers)
    with pytest.raises(UnreachableError, match=what) as raised:
        packet_filter.put_in_force(hosts, NODE)
    assert "firewall: {enabled: false}" in str(raised.value.next_step)


def test_nodes_are_told_only_when_the_address_is_new(here: dict[str, str]) -> None:
    cluster = config.load("local")
    for address, reported in (("172.30.10.1", True), ("172.30.10.1", False), ("172.30.10.2", True)):
        here["address"] = address
        hosts: Any = Hosts()
        packet_filter.let_in(cluster, hosts)
        assert len(hosts.commands) == (len(cluster.nodes) if reported else 0)
        assert all(f"operator={address}" in command for command in hosts.commands)


def test_a_node_that_did_not_hear_it_is_told_again() -> None:
    cluster = config.load("local")
    for status in (1, 0):
        hosts: Any = Hosts(status=status)
        packet_filter.let_in(cluster, hosts)
        assert len(hosts.commands) == len(cluster.nodes)
