"""Check role marathon for any provider: each instance, and their cooperation."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError

from bootstrap.contracts.node_facts import SECONDS
from bootstrap.contracts.settling import Sample, settles
from bootstrap.contracts.side_by_side import early
from bootstrap.contracts.zookeeper_session import may_write, session
from bootstrap.health import marathon, mesos
from bootstrap.health.marathon import Instance
from bootstrap.health.net import Login, get
from bootstrap.health.tls import ca_of
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan

ROLE = "marathon"
PATHS = ("/ping", *(f"/v2/{name}" for name in ("apps", "info", "leader", "tasks", "deployments", "queue", "groups")))


@pytest.fixture(scope="module")
def port(cluster: Cluster) -> int:
    return cluster.port(ROLE, "http")


@pytest.fixture(scope="module")
def ca(cluster: Cluster) -> Path | None:
    return ca_of(cluster, ROLE, "http")


@pytest.fixture(scope="module")
def login(secrets: Secrets) -> Login:
    return Login("operator", secrets.value(marathon.SECRET))


@pytest.fixture(scope="module")
def instances(cluster: Cluster, port: int, login: Login, ca: Path | None) -> Sample[dict[str, Instance]]:
    """Return the answer of every instance about itself."""
    return Sample(
        lambda: {
            node.name: marathon.ask(str(node.address), port, login, ca=ca, seconds=SECONDS)
            for node in cluster.with_role(ROLE)
        }
    )


@early
def test_authentication(node: Node, port: int, ca: Path | None) -> None:
    """Without the right password, applications can be neither read nor changed"""
    address = str(node.address)
    open_to_all = [
        path
        for path in PATHS
        for login in (None, Login("operator", "wrong"))
        if get(address, port, path, login=login, ca=ca, seconds=SECONDS).status != 401
    ]
    assert not open_to_all, f"answered without a login: {', '.join(sorted(set(open_to_all)))}"


@settles
def test_answers(node: Node, port: int, login: Login, ca: Path | None) -> None:
    """It answers requests about applications, leading or not"""
    answer = get(str(node.address), port, "/v2/apps", login=login, ca=ca, seconds=SECONDS)
    assert answer.status == 200, f"answers {answer.status}"
    assert isinstance(answer.json()["apps"], list)


@settles
def test_one_leader(cluster: Cluster, port: int, instances: Sample[dict[str, Instance]]) -> None:
    """All instances name the same leader, and it is one of them"""
    silent = {name: instance.why for name, instance in instances().items() if instance.why}
    assert not silent, f"no answer: {silent}"
    leaders = {instance.leader for instance in instances().values()}
    assert len(leaders) == 1, f"leaders: {', '.join(sorted(leaders)) or 'none'}"
    assert leaders <= {f"{node.address}:{port}" for node in cluster.with_role(ROLE)}


@settles
def test_registered(cluster: Cluster, operator: Login, instances: Sample[dict[str, Instance]]) -> None:
    """The leading master knows its framework under the id that every instance reports"""
    ids = {instance.framework for instance in instances().values()}
    assert len(ids) == 1, f"framework ids: {ids}"
    found = {entry["id"]: entry for entry in _frameworks(cluster, operator)}
    entry = found.get(next(iter(ids)))
    assert entry, f"Mesos does not know {ids}"
    assert entry["connected"], "Mesos has lost its connection"
    assert entry["active"], "Mesos has deactivated it"
    assert entry["principal"] == "marathon"


def test_configuration_in_force(
    node: Node, port: int, login: Login, ca: Path | None, made: Plan, secrets: Secrets
) -> None:
    """Its state is at the planned place, and tasks survive its absence"""
    info = get(str(node.address), port, "/v2/info", login=login, ca=ca, seconds=SECONDS).json()
    own = info["marathon_config"]
    assert own["failover_timeout"] >= 24 * 3600, f"after {own['failover_timeout']} s without it all tasks are ended"
    assert own["checkpoint"], "tasks end with their agent"
    zk = urlsplit(info["zookeeper_config"]["zk"])
    assert zk.path == made.pillar["marathon"]["zk_path"]
    hidden = secrets.value("zookeeper-marathon") not in json.dumps(info)
    assert hidden, "shows its password for ZooKeeper"
    members = made.pillar["zookeeper"]
    assert zk.netloc.rpartition("@")[2] in (members["secure"], members["connect"])  # Marathon has no TLS there


@early
def test_state_is_its_own(cluster: Cluster, made: Plan) -> None:
    """Without the password, its state in ZooKeeper can be neither changed nor read"""
    path = made.pillar["marathon"]["zk_path"]
    with session(cluster) as client:
        assert not may_write(client, path)
        readable = [child for child in client.get_children(path) if not _closed(client, f"{path}/{child}")]
        # The leader is no secret: Mesos' tree shows it, too.
        assert not [child for child in readable if "leader" not in child], f"readable by all: {readable}"


def _closed(client: KazooClient, path: str) -> bool:
    try:
        client.get(path)
    except NoAuthError:
        return True
    return False


def _frameworks(cluster: Cluster, operator: Login) -> list[dict[str, Any]]:
    port = cluster.port(mesos.MASTER, "http")
    found: list[dict[str, Any]] = []
    for node in cluster.with_role(mesos.MASTER):
        answer = get(str(node.address), port, "/master/frameworks", login=operator, seconds=SECONDS)
        found += answer.json()["frameworks"] if answer.status == 200 else []
    return found
