"""Test that no rules can shut the operator out, with the program that puts them in force."""

from __future__ import annotations

from typing import Any

import pytest
from labs.node_network import HOSTS

SSH, AGENT = 22, 5051
CALL = f"try operator={HOSTS['operator']} ssh={SSH}"


def reached(network: Any) -> tuple[bool, bool]:
    """Return whether the operator reaches SSH, and a stranger the Mesos agent."""
    return network.reaches("operator", HOSTS["agent"], SSH), network.reaches("stranger", HOSTS["agent"], AGENT)


@pytest.fixture(scope="module")
def agent(network: Any) -> Any:
    network.listen("agent", SSH, AGENT)
    return network


def test_new_rules_stay_only_if_they_are_confirmed(agent: Any) -> None:
    assert agent.control("agent", CALL).stdout == "tried\n"
    assert reached(agent) == (True, False)
    agent.elapse("agent")
    assert reached(agent) == (True, True), "rules that nobody confirmed are still in force"
    late = agent.control("agent", "confirm", check=False)
    assert (late.returncode, "old ones are in force" in late.stderr) == (1, True)

    agent.control("agent", CALL)
    agent.control("agent", "confirm")
    agent.control("agent", "check")
    assert agent.control("agent", CALL).stdout == "", "they are in force: there is nothing to try"
    assert reached(agent) == (True, False)


def test_rules_that_shut_the_operator_out_go_away(agent: Any) -> None:
    good = agent.written("agent")
    agent.write("agent", good.replace("tcp dport @ssh accept", ""))
    agent.control("agent", CALL)
    assert reached(agent) == (False, False)
    agent.elapse("agent")
    assert reached(agent) == (True, False), "the old rules did not come back"
    agent.write("agent", good)


def test_rules_that_the_kernel_rejects_change_nothing(agent: Any) -> None:
    good = agent.written("agent")
    agent.write("agent", good.replace("goto closed", "goto nowhere"))
    assert agent.control("agent", CALL, check=False).returncode != 0
    assert reached(agent) == (True, False)
    agent.write("agent", good)


def test_an_operator_can_come_from_elsewhere_and_through_another_port(agent: Any) -> None:
    agent.listen("agent", 2222)
    assert not agent.reaches("stranger", HOSTS["agent"], 2222)
    agent.control("agent", f"admit operator={HOSTS['stranger']} ssh=2222")
    assert agent.reaches("stranger", HOSTS["agent"], AGENT)
    assert agent.reaches("control", HOSTS["agent"], 2222)
