"""Repeat a security review's attacks on a real environment: no tenant harms another, and nothing opens without a login.

Other attacks are in test_task_kinds.py (rights and limits of tasks), in test_logs.py (names of lines), and among the
checks of `bootstrap verify` (forged messages, ZooKeeper's trees, calls without a login).
"""

from __future__ import annotations

import http.client
import socket
import ssl
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any

import pytest
from clients.marathon_api import IMAGE, MarathonApi, web_app
from harness.waiting import eventually
from labs.lab import on_node

from bootstrap.health.net import Answer, Login, send
from bootstrap.health.tls import ca_of
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import Cluster

pytestmark = pytest.mark.e2e

GROUP, OTHERS = "/tenant-one", "/tenant-two"
HOST = "shop.tenants.localhost"
SECONDS = 60
SILENT = {"marathon": "http", "ingress": "api"}  # role -> port of a server that disconnects silent clients
ROUTER_PROCESS = "systemctl show --property MainPID --value utopia-router"
# The first is allowed: it shows that the others are closed by the packet filter, and not by a fault of the test.
CONNECT = "for to in {addresses}; do (nc -w 5 ${{to%:*}} ${{to#*:}} </dev/null >&2 && echo $to) & done; wait"


def router(local: Cluster, method: str, path: str, body: Any = None) -> Answer:
    """Call the router's API as the operator."""
    login = Login("operator", Secrets(local.env).value("router-api"))
    address, port = str(local.with_role("ingress")[0].address), local.port("ingress", "api")
    return send(method, address, port, path, body=body, login=login, ca=ca_of(local, "ingress", "api"), seconds=SECONDS)


def page(local: Cluster, path: str = "/") -> str:
    address = str(local.with_role("ingress")[0].address)
    return send("GET", address, 80, path, headers={"Host": HOST}, seconds=SECONDS).text


@pytest.fixture(scope="module", autouse=True)
def silent_clients(local: Cluster) -> Iterator[dict[str, socket.socket]]:
    """Connect to servers and send nothing. The other tests run meanwhile."""
    with ExitStack() as stack:
        yield {
            role: stack.enter_context(
                socket.create_connection((str(local.with_role(role)[0].address), local.port(role, port)), SECONDS)
            )
            for role, port in SILENT.items()
        }


@pytest.fixture
def shop(marathon: MarathonApi, local: Cluster) -> Iterator[str]:
    """Yield an application that is served under its host name."""
    app = f"{GROUP}/shop"
    try:
        marathon.create(web_app(app, HOST, instances=1, version="ours"))
        eventually(lambda: page(local).startswith("ours"), SECONDS, "the application is not served")
        yield app
    finally:
        for group in (GROUP, OTHERS):
            marathon.remove_group(group)


def test_another_application_neither_takes_a_host_name_nor_stops_the_router(
    shop: str, marathon: MarathonApi, local: Cluster
) -> None:
    edge = local.with_role("ingress")[0].name
    process = on_node(edge, ROUTER_PROCESS)
    attacks = {
        "a-host": {"HAPROXY_0_VHOST": HOST},  # its id comes first
        "a-path": {"HAPROXY_0_VHOST": HOST, "HAPROXY_0_PATH": "/checkout"},
        "a-port": {"HAPROXY_0_PORT": "²"},
        "a-long-port": {"HAPROXY_0_PORT": "9" * 5000},
    }
    apps = [
        web_app(f"{OTHERS}/{name}", HOST, instances=1, version="theirs", labels={"HAPROXY_GROUP": "external", **labels})
        for name, labels in attacks.items()
    ]
    for app in apps:
        marathon.ask("POST", "/v2/apps", app)
    marathon.settled(of=OTHERS)

    def refused() -> set[str]:
        return {problem["app"] for problem in router(local, "GET", "/api/problems").json()["problems"]}

    eventually(lambda: {app["id"] for app in apps} <= refused(), SECONDS, "the claims are not refused")
    assert page(local).startswith("ours")
    assert "theirs" not in page(local, "/checkout/")
    marathon.remove_group(OTHERS)
    eventually(lambda: not refused() & {app["id"] for app in apps}, SECONDS, "the router keeps what was removed")
    assert page(local).startswith("ours")
    assert on_node(edge, ROUTER_PROCESS) == process, "the router was restarted"


@pytest.mark.parametrize(
    "acl", ["hdr_reg(host) (a?.*)(a?.*)(a?.*)(a?.*)zz", "hdr_sub(user-agent) Mozilla", "path_sub a"]
)
def test_a_rule_that_stops_the_router_or_takes_the_requests_of_others(local: Cluster, acl: str) -> None:
    answer = router(local, "POST", "/api/services", {"id": f"{GROUP}/rule", "acl": acl})
    assert 400 <= answer.status < 500, answer.text


def test_containers_reach_the_edge_and_no_port_of_the_platform(local: Cluster) -> None:
    control, agent = local.with_role("zookeeper")[0].address, local.with_role("mesos-agent")[0]
    allowed = f"{local.with_role('ingress')[0].address}:80"
    closed = [f"{control}:{port}" for port in (22, 2181, 2281, 5050, 8080, 9200)]
    closed += [f"{agent.address}:{port}" for port in (22, 5051)]
    command = CONNECT.format(addresses=" ".join([allowed, *closed]))
    assert on_node(agent.name, f"docker run --rm --entrypoint /bin/sh {IMAGE} -c '{command}'").split() == [allowed]


@pytest.mark.parametrize("role", SILENT)
def test_silent_clients_are_disconnected(silent_clients: dict[str, socket.socket], role: str) -> None:
    assert silent_clients[role].recv(1) == b"", "it answers before a request"


@pytest.mark.parametrize(
    ("headers", "status"),
    [({"Authorization": "Basic \xff"}, 401), ({"Content-Encoding": "gzip"}, 400)],
    ids=["a login that is no text", "a body that is not packed"],
)
def test_malformed_requests_are_no_internal_errors(local: Cluster, headers: dict[str, str], status: int) -> None:
    """The leader and those that forward to it give the same answer."""
    login = Login("operator", Secrets(local.env).value("marathon-operator"))
    context = ssl.create_default_context(cafile=ca_of(local, "marathon", "http"))
    for node in local.with_role("marathon"):
        connection = http.client.HTTPSConnection(
            str(node.address), local.port("marathon", "http"), context=context, timeout=SECONDS
        )
        connection.request("POST", "/v2/apps", b"no gzip", {"Authorization": login.header, **headers})
        assert connection.getresponse().status == status, node.name
        connection.close()
