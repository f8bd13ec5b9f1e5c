"""Real masters change their number with the product's step, and keep their registry."""

from __future__ import annotations

import json
import urllib.request
from dataclasses import replace
from ipaddress import IPv4Address

import pytest
from harness.waiting import eventually
from stand_ins.folder_nodes import FolderDisks

from bootstrap.operations.growth import carrying, retiring
from bootstrap.phases import Context
from bootstrap.phases.live import members
from bootstrap.topology import config, plan, release_record
from bootstrap.topology.model import Node
from bootstrap.topology.stages import Route

pytestmark = pytest.mark.nightly

ROLE, SECONDS = "mesos-master", 300
SMALL = config.load("small", anew=release_record.Record())
ADDRESSES = {f"n{number}": f"127.44.4.{number}" for number in range(1, 5)}


def context_of(*masters):
    nodes = [Node(name, IPv4Address(address), (ROLE,) * (name in masters)) for name, address in ADDRESSES.items()]
    cluster = replace(SMALL, nodes=(Node("admin", IPv4Address("127.44.4.9"), ("admin",)), *nodes))
    return Context(plan.make(cluster), lambda *_, **__: None)


def weights(context, role):
    """Return the roles that have a weight in the leader's registry, after storing one for `role`."""

    def stored():
        for leader in (name for name, leads in members.serving(context, ROLE).items() if leads):
            url, body = f"http://{ADDRESSES[leader]}:5050/weights", json.dumps([{"role": role, "weight": 2}]).encode()
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            if json.load(opener.open(url.replace("weights", "registrar(1)/registry"), timeout=SECONDS)):
                opener.open(urllib.request.Request(url, body, method="PUT"), timeout=SECONDS).close()
                return {each["role"] for each in json.load(opener.open(url, timeout=SECONDS))}
        return None

    return eventually(stored, SECONDS, "no master leads with a registry")


def test_one_master_becomes_three_others_and_one_again(installed, zookeeper, make_process, tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setattr(Context, "hosts", FolderDisks(tmp_path))
    monkeypatch.setattr(members, "operator", lambda *_: None)  # these masters need no login
    running = {}
    monkeypatch.setattr(retiring, "stop", lambda _context, name, _roles: running[name].end())

    def start(context):
        flags = {"zk": f"zk://{zookeeper}/growth", "quorum": context.plan.pillar["mesos"]["quorum"], "port": 5050}
        for node in (nodes := context.cluster.with_role(ROLE)):
            own = {"ip": node.address, "hostname": node.address, "work_dir": tmp_path / node.name / "mesos/master"}
            running[node.name] = make_process(installed.master, f"growth-{node.name}", **flags, **own)
            running[node.name].start()
        eventually(lambda: len(members.serving(context, ROLE)) == len(nodes), SECONDS, running[node.name].tail)

    def move(old, new):
        route = Route(new.cluster, {node.name: node for node in old.cluster.nodes})
        carrying.carry(route, route.stages()[0], old, old.plan.phases[0])
        start(new)

    start(one := context_of("n1"))
    assert weights(one, "a") == {"a"}
    move(one, three := context_of("n2", "n3", "n4"))
    assert weights(three, "b") == {"a", "b"}
    behind = next(name for name, leads in members.serving(three, ROLE).items() if leads)
    running[behind].end()
    assert weights(three, "c") == {"a", "b", "c"}
    move(three, last := context_of(behind))  # its own log lacks c
    assert weights(last, "d") == {"a", "b", "c", "d"}
