"""Prove on any cluster with three masters that its network has nothing readable."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from itertools import chain

import lab
import packet_capture
from marathon_api import MarathonApi, UnavailableError, web_app
from steady_client import SteadyClient
from steady_load import marathon_of

from bootstrap.topology.model import Cluster

APP, HOST = "/e2e-overheard", "overheard.e2e.localhost"


def overhear(cluster: Cluster, container: Callable[[str], str]) -> None:
    """Listen on all nodes during deployments, requests and a change of leader. `container`: that of a node."""
    marathon, edge = marathon_of(cluster), str(cluster.with_role("ingress")[0].address)
    machines = {str(node.address): ["docker", "exec", "-i", container(node.name)] for node in cluster.nodes}
    addresses = {node.name: str(node.address) for node in cluster.nodes}
    with packet_capture.recorded(list(machines.values())) as frames:
        marathon.create(web_app(APP, HOST, instances=1))
        leader = marathon.leader()
        host = leader.partition(":")[0]
        machine = machines.get(host) or machines[addresses[host.partition(".")[0]]]
        restart = ["systemctl", "restart", "zookeeper", "mesos-master", "utopia-scheduler"]
        subprocess.run([*machine, *restart], stdin=subprocess.DEVNULL, check=True)
        lab.wait_for("another leader", lambda: _leads_another(marathon, leader), within=120)
        marathon.change(APP, web_app(APP, HOST, instances=1, version="two"))
        with SteadyClient(edge, 80, HOST) as client:
            lab.wait_for("answers", lambda: client.seen.requests > 50 + len(client.seen.failures), within=60)
        marathon.remove(APP)
    kinds = packet_capture.between(chain(*frames), machines)
    lab.say(f"packets between the nodes: {dict(kinds)}")
    assert kinds.keys() - {"VRRP"} == {"WireGuard"}
    assert any(HOST.encode() in frame for frame in chain(*frames)), "the capture lacks the requests from outside"


def _leads_another(marathon: MarathonApi, former: str) -> bool:
    try:
        return marathon.leader() != former and bool(marathon.app(APP))
    except UnavailableError:
        return False
