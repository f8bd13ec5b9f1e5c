"""Check role alerts: the metrics of every node arrive, and the alert rules are active."""

from __future__ import annotations

import time
import urllib.parse
from collections.abc import Callable
from typing import Any

import pytest
from testinfra.host import Host

from bootstrap.base import pace, paths
from bootstrap.base.events import brief
from bootstrap.contracts import store_files
from bootstrap.contracts.delays import DELAYS
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.contracts.settling import settles
from bootstrap.contracts.side_by_side import early
from bootstrap.health.net import Login, get
from bootstrap.state.secrets import Secrets
from bootstrap.topology import stores
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan

ROLE = "alerts"
FIRST_ANSWERS = 60.0  # after the start, so that every target has been queried once
PORTS = ("prometheus", "alertmanager")


@pytest.fixture
def ask(node: Node, cluster: Cluster, secrets: Secrets) -> Callable[..., Any]:
    """Return a function that sends GET to a service of the node over verified TLS."""
    ca = paths.state_dir(cluster.env) / "ca" / "ca.crt"
    address = str(node.address)
    login = Login("operator", secrets.value("prometheus-operator"))

    def get_of(service: str, path: str, as_whom: Login | None = login) -> Any:
        return get(address, cluster.port(ROLE, service), path, login=as_whom, ca=ca, seconds=SECONDS)

    return get_of


def test_login(ask: Callable[..., Any]) -> None:
    """Nothing is visible without the login"""
    for service in PORTS:
        assert ask(service, "/", None).status == 401
        assert ask(service, "/-/ready", Login("operator", "wrong")).status == 401


def test_targets(ask: Callable[..., Any], node: Node, cluster: Cluster, made: Plan) -> None:
    """Every node of the role table is queried and answers"""
    jobs = made.node_pillar[node.name]["alerts"]["jobs"]
    wanted = {(job, target["node"]) for job, job_facts in jobs.items() for target in job_facts["targets"]}
    living = {each.name for each in cluster.nodes}
    wanted = {(job, name) for job, name in wanted if name in living}
    path = "/api/v1/query?query=" + urllib.parse.quote("up == 1")
    end = pace.now() + FIRST_ANSWERS
    missing = wanted
    while missing and pace.now() < end:
        found = ask("prometheus", path).json()["data"]["result"]
        missing = wanted - {(row["metric"]["job"], row["metric"]["node"]) for row in found}
        if missing:
            DELAYS.failing(f"no metrics from {brief(sorted({node for _, node in missing}))}")
            time.sleep(1)
    assert not missing, f"no metrics from: {', '.join(f'{job} of {node}' for job, node in sorted(missing))}"


@settles
def test_rules(ask: Callable[..., Any]) -> None:
    """The rules are active and valid, each with a runbook"""
    groups = ask("prometheus", "/api/v1/rules?type=alert").json()["data"]["groups"]
    rules = [rule for group in groups for rule in group["rules"]]
    assert len(rules) > 25
    for_people = [rule for rule in rules if rule["labels"].get("utopia") != "heartbeat"]
    assert [rule["name"] for rule in for_people if not rule["annotations"].get("runbook")] == []
    assert [f"{rule['name']}: {rule.get('lastError')}" for rule in rules if rule["health"] == "err"] == []


@settles
def test_alertmanager(ask: Callable[..., Any], cluster: Cluster, made: Plan) -> None:
    """Alerts reach each Alertmanager, and two of them form a cluster"""
    servers = len(made.cluster.with_role(ROLE))
    found = ask("prometheus", "/api/v1/alertmanagers").json()["data"]
    assert (len(found["activeAlertmanagers"]), found["droppedAlertmanagers"]) == (servers, [])
    status = ask("alertmanager", "/api/v2/status").json()
    assert status["config"]["original"]
    if servers > 1:
        seen = {peer["address"] for peer in status["cluster"]["peers"]}
        missing = {f"{each.address}:{cluster.port(ROLE, 'gossip')}" for each in cluster.with_role(ROLE)} - seen
        assert not missing, f"its cluster lacks {', '.join(sorted(missing))}, so alerts arrive twice"


@early
def test_store(node: Node, cluster: Cluster, hosts: Callable[[str], Host]) -> None:
    """The files of the metrics are intact"""
    store_files.check(cluster, stores.PROMETHEUS, hosts(node.name))
