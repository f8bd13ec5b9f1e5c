"""Check role failover-store: its nodes are one store, and records need a login."""

from __future__ import annotations

import json

from bootstrap.base import paths
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.contracts.settling import settles
from bootstrap.health.net import Answer, Login, send
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster, Node
from utopia_lib.service.failover_store import encoded

ROLE = "failover-store"


@settles
def test_members(node: Node, cluster: Cluster) -> None:
    """It has the members of the topology, and each of them votes"""
    members = json.loads(_call(node, cluster, "cluster/member/list", {}).body)["members"]
    voting = sorted(each.get("name", "") for each in members if not each.get("isLearner"))
    assert voting == sorted(each.name for each in cluster.with_role(ROLE)), f"its members are {', '.join(voting)}"


@settles
def test_login(node: Node, cluster: Cluster, secrets: Secrets) -> None:
    """A majority answers the platform's login. No record is visible without a login"""
    body = {"key": encoded("/")}
    assert _call(node, cluster, "kv/range", body, Login("operator", secrets.value("failover-operator"))).status == 200
    for wrong in (None, Login("operator", "wrong")):
        assert _call(node, cluster, "kv/range", body, wrong).status == 401


def _call(node: Node, cluster: Cluster, method: str, body: dict[str, str], login: Login | None = None) -> Answer:
    where, ca = (str(node.address), cluster.port(ROLE, "gate")), paths.state_dir(cluster.env) / "ca" / "ca.crt"
    return send("POST", *where, f"/v3/{method}", body=body, login=login, ca=ca, seconds=SECONDS)
