"""Check role elasticsearch for any provider: each member, and the cluster."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host

from bootstrap.base import paths
from bootstrap.contracts import store_files
from bootstrap.contracts.node_facts import SECONDS, Facts, not_running
from bootstrap.contracts.settling import Sample, settles
from bootstrap.contracts.side_by_side import early
from bootstrap.health import View, elasticsearch
from bootstrap.health.elasticsearch import Member
from bootstrap.health.net import Login, UnansweredError, get, send
from bootstrap.health.stores import of_index
from bootstrap.state.secrets import Secrets, user_of
from bootstrap.topology import stores
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan

ROLE = "elasticsearch"
INDEX = "applogs-proof"


@pytest.fixture(scope="module")
def port(cluster: Cluster) -> int:
    return cluster.port(ROLE, "http")


@pytest.fixture(scope="module")
def ca(cluster: Cluster) -> Path:
    return paths.state_dir(cluster.env) / "ca" / "ca.crt"


@pytest.fixture(scope="module")
def login(secrets: Secrets) -> Login:
    return Login("operator", secrets.value(elasticsearch.SECRET))


@pytest.fixture(scope="module")
def members(cluster: Cluster, port: int, ca: Path, login: Login) -> Sample[dict[str, Member]]:
    """Return the answer of every member about its cluster."""
    nodes = cluster.with_role(ROLE)
    return Sample(
        lambda: {node.name: elasticsearch.ask(str(node.address), port, login, ca, seconds=SECONDS) for node in nodes}
    )


def ask(method: str, url: tuple[str, int, Path], path: str, login: Login, body: Any = None) -> tuple[int, Any]:
    """Send a request over verified TLS and return (status, JSON)."""
    address, port, ca = url
    answer = send(method, address, port, path, body=body, login=login, ca=ca, seconds=SECONDS)
    return answer.status, answer.json() if answer.body else None


# Before the check of health: the cluster is yellow while this index gets its copy.
@early
def test_a_shipper_adds_and_reads_nothing(
    cluster: Cluster, port: int, ca: Path, login: Login, secrets: Secrets
) -> None:
    """The reader finds a shipper's line on another member; neither login may do more"""
    nodes = [str(node.address) for node in cluster.with_role(ROLE)]
    first, last = (nodes[0], port, ca), (nodes[-1], port, ca)
    password = secrets.value("elasticsearch-shipper")
    shipper = Login(user_of("shipper", password), password)
    reader = Login("reader", secrets.value("elasticsearch-reader"))
    # An interrupted check may have left it.
    assert ask("DELETE", first, f"/{INDEX}?ignore_unavailable=true", login)[0] == 200
    try:
        line = {"@timestamp": "2020-01-01T00:00:00.000000Z", "message": "proof", "app": "/proof"}
        status, answer = ask("POST", first, f"/{INDEX}/_create/1?refresh=true", shipper, line)
        assert status == 201, answer
        assert ask("POST", first, f"/{INDEX}/_create/1", shipper, line)[0] == 409, "a repeated line is doubled"
        assert ask("GET", first, f"/{INDEX}/_search", shipper)[0] == 403, "the shipper may read"
        assert ask("DELETE", first, f"/{INDEX}", shipper)[0] == 403, "the shipper may delete"
        status, found = ask("GET", last, f"/{INDEX}/_search?q=app:%22/proof%22", reader)
        assert (status, found["hits"]["total"]["value"]) == (200, 1)
        assert ask("POST", last, f"/{INDEX}/_create/2", reader, line)[0] == 403, "the reader may write"
        keeper = Login("retention", secrets.value("elasticsearch-retention"))
        assert ask("GET", last, f"/{INDEX}/_search", keeper)[0] == 403, "who deletes old indices may read"
        assert ask("GET", last, f"/_cat/indices/{INDEX}?format=json", keeper)[0] == 200
    finally:
        assert ask("DELETE", first, f"/{INDEX}?ignore_unavailable=true", login)[0] == 200


@settles
def test_one_cluster(cluster: Cluster, made: Plan, members: Sample[dict[str, Member]]) -> None:
    """All members are in the same cluster, and no shard is lost"""
    silent = {name: member.why for name, member in members().items() if member.why}
    assert not silent, f"no answer: {silent}"
    assert {(member.cluster, member.nodes) for member in members().values()} == {(cluster.env, len(members()))}
    whole = len(members()) == len(made.cluster.with_role(ROLE))  # else copies are missing with a dead member
    assert {member.status for member in members().values()} <= ({"green"} if whole else {"green", "yellow"})


@early
def test_authentication(node: Node, port: int, ca: Path) -> None:
    """Nothing is answered without the right password"""
    for login in (None, Login("operator", "wrong"), Login("elastic", "changeme")):
        assert get(str(node.address), port, "/_cluster/health", login=login, ca=ca, seconds=SECONDS).status == 401


def test_no_plain_text(node: Node, port: int) -> None:
    """Only TLS is accepted"""
    with pytest.raises(UnansweredError):
        get(str(node.address), port, "/_cluster/health", seconds=SECONDS)


@settles
def test_no_second_cluster(cluster: Cluster, port: int, ca: Path, login: Login) -> None:
    """All members report the same cluster id"""
    found = {
        node.name: ask("GET", (str(node.address), port, ca), "/_cluster/state/version?local=true", login)[1]
        for node in cluster.with_role(ROLE)
    }
    ids = {state["cluster_uuid"] for state in found.values()}
    assert len(ids) == 1, f"more than one cluster: {found}"
    assert ids != {"_na_"}, "no cluster was ever formed"


def test_old_indices_are_looked_for(facts: Facts) -> None:
    """The timer that deletes old indices is active"""
    wrong = not_running(facts, ["elasticsearch-retention.timer"])
    assert not wrong, "; ".join(wrong)


@early
def test_store(node: Node, cluster: Cluster, hosts: Callable[[str], Host], login: Login) -> None:
    """The files of its state and its shards are intact"""
    store_files.check(cluster, stores.INDEX, hosts(node.name))
    for row in of_index(View(cluster, seconds=SECONDS, logins={elasticsearch.SECRET: login})):
        store_files.fail_for(row.detail)
