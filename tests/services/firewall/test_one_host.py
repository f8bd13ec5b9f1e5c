"""Test the packet filter of a host with all roles, with real packets."""

from __future__ import annotations

from typing import Any

import pytest
from harness.golden_files import GOLDEN, of_node
from labs.node_network import BRIDGE, CONTAINER, HOSTS

from bootstrap.base import paths
from bootstrap.ssh import packet_filter
from bootstrap.topology import registry, role_table

HOST, EDGE, SALT, MOVED = HOSTS["agent"], {80, 443}, 8001, 8002
PORTS = {SALT, *(port.number for role in role_table.shipped().values() for port in role.ports)}


@pytest.fixture(scope="module")
def host(network: Any) -> Any:
    """A CI job has run `bootstrap` in a container elsewhere, with the address that an application has here."""
    network.listen("agent", *PORTS, MOVED, registry.STORAGE_PORT)
    network.control("agent", "stop")
    network.write("agent", of_node(GOLDEN / "one-host", "one/admin-1")["/etc/utopia/firewall.nft"])
    network.control("agent", f"try operator={HOSTS['operator']} operator={CONTAINER} ssh=22")
    network.control("agent", "confirm")
    return network


@pytest.mark.parametrize("address", [HOST, BRIDGE])
def test_containers_reach_only_the_edge(host: Any, address: str) -> None:
    assert {port for port in PORTS if host.reaches("container", address, port)} == EDGE


@pytest.mark.parametrize(("user", "reaches"), [(0, True), (620, True), (65534, False)])
def test_tasks_without_a_container_do_not_reach_the_storage_of_images(host: Any, user: int, reaches: bool) -> None:
    command = f"setpriv --reuid {user} timeout 20 bash -c ': </dev/tcp/127.0.0.1/{registry.STORAGE_PORT}'"
    assert host.run("agent", command, check=False).returncode == (0 if reaches else 1)


def test_a_new_port_of_salt_is_opened_once_and_only_to_operators(host: Any) -> None:
    assert [host.reaches("operator", HOST, port) for port in (SALT, MOVED)] == [True, False]
    rules = host.run("agent", "".join(map(packet_filter.opening, (SALT, MOVED, MOVED))) + "nft list ruleset").stdout
    assert [rules.count(f"dport {port} ") for port in (SALT, MOVED)] == [1, 1]
    assert [host.reaches(caller, HOST, MOVED) for caller in ("operator", "stranger")] == [True, False]


def test_ssh_only_closes_the_ports_of_admitted_computers_until_it_is_taken_back(host: Any) -> None:
    rules = of_node(GOLDEN / "one-host", "one/admin-1")["/etc/utopia/firewall.nft"]
    template = (paths.SALT / "firewall/files/firewall.nft").read_text().splitlines(keepends=True)
    mark = template[template.index("{%- if firewall.ssh_only %}\n") + 1]
    opened = []
    for text in (mark + rules.replace(mark, ""), rules.replace(mark, "")):
        host.write("agent", text)
        for command in ("try", "confirm", f"admit operator={HOSTS['operator']}"):
            host.control("agent", command)
        opened.append({port for port in PORTS if host.reaches("operator", HOST, port)})
    assert opened[0] - {4505, 4506, role_port("artifacts")} == {22, *EDGE}  # this operator is in the nodes' network
    assert {SALT, 5050, 9090} <= opened[1]


def role_port(name: str) -> int:
    return next(port.number for port in role_table.shipped()["admin"].ports if port.name == name)
