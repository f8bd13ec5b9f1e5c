"""Check role logs for any provider: every node's lines arrive in the index, quickly and completely."""

from __future__ import annotations

import time

import pytest

from bootstrap.base import pace, paths
from bootstrap.base.events import brief
from bootstrap.contracts.delays import DELAYS
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.contracts.plugin import Selection
from bootstrap.contracts.under_way import UnderWay
from bootstrap.health import log_index, log_probe, logs
from bootstrap.health.log_index import LogIndex
from bootstrap.health.logs import Seen
from bootstrap.health.net import Login, UnansweredError
from bootstrap.health.own_load import OWN_LOAD
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster, Node

ROLE = "logs"
HEARD_SECONDS = 90.0  # from the start of a shipper to its first report
FIELDS = {"@timestamp", "message", "node", "environment", "stream"}


@pytest.fixture(scope="module")
def index(cluster: Cluster, secrets: Secrets) -> LogIndex:
    return log_index.of(cluster, Login("operator", secrets.value(log_index.SECRET)))


@pytest.fixture(scope="module")
def seen(selection: Selection, index: LogIndex) -> dict[str, Seen]:
    """Return the index's data about each node. Wait for nodes that were just set up."""
    deadline = pace.now() + HEARD_SECONDS
    names = {node.name for node in selection.nodes(ROLE)}
    while True:
        try:
            found = logs.ask(index, seconds=SECONDS)
            silent = names - {name for name, each in found.items() if each.age < logs.OLD_SECONDS}
            if not silent:
                return found
            DELAYS.failing(f"no recent line of {brief(sorted(silent))}")
        except UnansweredError as error:
            DELAYS.failing(f"the log index: {error}")
            found = {}
        if pace.now() > deadline:
            return found
        time.sleep(1)


def test_heard_of(node: Node, seen: dict[str, Seen]) -> None:
    """Its newest line in the index is recent"""
    assert node.name in seen, "no line of it is in the index"
    assert seen[node.name].age < logs.OLD_SECONDS


def test_nothing_lost(node: Node, seen: dict[str, Seen]) -> None:
    """Its shipper lost no line, and the index rejected none"""
    assert node.name in seen, "no line of it is in the index"
    lost, refused = seen[node.name].lost, seen[node.name].refused
    assert (lost, refused) == (0, 0), (
        f"{lost} lines lost, {refused} rejected; see {paths.doc('operate/monitoring.md#logs')}"
    )


def test_canary(cluster: Cluster, selection: Selection, canaries: dict[str, float]) -> None:
    """The line of a container on each agent is found"""
    assert set(canaries) == set(log_probe.agents(cluster)) & {node.name for node in selection.nodes(ROLE)}


def test_access_log(begun: UnderWay) -> None:
    """A request to each edge is found, unless its access log goes elsewhere"""
    assert begun.requests
    OWN_LOAD.end()
    wrong = [f"{edge}: {problem}" for edge, problem in begun.requests.result().items() if problem]
    assert not wrong, f"{'; '.join(wrong)}; see {paths.doc('operate/monitoring.md#missing-lines')}"


def test_fields(node: Node, index: LogIndex, seen: dict[str, Seen]) -> None:
    """Its lines have time, node, environment and stream"""
    assert node.name in seen, "no line of it is in the index"
    query = {"query": {"term": {"node": node.name}}, "sort": [{"@timestamp": "desc"}], "size": 1}
    line = index.search(query, seconds=SECONDS)["hits"]["hits"][0]["_source"]
    assert set(line) >= FIELDS
    assert "." in line["@timestamp"], "its time has no parts of a second"
