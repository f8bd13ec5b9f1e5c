"""Check role monitoring for any provider: every node publishes its metrics, only to clients with the login."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from prometheus_client.parser import text_string_to_metric_families

from bootstrap.base import paths
from bootstrap.contracts.node_facts import SECONDS, Facts
from bootstrap.health.net import Answer, Login, UnansweredError, get
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan
from bootstrap.topology.scraping import SCRAPE_SECRET

ROLE = "monitoring"


@pytest.fixture(scope="module")
def ask(cluster: Cluster) -> Callable[..., Any]:
    """Return a function that sends GET to a node's exporter over verified TLS."""
    port = cluster.port(ROLE, "exporter")
    ca: Path = paths.state_dir(cluster.env) / "ca" / "ca.crt"

    def get_of(node: Node, path: str, as_whom: Login | None) -> Any:
        return get(str(node.address), port, path, login=as_whom, ca=ca, seconds=SECONDS)

    return get_of


def values(text: str) -> dict[str, list[tuple[dict[str, str], float]]]:
    found: dict[str, list[tuple[dict[str, str], float]]] = {}
    for sample in samples(text):
        found.setdefault(sample.name, []).append((sample.labels, sample.value))
    return found


def samples(text: str) -> Iterator[Any]:
    for family in text_string_to_metric_families(text):
        yield from family.samples


def asked(cluster: Cluster) -> bool:
    """Return whether the provider is queried for metrics, or sends them to its vendor."""
    return SCRAPE_SECRET in cluster.roles[ROLE].secrets


def test_login(node: Node, cluster: Cluster, made: Plan, ask: Callable[..., Any]) -> None:
    """Nothing is visible without the login or without TLS"""
    if not asked(cluster):
        return
    assert ask(node, "/metrics", None).status == 401
    assert ask(node, "/node", Login("prometheus", "wrong")).status == 401
    for port in made.node_pillar[node.name]["monitoring"]["local_ports"].values():
        with pytest.raises(UnansweredError):
            get(str(node.address), port, "/metrics", seconds=2)  # only on loopback, because they have no login


def test_parts(node: Node, cluster: Cluster, made: Plan, metrics_of_node: Mapping[str, Answer]) -> None:
    """Every component of the node has metrics"""
    if not asked(cluster):
        return
    text = metrics_of_node["/metrics"].body.decode()
    found, reasons = values(text), dict(re.findall(r"(?m)^# (\S+) is down: (.*)", text))
    silent = [labels["part"] for labels, value in found["utopia_part_up"] if value != 1]
    named = (f"{part} ({reasons[part]})" if part in reasons else part for part in silent)
    assert not silent, f"no metrics from: {', '.join(named)}"
    parts = {labels["part"] for labels, _ in found["utopia_part_up"]}
    own = made.node_pillar[node.name]["monitoring"]
    assert {f"mesos-{name}" for name in own["mesos"]} <= parts
    assert ("zookeeper" in parts) == ("zookeeper" in node.roles)
    assert ("containers" in parts) == ("docker" in node.roles)
    assert ("log-shipper" in parts) == ("logs" in node.roles)
    valid = {labels["port"] for labels, value in found["utopia_certificate_valid"] if value == 1}
    wrong = valid ^ {port.rpartition(":")[2] for port in own["tls_ports"]}
    assert not wrong, f"the certificate is unread, invalid or unexpected at port {', '.join(sorted(wrong))}"


def test_relays(node: Node, cluster: Cluster, made: Plan, metrics_of_node: Mapping[str, Answer]) -> None:
    """The metrics of other programs on the node are forwarded"""
    if not asked(cluster):
        return
    for name in made.node_pillar[node.name]["monitoring"]["relays"]:
        answer = metrics_of_node[f"/{name}"]
        assert answer.status == 200, f"/{name}: {answer.body[:200]!r}"
        assert any(True for _ in samples(answer.body.decode())), f"/{name} has no metrics"
        if name == "elasticsearch":  # an exporter without access publishes little more than its own metrics
            found = values(answer.body.decode())
            wanted = {"elasticsearch_cluster_health_status", "elasticsearch_jvm_uptime_seconds"}
            assert wanted <= set(found), "the log index did not answer the exporter"
            members = {labels["name"] for labels, _ in found["elasticsearch_jvm_uptime_seconds"]}
            assert members == {node.name}


def test_accepted(cluster: Cluster, facts: Facts) -> None:
    """A provider that sends its metrics gets them accepted"""
    if not asked(cluster):
        assert "ready" in facts.lines("new-relic"), facts.text("new-relic") or "unknown: run `bootstrap cluster`"
