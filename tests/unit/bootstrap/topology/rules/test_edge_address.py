"""The setting for one address of all edges, and what follows from it."""

from __future__ import annotations

from ipaddress import IPv4Network

import pytest
from labs import backup_lab
from samples.more_topologies import with_originals, with_settings

from bootstrap.artifacts import mirror
from bootstrap.cli.cluster import next_steps
from bootstrap.drivers import image
from bootstrap.operations.rehearsal import topology as rehearsal
from bootstrap.phases.live import services
from bootstrap.topology import config, firewall, plan

ROLE, ADDRESS = "edge-address", "10.20.0.30"
SETTINGS = {ROLE: {"address": ADDRESS}}


@pytest.fixture
def made(tmp_path):
    checked = config.check(with_settings(tmp_path, SETTINGS))
    assert checked.findings == ()
    return plan.make(checked.cluster)


def test_the_edges_get_the_role_and_know_each_other(made):
    (phase,) = (phase for phase in made.phases if phase.name == ROLE)
    assert (phase.nodes, phase.needs) == (("edge-1", "edge-2"), ("ingress",))
    wanted = {"address": ADDRESS, "peers": ["10.20.0.32"], "port": 840, "router_port": 8000}
    assert made.node_pillar["edge-1"]["edge_address"] == wanted
    assert [(rule.ports, rule.callers) for rule in firewall.protocols(made.cluster)] == [("112", (ROLE,))]
    assert "*.prod.example.com" in dict(next_steps(made))[ADDRESS]


def test_bamboo_is_not_asked_for_its_routes(tmp_path):
    made = plan.make(config.load(with_originals(tmp_path, SETTINGS)))
    assert made.node_pillar["edge-1"]["edge_address"]["router_port"] is None


def test_it_costs_others_nothing(made):
    plain = plan.make(config.load("prod"))
    assert set(mirror.packages(made, "bookworm")) - set(mirror.packages(plain, "bookworm")) == {"keepalived"}
    assert image.image_roles(made.cluster) == image.image_roles(plain.cluster)
    assert firewall.protocols(plain.cluster) == ()


def test_an_edge_that_leaves_gives_the_address_up_first(made):
    script = services.leaving(made.cluster, made.cluster.with_role(ROLE)[0])
    assert f"systemctl stop {ROLE}" in script.splitlines()[0]


def test_a_rehearsal_does_not_claim_it(made):
    parts = ("zookeeper", "images", "data", "logs")
    text = str(rehearsal.document(made.cluster, "example.com", parts, IPv4Network("172.30.240.0/24")))
    assert ADDRESS not in text
    assert ROLE not in text


@pytest.mark.parametrize(
    ("address", "message"),
    [
        ("10.20.0.32", "is the address of edge-2"),
        ("10.20.1.7", "is the address of agent-07"),
        ("10.21.0.30", "is outside the network 10.20.0.0/16"),
        ("10.20.255.255", "is the broadcast address"),
        ("10.20.0.30/24", "is not an IPv4 address"),
        ("10.20.0.030", "is not an IPv4 address"),
        ("fd00::30", "is not an IPv4 address"),
        ("edge.example.com", "is not an IPv4 address"),
        ([ADDRESS], "must be"),
        (True, "must be"),
        (None, "write one value on this line"),
    ],
)
def test_wrong_addresses(tmp_path, address, message):
    checked = config.check(with_settings(tmp_path, {ROLE: {"address": address}}))
    (finding,) = checked.findings
    assert (checked.cluster, finding.path) == (None, f"settings.{ROLE}.address")
    assert message in str(finding)


@pytest.mark.parametrize(
    ("roles", "severity", "message"),
    [
        (["ingress"], "warning", "no edge can take the address over"),
        ([], "error", "no node has the role ingress"),
        (["ingress", ROLE], "error", "when the edges have a common address"),
    ],
)
def test_too_few_edges_and_the_role_by_hand(tmp_path, roles, severity, message):
    def change(document):
        document["nodes"]["agent-1"]["roles"] = ["docker", "mesos-agent", *roles]
        document["settings"][ROLE] = {"address": "172.30.81.30"}

    found = config.check(backup_lab.write(tmp_path, "slim", 81, change=change).spec).findings
    assert [finding.severity for finding in found if message in finding.message] == [severity]
