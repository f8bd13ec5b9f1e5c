"""The common address of the edges, as the states render it."""

from __future__ import annotations

import json

import pytest
from harness.salt_module import load

FILTER = "/etc/utopia/firewall.nft"


def test_the_program_reads_its_configuration(rendered):
    text = rendered["backed/edge-2"]["files"]["/etc/edge-address/config.json"]
    config = load("edge-address/files/edge_address").Config(**json.loads(text))
    assert (config.address, config.own, config.peers) == ("10.20.0.30", "10.20.0.32", ["10.20.0.31"])


def test_only_edges_may_speak_vrrp(rendered):
    text = rendered["backed/edge-1"]["files"][FILTER]
    assert text.index("meta l4proto 112 ip saddr != @edge-address drop") < text.index("!= { tcp, udp } accept")
    assert "10.20.0.31, 10.20.0.32 }" in text.partition("set edge-address {")[2].partition("\n    }")[0]


@pytest.mark.parametrize(("node", "stops"), [("backed/edge-1", False), ("backed/admin-1", True), ("prod/edge-1", True)])
def test_a_node_without_the_role_gives_the_address_up(rendered, node, stops):
    assert any((c["fun"], c["name"]) == ("stopped", "edge-address") for c in rendered[node]["chunks"]) == stops
