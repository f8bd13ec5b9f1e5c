"""Check role console: every node answers developers, also through the edges, and only people with a login."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from kazoo.exceptions import NoAuthError
from testinfra.host import Host

from bootstrap.base import paths
from bootstrap.contracts import credential_helpers, sites
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.contracts.settling import settles
from bootstrap.contracts.side_by_side import early
from bootstrap.contracts.zookeeper_session import may_write, session
from bootstrap.health.net import send
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster, Node

ROLE = "console"
OPERATOR = "operator"


# Not early: beside the test containers, the hashes of a first login took longer than the console's limit of 10 s.
def test_login(node: Node, cluster: Cluster, secrets: Secrets) -> None:
    """The environment's operator can log in. Nothing about applications is visible without a login"""
    ca = paths.state_dir(cluster.env) / "ca" / "ca.crt"

    def ask(method: str, path: str, body: Any = None, token: str = "") -> tuple[int, Any]:
        where = str(node.address), cluster.port(ROLE, "https")
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        answer = send(method, *where, path, body=body, headers=headers, ca=ca, seconds=SECONDS)
        return answer.status, answer.json() if answer.body else None

    assert ask("GET", "/v1/about")[1]["environment"] == cluster.env
    assert ask("GET", "/v1/me")[0] == 401
    assert ask("POST", "/v1/login", {"name": OPERATOR, "password": "wrong"})[0] == 401
    status, found = ask("POST", "/v1/login", {"name": OPERATOR, "password": secrets.value("console-operator")})
    assert status == 200, f"the operator's login answers {status}: {found}"
    assert found["person"]["operator"] is True
    assert ask("POST", "/v1/logout", token=found["token"])[0] < 300
    assert ask("GET", "/v1/me", token=found["token"])[0] == 401


@settles
def test_edges(cluster: Cluster) -> None:
    """Every edge leads to the console by its host names, without an application"""
    found = sites.through_edges(cluster, ROLE, "/v1/about")
    wrong = [f"{host} at {edge}: {status}" for (edge, host), status in found.items() if status != 200]
    assert not wrong, "; ".join(wrong)


@early
def test_state_is_closed(cluster: Cluster) -> None:
    """Only the console's login reads people and tokens in ZooKeeper, or changes anything"""
    with session(cluster) as client:
        assert not may_write(client, "/utopia")
        for name in client.get_children("/utopia"):
            with pytest.raises(NoAuthError):
                client.get(f"/utopia/{name}")


@settles
def test_election(cluster: Cluster, secrets: Secrets) -> None:
    """A console stands for election"""
    with session(cluster, f"console:{secrets.value('zookeeper-console')}") as client:
        assert client.exists("/utopia/leader"), "no console stands for election"


def test_credential_helpers(node: Node, cluster: Cluster, hosts: Callable[[str], Host]) -> None:
    """No credential helper of a registry fails"""
    failure = credential_helpers.failure(cluster, node, hosts, "utopia-console", "/etc/utopia-console/registries.json")
    assert not failure, failure
