"""Which changes of an agent need a new identity."""

from __future__ import annotations

from ipaddress import IPv4Address

import pytest

from bootstrap.phases.live.agent_changes import rejected
from bootstrap.topology.model import Node

RESOURCES = {"cpus": "2", "mem": "2048", "ports": "[31000-31999]"}
ATTRIBUTES = {"rack": "r1", "floor": "02"}
INFO = {
    "port": 5051,
    "resources": [
        {"name": "cpus", "scalar": {"value": 2.0}},
        {"name": "mem", "scalar": {"value": 2048.0}},
        {"name": "disk", "scalar": {"value": 9000.0}},
        {"name": "ports", "ranges": {"range": [{"begin": 31000, "end": 31999}]}},
    ],
    "attributes": [{"name": "floor", "scalar": {"value": 2.0}}, {"name": "rack", "text": {"value": "r1"}}],
}


def changes(changed: dict[str, str | None], policy: str = "additive") -> list[str]:
    values = {name: text for name, text in {**RESOURCES, **ATTRIBUTES, **changed}.items() if text is not None}
    resources = {name: values.pop(name) for name in (*RESOURCES, "gpus") if name in values}
    node = Node("agent-1", IPv4Address("10.0.0.1"), (), None, values, resources)
    return rejected(node, {"port": 5051, "reconfiguration_policy": policy}, INFO, RESOURCES)


@pytest.mark.parametrize("policy", ["additive", "equal"])
def test_other_spellings_are_no_change(policy: str) -> None:
    assert changes({"cpus": "2.0001", "floor": "2.0", "ports": "[31500-31999, 31000-31499]", "gpus": "0"}, policy) == []


@pytest.mark.parametrize("changed", [{"mem": "4096"}, {"ports": "[31000-32000]"}, {"zone": "a"}, {"gpus": "1"}])
def test_only_the_policy_additive_takes_additions(changed: dict[str, str | None]) -> None:
    assert changes(changed) == []
    assert len(changes(changed, "equal")) == 1


@pytest.mark.parametrize(
    ("changed", "found"),
    [
        ({"mem": "1800", "rack": "r2"}, ["mem 2048 -> 1800", "rack r1 -> r2"]),
        ({"ports": "[31001-33000]"}, ["ports [31000-31999] -> [31001-33000]"]),
        ({"rack": None}, ["rack r1 -> none"]),
        ({"floor": "top"}, ["floor 2 -> top"]),
        ({"mem": None}, ["mem is no longer given"]),
    ],
)
def test_rejected_changes_are_named(changed: dict[str, str | None], found: list[str]) -> None:
    assert changes(changed) == found
