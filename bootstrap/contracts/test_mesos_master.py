"""Check role mesos-master: each master, and their agreement."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

import pytest
from testinfra.host import Host

from bootstrap.base import pace
from bootstrap.contracts import mesos_message, store_files
from bootstrap.contracts.node_facts import SECONDS, Facts
from bootstrap.contracts.settling import Sample, settles
from bootstrap.contracts.side_by_side import early
from bootstrap.contracts.under_way import answered, at_once
from bootstrap.health import mesos
from bootstrap.health.net import Login, get
from bootstrap.topology import stores
from bootstrap.topology.catalogue import Entry
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan

ROLE = "mesos-master"


@pytest.fixture(scope="module")
def port(cluster: Cluster) -> int:
    return cluster.port(ROLE, "http")


@pytest.fixture(scope="module")
def metrics(cluster: Cluster, port: int, operator: Login) -> Sample[dict[str, dict[str, float]]]:
    """Return every master's metrics, which are updated at most twice a second."""
    addresses = {node.name: str(node.address) for node in cluster.with_role(ROLE)}

    def ask(name: str) -> dict[str, float]:
        return dict(mesos.read(addresses[name], port, "/metrics/snapshot", operator, seconds=SECONDS))

    return Sample(lambda: {name: answered(found) for name, found in at_once(addresses, ask).items()})


def test_version(facts: Facts, node: Node, port: int, artifacts: dict[str, Entry]) -> None:
    """The installed and the running version are those of the artifact"""
    version = artifacts["mesos"].version
    assert facts.packages["utopia-mesos"].partition("-")[0] == version.partition("-")[0]
    assert get(str(node.address), port, "/version", seconds=SECONDS).json()["version"] == version.partition("-")[0]


def test_configuration_in_force(
    node: Node, port: int, made: Plan, operator: Login, component_settings: Callable[[str], dict[str, Any]]
) -> None:
    """The master uses our flags and the planned quorum"""
    found = mesos.read(str(node.address), port, "/flags", operator, seconds=SECONDS)["flags"]
    own = {"quorum": made.pillar["mesos"]["quorum"], "cluster": made.pillar["mesos"]["cluster"], "ip": node.address}
    wrong = mesos.differences({**component_settings(ROLE)["flags"], **own}, found, slow=pace.slowness(node.name) > 1)
    assert not wrong, "; ".join(wrong)


def test_authentication(node: Node, port: int) -> None:
    """Without the right password, the state cannot be read and no framework can register"""
    address = str(node.address)
    open_to_all = [
        path
        for path in ("/state", "/metrics/snapshot", "/flags", "/slaves", "/api/v1/scheduler", "/api/v1")
        for login in (None, Login("operator", "wrong"))
        if get(address, port, path, login=login, seconds=SECONDS).status != 401
    ]
    assert not open_to_all, f"answered without a login: {', '.join(open_to_all)}"
    assert get(address, port, "/health", seconds=SECONDS).status == 200


def test_forged_messages(node: Node, port: int) -> None:
    """Messages in the name of another machine are rejected"""
    status, text = mesos_message.send(str(node.address), port, "master")
    assert status == 400, f"a message from a false address is answered with {status} {text}"


@settles
def test_one_leader(metrics: Sample[dict[str, dict[str, float]]]) -> None:
    """Exactly one master leads"""
    leaders = [name for name, values in metrics().items() if values["master/elected"] == 1]
    assert len(leaders) == 1, f"leaders: {', '.join(leaders) or 'none'}"


@settles
def test_agreement(cluster: Cluster, port: int, operator: Login, metrics: Sample[dict[str, dict[str, float]]]) -> None:
    """All masters name the same leader, and the others redirect clients there"""
    nodes = {node.name: str(node.address) for node in cluster.with_role(ROLE)}
    leader = next((nodes[name] for name, values in metrics().items() if values["master/elected"] == 1), None)
    assert leader, "no master leads"
    named = {
        name: urlsplit(
            get(address, port, "/master/redirect", login=operator, seconds=SECONDS).headers.get("location", "")
        ).hostname
        for name, address in nodes.items()
    }
    assert set(named.values()) == {leader}, f"leader is {leader}, named are: {named}"
    for name, address in nodes.items():
        answer = get(address, port, "/state", login=operator, seconds=SECONDS)
        assert answer.status == (200 if address == leader else 307), f"{name} answers {answer.status}"
        if address != leader:
            assert urlsplit(answer.headers["location"]).hostname == leader


@settles
def test_registry(cluster: Cluster, made: Plan, metrics: Sample[dict[str, dict[str, float]]]) -> None:
    """The replicated registry is recovered, with a copy on every master"""
    wrong = [name for name, values in metrics().items() if values.get("registrar/log/recovered") != 1]
    assert not wrong, f"not recovered on {', '.join(wrong)}"
    sizes = {v["registrar/log/ensemble_size"] for v in metrics().values() if v["master/elected"] == 1}
    assert sizes in ({len(cluster.with_role(ROLE))}, {len(made.cluster.with_role(ROLE))})


@early
def test_store(node: Node, cluster: Cluster, hosts: Callable[[str], Host]) -> None:
    """The files of its replicated log are intact"""
    store_files.check(cluster, stores.MASTER, hosts(node.name))
