"""Check role ingress for any provider: each edge node, and access to applications through it."""

from __future__ import annotations

import hashlib
import re
import ssl
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from kazoo.exceptions import NoAuthError

from bootstrap.base import paths
from bootstrap.contracts.node_facts import SECONDS, Facts, missing
from bootstrap.contracts.settling import settles
from bootstrap.contracts.side_by_side import early
from bootstrap.contracts.zookeeper_session import may_write, session
from bootstrap.health import ingress, marathon
from bootstrap.health.net import Login, get, send
from bootstrap.health.tls import ca_of
from bootstrap.smoke import drains, sample
from bootstrap.smoke.edge import Edge
from bootstrap.smoke.marathon import Marathon
from bootstrap.smoke.steps import Proof
from bootstrap.ssh import tunnel
from bootstrap.state.secrets import Secrets
from bootstrap.topology import edge_certificates
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan

ROLE = "ingress"
NOBODY = "nobody-has-this-name.invalid"


@pytest.fixture(scope="module")
def ports(cluster: Cluster) -> Mapping[str, int]:
    return {port.name: port.number for port in cluster.roles[ROLE].ports}


@pytest.fixture(scope="module")
def login(made: Plan, cluster: Cluster, secrets: Secrets) -> Login | None:
    """Return the login for the provider's API, or None if it needs none."""
    given = made.secrets[cluster.with_role(ROLE)[0].name]
    return Login("operator", secrets.value(ingress.SECRET)) if ingress.SECRET in given else None


@pytest.fixture(scope="module")
def ca(cluster: Cluster) -> Path | None:
    """Return the CA for the provider's API, or None if it does not speak TLS."""
    return ca_of(cluster, ROLE, "api")


def test_workers_user(facts: Facts) -> None:
    """HAProxy's workers do not run as root"""
    workers = facts.processes(r"^\S*haproxy -sf|^\S*haproxy -Ws ")
    assert "haproxy" in workers, f"HAProxy's processes belong to {', '.join(sorted(set(workers))) or 'no user'}"


def test_packages(facts: Facts) -> None:
    """HAProxy is installed"""
    wrong = missing(facts, ["haproxy"])
    assert not wrong, "; ".join(wrong)


def test_statistics_are_not_for_the_world(facts: Facts, component_settings: Callable[[str], dict[str, Any]]) -> None:
    """The statistics are available only on loopback"""
    port = component_settings("haproxy")["stats_port"]
    on = {address for protocol, address, number in facts.listening if (protocol, number) == ("tcp", port)}
    assert on == {"127.0.0.1"}, f"served on {', '.join(sorted(on)) or 'nothing'}"


def test_unknown_host(node: Node, ports: Mapping[str, int]) -> None:
    """An unknown host name gets an error page with the request's id, not HAProxy's default 503"""
    answer = send("GET", str(node.address), ports["http"], "/", headers={"Host": NOBODY}, seconds=SECONDS)
    assert answer.status == 404, f"status {answer.status}: {answer.text[:200]}"
    assert "text/html" in answer.headers.get("content-type", "")
    assert re.search(r"[0-9a-f]{8}-[0-9a-f]{4}-", answer.text), "no id of the request on the page"
    assert NOBODY not in answer.text, "repeats what the caller wrote"


@settles
def test_certificate(
    node: Node, ports: Mapping[str, int], cluster: Cluster, login: Login | None, ca: Path | None
) -> None:
    """TLS uses the company's certificates for their names, and one of this environment's CA for the others"""
    listed = get(str(node.address), ports["api"], "/api/certificates", login=login, ca=ca, seconds=SECONDS)
    theirs = listed.json()["certificates"] if ca and listed.status == 200 else []  # Bamboo has no such list
    served = [(name, each["sha256"]) for each in theirs for name in each["serves"]]
    for name in edge_certificates.names(cluster):
        assert any(each["name"] == f"{name}.pem" for each in theirs), f"the router lacks the certificate {name}"
    for name in {name for each in theirs if each["source"] == "operator" for name in each["serves"]}:
        shown = _shown(node, ports["https"], name.replace("*", "anything-else"))
        assert (name, shown) in served, f"{name} gets another certificate than the company's"
    context = ssl.create_default_context(cafile=str(paths.state_dir(cluster.env) / "ca" / "ca.crt"))
    context.minimum_version = ssl.TLSVersion.TLSv1_2  # the default of Debian's Python accepts less
    for name in (f"{node.name}.{cluster.domain}", f"anything.{cluster.domain}", "hello.localhost"):
        if any(covered in (name, f"*.{name.partition('.')[2]}") for covered, _ in served):
            continue
        with (
            tunnel.connect((str(node.address), ports["https"]), SECONDS) as plain,
            context.wrap_socket(plain, server_hostname=name) as spoken,
        ):
            assert spoken.version() in ("TLSv1.2", "TLSv1.3"), name


def _shown(node: Node, port: int, name: str) -> str:
    """Return the SHA-256 of the certificate for a name. The caller compares it, so no CA is needed."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with (
        tunnel.connect((str(node.address), port), SECONDS) as plain,
        context.wrap_socket(plain, server_hostname=name) as spoken,
    ):
        return hashlib.sha256(spoken.getpeercert(binary_form=True) or b"").hexdigest()


def test_api(node: Node, ports: Mapping[str, int], login: Login | None, ca: Path | None) -> None:
    """The API answers and knows the rules; if it has a login, nothing works without it"""
    address, port = str(node.address), ports["api"]
    status = get(address, port, "/status", ca=ca, seconds=SECONDS)
    assert (status.status, status.body.strip()) == (200, b"OK")
    rules = get(address, port, "/api/services", login=login, ca=ca, seconds=SECONDS)
    assert rules.status == 200, f"answers {rules.status}"
    assert isinstance(rules.json(), dict)
    if login:
        for wrong in (None, Login("operator", "wrong")):
            assert get(address, port, "/api/services", login=wrong, ca=ca, seconds=SECONDS).status == 401


@settles
def test_view(node: Node, ports: Mapping[str, int], cluster: Cluster, login: Login | None, ca: Path | None) -> None:
    """HAProxy serves Marathon's current tasks, if the provider can report that"""
    state = ingress.facts(str(node.address), ports["api"], login, ca=ca, seconds=SECONDS)
    if state is None:
        if cluster.with_role(marathon.ROLE):
            ingress.require_sight(str(node.address), ports["api"], seconds=SECONDS)
        return  # it reports no more; the sample application below shows the rest
    assert state["applied"], f"HAProxy does not have the current routes: {state['last_error']}"
    assert state["view_age_seconds"] is not None, "has not read Marathon yet"
    assert state["view_age_seconds"] < ingress.OLD_SECONDS
    assert state["zookeeper"]["connected"], "has no connection to ZooKeeper"


@early
def test_rules_are_not_for_everybody_to_write(cluster: Cluster, made: Plan, login: Login | None) -> None:
    """If the provider has a login for ZooKeeper, rules cannot be written without it"""
    if not login:
        return  # Bamboo has no login there
    with session(cluster) as client:
        path = made.pillar["ingress"]["zk_path"]
        assert not may_write(client, path)
        for rule in client.get_children(path):
            with pytest.raises(NoAuthError):
                client.set(f"{path}/{rule}", b"")


@settles
def test_sample(
    node: Node,
    ports: Mapping[str, int],
    cluster: Cluster,
    made: Plan,
    login: Login | None,
    ca: Path | None,
    secrets: Secrets,
) -> None:
    """The sample application is healthy and answers through this edge, unless all agents are drained"""
    if not any(phase.kind == "smoke" for phase in made.phases):
        return  # this environment runs no applications
    edge = Edge(node.name, str(node.address), ports["http"], ports["api"], login, ca)
    operator = Login("operator", secrets.value(marathon.SECRET))
    service = Marathon(made.pillar["marathon"]["endpoints"], operator, ca_of(cluster, marathon.ROLE, "http"))
    if drains.cover_all_agents(service, cluster):
        return
    assert Proof(service, [edge], cluster.domain).holds(), "the sample application does not work: bootstrap cluster"
    for host in sample.hosts(sample.HELLO, cluster.domain):
        answer = edge.call(host)
        assert answer.status == 200, f"{host}: status {answer.status}"
        assert answer.text.startswith("hello from"), f"{host}: {answer.text[:100]}"
