"""The matrix of ports: from the role table, by environment, and as the document has it."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable
from dataclasses import replace

import pytest

from bootstrap import cli
from bootstrap.base import paths
from bootstrap.topology import config, firewall, plan

DOCUMENT = paths.CHECKOUT / "docs/reference/ports.md"
TABLE = re.compile(
    r"(<!-- made by tests/unit/bootstrap/topology/test_firewall.py [^\n]*-->\n)(.*?)(<!-- end -->)", re.DOTALL
)


def markdown(found: Iterable[firewall.Rule]) -> str:
    """Return the table for docs/reference/ports.md."""
    lines = ["| to nodes with role | port | what | from |", "|---|---|---|---|"]
    lines += [f"| {r.role} | {r.ports}/{r.protocol} | {r.what} | {', '.join(r.callers)} |" for r in found]
    return "\n".join(lines)


def test_the_document_has_the_matrix_of_the_role_table() -> None:
    matrix = markdown(firewall.rules(config.load("prod").roles))
    text = DOCUMENT.read_text()
    if os.environ.get("UPDATE_DOCS"):
        DOCUMENT.write_text(TABLE.sub(lambda found: f"{found[1]}{matrix}\n{found[3]}", text))
        text = DOCUMENT.read_text()
    found = TABLE.search(text)
    assert found
    assert found[2].strip() == matrix


def test_every_port_of_every_role_is_there() -> None:
    roles = config.load("prod").roles
    found = {(rule.role, rule.ports, rule.protocol) for rule in firewall.rules(roles)}
    wanted = {(role.name, str(port.number), port.protocol) for role in roles.values() for port in role.ports}
    assert wanted <= found


def test_a_port_without_a_word_is_open_to_all_nodes_and_to_nobody_else() -> None:
    roles = dict(config.load("prod").roles)
    roles["zookeeper"] = replace(roles["zookeeper"], callers={})
    found = {rule.what: rule.callers for rule in firewall.rules(roles) if rule.role == "zookeeper"}
    assert set(found.values()) == {("nodes",)}


def test_an_environment_has_the_rules_of_its_own_roles() -> None:
    cluster = config.load("prod")
    few = tuple(node for node in cluster.nodes if node.name in ("admin-1", "control-1"))
    found = firewall.of(replace(cluster, nodes=few))
    here = {role for node in few for role in node.roles if cluster.roles[role].ports}
    assert {rule.role for rule in found} == {"base", *here}
    (client,) = [rule for rule in found if rule.what == "client"]
    assert "ingress" not in client.callers


def test_the_command_tells_addresses(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["firewall", "--env", "prod", "--json"]) == 0
    rules = {rule["what"]: rule for rule in json.loads(capsys.readouterr().out)["rules"]}
    assert (
        rules["peer"]["to_addresses"] == rules["peer"]["from_addresses"] == ["10.20.0.11", "10.20.0.12", "10.20.0.13"]
    )
    assert (rules["tasks"]["ports"], len(rules["tasks"]["to_addresses"])) == ("31000-32000", 24)
    assert rules["ssh"]["from_addresses"] == []


def test_applications_are_all_that_containers_reach() -> None:
    made = firewall.pillar(config.load("local"))
    tcp = ["80", "443", "2379", "31000-31999", "10000-20000", "844"]
    assert made["applications"] == {"tcp": tcp, "udp": ["31000-31999"]}
    assert "2379" not in firewall.pillar(config.load("small"))["applications"]["tcp"]
    closed = firewall.closed_to_containers(config.load("local"))
    assert {"172.30.10.10:22", "172.30.10.11:5050", "172.30.10.21:5051", "172.30.10.31:8000"} <= set(closed)
    assert {"172.30.10.11:2181", "172.30.10.11:2380"} <= set(closed)


def test_what_the_settings_open_is_not_expected_to_be_closed() -> None:
    cluster = config.load("local")
    control = next(node for node in cluster.nodes if node.name == "control-1")
    assert firewall.closed_to_operators(cluster, control) == (2380, 2888, 3888, 9300)
    opened = replace(cluster, settings={"firewall": {"open": [{"ports": "3000-4000"}, {"ports": 5050}]}})
    assert firewall.closed_to_operators(opened, control) == (2380, 2888, 9300)
    assert "172.30.10.11:5050" not in firewall.closed_to_containers(opened)


def test_rules_are_in_force_before_the_roles_need_them_unless_they_are_off() -> None:
    cluster = config.load("local")
    phases = {phase.name: phase for phase in plan.make(cluster).phases}
    assert phases["firewall"].needs == ("base",)
    assert phases["admin"].needs == ("firewall",)
    few = plan.make(replace(cluster, settings={"firewall": {"except": ["agent-1", "edge-1"]}})).phases
    nodes = {node.name for node in cluster.nodes}
    assert {phase.name: set(phase.nodes) for phase in few}["firewall"] == nodes - {"agent-1", "edge-1"}
    without = replace(cluster, settings={"firewall": {"enabled": False}})
    assert "firewall" not in {phase.name for phase in plan.make(without).phases}
