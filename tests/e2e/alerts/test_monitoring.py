"""Alerts of real faults, and the source of the metrics that `status` shows."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from ipaddress import IPv4Address
from typing import Any
from urllib.parse import quote

import pytest
from cryptography import x509
from labs.lab import NAME, SPEC, bootstrap, on_node, say, wait_for

from bootstrap.base import paths
from bootstrap.health.net import Login, UnansweredError, get
from bootstrap.state import certificates
from bootstrap.state.certificates import Authority
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster, Node

pytestmark = pytest.mark.e2e
WITHIN = 300.0  # two queries of a node and three evaluations of the rules take 90 s
EXPORTER = "/etc/utopia-exporter"
SEEN: set[str] = set()


def ask(cluster: Cluster, service: str, path: str) -> Any:
    """Return the JSON of Prometheus or Alertmanager. Raise UnansweredError."""
    address = str(cluster.with_role("alerts")[0].address)
    login = Login("operator", Secrets(cluster.env).value("prometheus-operator"))
    ca = paths.state_dir(cluster.env) / "ca" / "ca.crt"
    return get(address, cluster.port("alerts", service), path, login=login, ca=ca, seconds=30).json()


def status_with(what: str, holds: Callable[[dict[str, Any]], bool]) -> None:
    """Wait until `bootstrap status` shows this. A busy service may answer later than `status` waits."""
    wait_for(what, lambda: holds(bootstrap("status", "--env", SPEC, "--json").document), within=WITHIN)


def query(cluster: Cluster, expression: str) -> set[str]:
    """Return the label `source` of each result of a query to Prometheus."""
    rows = ask(cluster, "prometheus", f"/api/v1/query?query={quote(expression)}")["data"]["result"]
    return {row["metric"]["source"] for row in rows}


def firing(cluster: Cluster) -> dict[str, str]:
    """Return Alertmanager's alerts: name -> the node it is about."""
    try:
        labels = [alert["labels"] for alert in ask(cluster, "alertmanager", "/api/v2/alerts?active=true")]
    except UnansweredError:
        return {}
    return {each["alertname"]: each.get("node", each.get("source", "")) for each in labels}


@contextmanager
def stopped(node: str, unit: str) -> Iterator[None]:
    """Stop a unit, and start it again at the end."""
    on_node(node, f"systemctl stop {unit}")
    try:
        yield
    finally:
        on_node(node, f"systemctl start {unit}")


def give_a_certificate_that_ends_soon(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    """Install a certificate of the environment's own CA for the node's exporter."""
    monkeypatch.setattr(certificates, "LEAF_DAYS", 10)
    names = [x509.DNSName(node.name), x509.IPAddress(IPv4Address(str(node.address)))]
    certificate, key = Authority(NAME)._sign(node.name, names)
    for name, content in {"node.crt": certificate, "node.key": key}.items():
        on_node(node.name, f"cat >{EXPORTER}/{name} <<'END'\n{content.decode()}END")
    on_node(node.name, "systemctl restart utopia-exporter")


@pytest.mark.nightly
def test_alerts_fire(restored: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    agent = restored.with_role("mesos-agent")[-1].name
    edge = restored.with_role("ingress")[0]
    wanted = {"AgentGone", "CertificateEnds"}
    started = time.monotonic()
    with stopped(agent, "mesos-agent"):
        give_a_certificate_that_ends_soon(edge, monkeypatch)
        found = wait_for("the alerts fire", lambda: _all(restored, wanted), within=WITHIN)
        status_with(
            "status shows what fires, from Prometheus",
            lambda status: status["metrics"]["source"] == "prometheus" and wanted <= _shown(status),
        )
    say(f"{', '.join(sorted(wanted))} fired within {time.monotonic() - started:.0f} s")
    assert found["CertificateEnds"] == edge.name
    # As in the runbook: the next run restores the certificate.
    run = bootstrap("cluster", "--env", SPEC, "--only", "monitoring", "--json").expect()
    assert run.document["changes"] > 0


def test_prometheus_knows_the_newest_canary_of_every_node(local: Cluster) -> None:
    """The alert NoCanary compares these times."""
    young = "time() - max by (source) (utopia_log_canary_found_seconds) < 180"
    nodes = {node.name for node in local.with_role("logs")}
    wait_for("every node has a young one", lambda: query(local, young) == nodes, within=WITHIN)


def test_metrics_come_from_the_services_while_prometheus_is_away(restored: Cluster) -> None:
    server = restored.with_role("alerts")[0].name
    wanted = {"source": "services", "agents": len(restored.with_role("mesos-agent"))}
    with stopped(server, "prometheus"):
        status_with("metrics of the services", lambda status: wanted.items() <= status["metrics"].items())


def _shown(status: dict[str, Any]) -> set[str]:
    """Return the names of the alerts that `status` shows."""
    return {re.split(r"\W", row["detail"])[0] for row in status["found"] if row["state"] == "firing"}


def _all(cluster: Cluster, wanted: set[str]) -> dict[str, str]:
    """Return the firing alerts once all wanted ones fire. Print new ones, because a failed test needs them."""
    found = firing(cluster)
    for name in sorted(set(found) - SEEN):
        SEEN.add(name)
        say(f"{name} fires ({found[name]})")
    return found if wanted <= set(found) else {}
