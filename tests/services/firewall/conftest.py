"""Nodes with the packet filters of environment `local`."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest
from labs.node_network import Network

from bootstrap.base import engine


@pytest.fixture(scope="session", autouse=True)
def programs() -> None:
    """Install what makes networks and rules."""
    assert os.geteuid() == 0, "these tests make network namespaces: run them as root"
    wanted = {"nft": "nftables", "iptables": "iptables", "ip": "iproute2"}
    engine.install(wanted, lambda _node, _text: None, why="packet filters are tested with real packets")


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    made = Network(tmp_path_factory.mktemp("network"))
    try:
        made.make()
        yield made
    finally:
        made.remove()
