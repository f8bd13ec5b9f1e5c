"""Test who reaches which port of a node, with real packets."""

from __future__ import annotations

from typing import Any

import pytest
from labs.node_network import BRIDGE, HOSTS, INSIDE, METADATA, NAMES, PUBLISHED

SSH, AGENT, MASTER, ZOOKEEPER, ELECTION, UNKNOWN, TASK = 22, 5051, 5050, 2181, 3888, 9999, 31006


@pytest.fixture(scope="module")
def filtered(network: Any) -> Any:
    """Listen on all ports, then use the rules of both nodes as phase `firewall` does."""
    network.listen("agent", SSH, AGENT, UNKNOWN, TASK, 53)
    network.listen("control", SSH, MASTER, ZOOKEEPER, ELECTION, UNKNOWN)
    network.listen("stranger", 80, 443)
    network.listen("container", INSIDE)
    assert network.reaches("container", METADATA, 80), "without rules, everyone reaches everything"
    for node in ("agent", "control"):
        assert network.reaches("stranger", HOSTS[node], UNKNOWN)
        network.control(node, f"try operator={HOSTS['operator']} ssh=22")
        network.control(node, "confirm")
    return network


@pytest.mark.parametrize(
    ("caller", "node", "port", "open_"),
    [
        ("operator", "agent", SSH, True),
        ("operator", "agent", AGENT, True),
        ("operator", "agent", TASK, True),
        ("operator", "agent", UNKNOWN, False),
        ("operator", "control", MASTER, True),
        ("operator", "control", ELECTION, False),
        ("agent", "control", MASTER, True),
        ("agent", "control", ZOOKEEPER, True),
        ("agent", "control", ELECTION, False),
        ("control", "agent", AGENT, True),
        ("control", "agent", TASK, True),
        ("control", "agent", PUBLISHED, True),
        ("control", "agent", UNKNOWN, False),
        ("stranger", "agent", SSH, True),
        ("stranger", "agent", AGENT, False),
        ("stranger", "agent", TASK, False),
        ("stranger", "agent", PUBLISHED, False),
        ("stranger", "control", SSH, True),
        ("stranger", "control", MASTER, False),
        ("stranger", "control", ZOOKEEPER, False),
        ("agent", "agent", AGENT, True),
        ("agent", "agent", UNKNOWN, True),
    ],
)
def test_a_port_is_open_to_its_callers_only(filtered: Any, caller: str, node: str, port: int, open_: bool) -> None:
    assert filtered.reaches(caller, HOSTS[node], port) is open_


@pytest.mark.parametrize(
    ("address", "port", "open_"),
    [
        (HOSTS["agent"], SSH, False),
        (HOSTS["agent"], AGENT, False),
        (BRIDGE, AGENT, False),
        (HOSTS["agent"], TASK, True),
        (NAMES, 53, True),
        (HOSTS["control"], SSH, False),
        (HOSTS["control"], MASTER, False),
        (HOSTS["control"], ZOOKEEPER, False),
        (METADATA, 80, False),
        (HOSTS["stranger"], 443, True),
    ],
)
def test_a_container_reaches_other_applications_and_the_world(
    filtered: Any, address: str, port: int, open_: bool
) -> None:
    assert filtered.reaches("container", address, port) is open_


def test_the_rules_of_the_engine_stay(filtered: Any) -> None:
    assert "dport 31005" in filtered.run("agent", "iptables-save -t nat").stdout
    filtered.control("agent", "stop")
    assert "dport 31005" in filtered.run("agent", "iptables-save -t nat").stdout
    assert filtered.reaches("stranger", HOSTS["agent"], AGENT)
    filtered.control("agent", "load")
    assert not filtered.reaches("stranger", HOSTS["agent"], AGENT)
