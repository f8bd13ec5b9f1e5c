"""Test how many connections one address may have to Mesos, which keeps silent ones open. With real packets."""

from __future__ import annotations

import socket
import struct
from typing import Any

import pytest
from harness.waiting import eventually
from labs.node_network import HOSTS

MASTER, ZOOKEEPER = 5050, 2181
FEW = 5  # instead of the real limit
AT_ONCE = struct.pack("ii", 1, 0)  # closes a connection without waiting for the other side


@pytest.fixture(scope="module")
def control(network: Any) -> Any:
    """Use the rules of the control node with a low limit."""
    network.listen("control", MASTER, ZOOKEEPER)
    network.control("control", "check", check=False)  # writes the rules
    rules = network.written("control")
    assert "ct count over 1000 " in rules
    network.write("control", rules.replace("ct count over 1000 ", f"ct count over {FEW} "))
    network.control("control", f"try operator={HOSTS['operator']} ssh=22")
    network.control("control", "confirm")
    return network


def test_one_address_cannot_take_the_connections_of_all(control: Any) -> None:
    address = HOSTS["control"]
    silent = [control.connect("agent", address, MASTER) for _ in range(FEW)]
    assert None not in silent
    assert control.connect("agent", address, MASTER) is None
    assert control.reaches("agent", address, ZOOKEEPER), "each port has its own limit"
    assert control.reaches("operator", address, MASTER), "each address has its own limit"
    assert control.reaches("control", address, MASTER)
    for one in silent:
        one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, AT_ONCE)
        one.close()
    eventually(lambda: control.reaches("agent", address, MASTER), 60, "closed connections still count")


def test_the_node_itself_has_no_limit(control: Any) -> None:
    own = [control.connect("control", HOSTS["control"], MASTER) for _ in range(2 * FEW)]
    assert None not in own
    for one in own:
        one.close()
