"""Check role admin: the Salt master with its API, and the artifact server."""

from __future__ import annotations

import json
import ssl
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from typing import Any

import pytest
from testinfra.host import Host

from bootstrap.contracts.node_facts import SECONDS, Facts, closed, missing, not_running
from bootstrap.contracts.side_by_side import early
from bootstrap.health.net import UnansweredError, get, send
from bootstrap.salt import api as salt_api
from bootstrap.salt.api import SaltApi
from bootstrap.salt.client import HTTP_SECONDS
from bootstrap.salt.files import ARTIFACTS
from bootstrap.ssh.tunnel import web
from bootstrap.state.certificates import Authority
from bootstrap.state.secrets import Secrets
from bootstrap.topology.model import ADMIN_ROLE, Cluster, Node
from bootstrap.topology.plan import Plan

UNITS = ("salt-master", "salt-api", "nginx")
PILLAR = "/srv/utopia/pillar/cluster.sls"  # data for all nodes; its first line is #!json


@pytest.fixture(scope="session")
def port(cluster: Cluster) -> Callable[[str], int]:
    return partial(cluster.port, ADMIN_ROLE)


@pytest.fixture(scope="session")
def authority(cluster: Cluster) -> Authority:
    return Authority(cluster.env, cluster)


@pytest.fixture(scope="session")
def salt(cluster: Cluster, secrets: Secrets, authority: Authority) -> Iterator[SaltApi]:
    api = salt_api.connect(cluster, secrets, authority)
    yield api
    api.close()


@pytest.fixture(scope="session", autouse=True)
def under_way_here(
    cluster: Cluster,
    salt: SaltApi,
    port: Callable[[str], int],
    authority: Authority,
    hosts: Callable[[str], Host],
) -> Iterator[dict[str, Future[Any]]]:
    """Start slow requests with the early check of this file: a wrong password takes up to a second."""
    admin, names = cluster.with_role(ADMIN_ROLE)[0], [node.name for node in cluster.nodes]
    address, host = str(admin.address), hosts(admin.name)
    with ThreadPoolExecutor(3) as pool:
        yield {
            "login": pool.submit(_login_with_a_wrong_password, address, port("salt-api"), authority),
            "artifacts": pool.submit(_artifacts, host, address, port("artifacts"), authority),
            "minions": pool.submit(salt.call, names, "test.ping", timeout=60),
        }


def _artifacts(host: Host, address: str, port: int, authority: Authority) -> tuple[set[str], list[str]]:
    """Return the artifacts that nodes should receive, and the errors in those that are served."""
    files = json.loads(host.check_output("cat %s", PILLAR).partition("\n")[2])["artifacts"]["files"]
    # The admin node reads them itself: they are some hundred MB, and operators may have a slow line.
    # `sha256sum` would take four times as long as `openssl`.
    command = "cd %s && find -L . -maxdepth 1 -type f -exec openssl sha256 -r {} +"
    found = host.check_output(command, ARTIFACTS).splitlines()
    sums = {name.removeprefix("*./"): digest for digest, name in (line.split(maxsplit=1) for line in found)}
    wrong = []
    for artifact in files.values():
        answer = send("HEAD", address, port, f"/{artifact['file']}", ca=authority.ca_path, seconds=SECONDS)
        if answer.status != 200:
            wrong.append(f"{artifact['file']} is answered with {answer.status}")
        elif sums.get(artifact["file"]) != artifact["sha256"]:
            wrong.append(f"{artifact['file']} is served with another checksum than the nodes expect")
    return set(files), wrong


def _login_with_a_wrong_password(address: str, port: int, authority: Authority) -> int:
    """Return the status of the answer."""
    body = {"username": salt_api.USER, "password": "wrong", "eauth": "file"}
    return send("POST", address, port, "/login", body=body, ca=authority.ca_path, seconds=HTTP_SECONDS).status


def test_units(facts: Facts) -> None:
    """Salt's master and API and the artifact server run, and start at boot"""
    wrong = not_running(facts, UNITS)
    assert not wrong, "; ".join(wrong)


def test_ports(facts: Facts, node: Node, cluster: Cluster) -> None:
    """Listens on the role's ports"""
    wrong = closed(facts, str(node.address), cluster.roles[ADMIN_ROLE].ports)
    assert not wrong, "; ".join(wrong)


def test_packages(facts: Facts, component_settings: Callable[[str], dict[str, Any]]) -> None:
    """The packages of the artifact server are installed"""
    wrong = missing(facts, component_settings("artifact-server")["packages"])
    assert not wrong, "; ".join(wrong)


def test_tls(node: Node, port: Callable[[str], int], authority: Authority) -> None:
    """The API and the artifact server accept only TLS, with a certificate of this environment's CA"""
    wrong = []
    for name in ("salt-api", "artifacts"):
        try:
            get(str(node.address), port(name), "/", ca=authority.ca_path, seconds=SECONDS)
        except UnansweredError as error:
            wrong.append(f"{name} {error}")
        with pytest.raises((UnansweredError, AssertionError)):
            assert get(str(node.address), port(name), "/").status != 200
            raise UnansweredError("plain text is rejected")
    assert not wrong, "; ".join(wrong)


@early
def test_certificate_of_others_is_refused(node: Node, port: Callable[[str], int]) -> None:
    """Clients that trust only public authorities reject these certificates"""
    public = ssl.create_default_context()
    for name in ("salt-api", "artifacts"):
        connection = web.Connection(str(node.address), port(name), timeout=HTTP_SECONDS, context=public)
        with pytest.raises(ssl.SSLCertVerificationError):
            connection.request("GET", "/")
        connection.close()


def test_artifacts(under_way_here: dict[str, Future[Any]], made: Plan) -> None:
    """Every artifact for the nodes is served completely"""
    listed, wrong = under_way_here["artifacts"].result()
    assert listed == set(made.artifacts)
    assert not wrong, "; ".join(wrong)


def test_no_listing(node: Node, port: Callable[[str], int], authority: Authority) -> None:
    """The artifact server lists no files and accepts no uploads"""
    where = str(node.address), port("artifacts")
    assert get(*where, "/", ca=authority.ca_path, seconds=SECONDS).status in (403, 404)
    assert send("PUT", *where, "/anything", body="x", ca=authority.ca_path, seconds=30).status in (403, 405)


def test_login(under_way_here: dict[str, Future[Any]]) -> None:
    """The API rejects a wrong password"""
    assert under_way_here["login"].result() == 401


def test_minions(under_way_here: dict[str, Future[Any]], cluster: Cluster) -> None:
    """Every node's minion answers through the API"""
    answered = under_way_here["minions"].result()
    silent = [node.name for node in cluster.nodes if answered.get(node.name) is not True]
    assert not silent, f"silent: {', '.join(silent)}"


def test_keys(facts: Facts, made: Plan) -> None:
    """The master knows the keys of the nodes and no others"""
    accepted = {line.removeprefix("minions/") for line in facts.lines("salt-keys") if line.startswith("minions/")}
    others = [line for line in facts.lines("salt-keys") if not line.startswith("minions/")]
    expected = {node.name for node in made.cluster.nodes}
    assert accepted == expected, f"differs in: {', '.join(sorted(accepted ^ expected))}"
    assert not others, f"keys that wait or were rejected: {', '.join(others)}"
