"""Test that after any changes, a real edge serves the same as after a fresh start."""

from __future__ import annotations

import contextlib
from http.client import HTTPException

import pytest
from kazoo.client import KazooClient
from loads.router_sequences import HOSTS, PATHS, TASKS, World
from router_lab import call, free_port, task, until, vhost

from services.router.rules import codec

pytestmark = pytest.mark.services

CHANGES = 24


def answers(ask):
    """Return the status of an answer, and the names of all tasks that give it."""
    with contextlib.suppress(OSError, HTTPException):
        found = [ask()]
        if found[0].status == 200:
            found += [ask() for _ in range(4 * TASKS)]
        return found[0].status, {one.json()["name"] for one in found if one.status == 200}
    return None


def served(edge, ports):
    asked = {
        (host, path): answers(lambda host=host, path=path: edge.get(host, path)) for host in HOSTS for path in PATHS
    }
    return asked | {port: answers(lambda port=port: call(port)) for port in ports}


@pytest.fixture
def tree(zookeeper):
    client = KazooClient(zookeeper.address)
    client.start(60)
    yield client
    client.stop()
    client.close()


def follow(edge, marathon, tree, path, world):
    """Let the world change, and bring Marathon and ZooKeeper to it."""
    identity = world.change()
    if identity in world.apps:
        marathon.put(world.apps[identity])
    elif identity in marathon.apps:
        marathon.remove(identity)
    node = f"{path}/{codec.node_name(identity)}"
    if identity in world.rules:
        tree.ensure_path(node)
        tree.set(node, codec.encode(world.rules[identity]))
    elif tree.exists(node):
        tree.delete(node)


def settle(edge, marathon, tasks, world):
    """Wait until the edge has seen everything: rules first, then an application that came after all others."""
    rules = {identity: rule.document() for identity, rule in world.rules.items()}
    until(lambda: edge.ask("/api/services").json() == rules, lambda: edge.ask("/api/services").text)
    host = f"marker-{tasks}.x"
    marathon.put(vhost("/marker", host, [task("marker", tasks)]))
    edge.serves(host)
    edge.settled()


@pytest.mark.parametrize("seed", range(2))
def test_any_sequence_of_changes_ends_at_what_a_fresh_start_serves(make_edge, marathon, tasks, zookeeper, tree, seed):
    path = f"/sequence-{seed}/state"
    tree.ensure_path(path)
    ports = free_port(), free_port()
    running: dict[str, int] = {}
    world = World(seed, ports, lambda name: running.setdefault(name, tasks.start(name) if name not in running else 0))
    edge = make_edge(zookeeper_hosts=[zookeeper.address], zookeeper_path=path, reload_seconds=0.5).start()
    for number in range(CHANGES):
        follow(edge, marathon, tree, path, world)
        if number % 10 == 9:
            assert edge.stop_router() == 0
            edge.start_router()
    settle(edge, marathon, tasks.start("marker"), world)
    before = served(edge, ports)
    assert edge.stop_router() == 0
    edge.stop_haproxy()
    for file in edge.folder.rglob("*.*"):
        file.unlink()
    edge.start()
    settle(edge, marathon, tasks.start("marker"), world)
    assert served(edge, ports) == before
    assert "Traceback" not in edge.log
