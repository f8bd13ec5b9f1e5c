"""The rendered configuration of typical nodes, as files a person can read: see golden_files.py.

After a wanted change: UPDATE_GOLDEN=1 .venv/bin/python -m pytest tests/states, and review the diff.
"""

from __future__ import annotations

import json

import pytest
from harness.golden_files import GOLDEN, expected, of_node, recorded

NODES = [
    *("local/admin-1", "local/control-1", "local/agent-1", "local/edge-1"),
    *("originals/admin-1", "originals/control-1", "originals/agent-01", "originals/edge-1"),
    *("prod/admin-1", "prod/control-1", "prod/agent-01", "prod/edge-1"),
]


@pytest.fixture(scope="module")
def golden(rendered):
    """Return the texts by node and path."""
    return expected(GOLDEN / "nodes", {node: recorded(rendered[node]) for node in NODES})


@pytest.mark.parametrize("node", NODES)
def test_rendered_files_are_the_golden_ones(rendered, golden, node):
    files = recorded(rendered[node])
    assert sorted(files) == sorted(golden[node])
    for path, text in files.items():
        assert text == golden[node][path], path
    assert of_node(GOLDEN / "nodes", node) == rendered[node]["files"]


@pytest.mark.parametrize("node", NODES)
def test_rendered_json_is_json(rendered, node):
    for path, text in rendered[node]["files"].items():
        if path.endswith(".json"):
            json.loads(text)


def test_the_packet_filter_of_one_host_is_the_golden_one(rendered):
    """tests/services/firewall sends packets through it."""
    name = "/etc/utopia/firewall.nft"
    files = {"one/admin-1": {name: rendered["one/admin-1"]["files"][name]}}
    assert files == expected(GOLDEN / "one-host", files)
