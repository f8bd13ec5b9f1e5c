"""Prove on any cluster with three masters that its network has nothing readable."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from itertools import chain

from labs import lab
from loads.steady_client import SteadyClient
from loads.steady_load import marathon_of

from bootstrap.phases import Context
from bootstrap.phases.live import members
from bootstrap.topology import plan
from bootstrap.topology.model import Cluster
from clients import packet_capture
from clients.marathon_api import MarathonApi, UnavailableError, web_app

APP, HOST = "/e2e-overheard", "overheard.e2e.localhost"


def overhear(cluster: Cluster, container: Callable[[str], str]) -> None:
    """Listen on all nodes during deployments, requests and changes of leaders. `container`: that of a node."""
    marathon, edge = marathon_of(cluster), str(cluster.with_role("ingress")[0].address)
    machines = {str(node.address): ["docker", "exec", "-i", container(node.name)] for node in cluster.nodes}
    with packet_capture.recorded(list(machines.values())) as frames:
        marathon.create(web_app(APP, HOST, instances=1))
        for role in ("zookeeper", "mesos-master", "marathon"):
            _change_leader(Context(plan.make(cluster), print), role, container)
        lab.wait_for("the scheduler", lambda: _answers(marathon), within=120)
        marathon.change(APP, web_app(APP, HOST, instances=1, version="two"))
        with SteadyClient(edge, 80, HOST) as client:
            lab.wait_for("answers", lambda: client.seen.requests > 50 + len(client.seen.failures), within=60)
        marathon.remove(APP)
    kinds = packet_capture.between(chain(*frames), machines)
    lab.say(f"packets between the nodes: {dict(kinds)}")
    assert kinds.keys() - {"VRRP"} == {"WireGuard"}
    assert any(HOST.encode() in frame for frame in chain(*frames)), "the capture lacks the requests from outside"


def _change_leader(context: Context, role: str, container: Callable[[str], str]) -> None:
    def leaders() -> set[str]:
        return {name for name, leads in members.serving(context, role).items() if leads}

    former, unit = min(lab.wait_for(f"a leader of {role}", leaders, within=120)), context.cluster.roles[role].unit
    systemctl, count = ["docker", "exec", container(former), "systemctl"], len(context.cluster.with_role(role))
    subprocess.run([*systemctl, "stop", unit], check=True)
    try:
        lab.wait_for(f"another leader of {role}", leaders, within=120)
    finally:
        subprocess.run([*systemctl, "start", unit], check=True)
    lab.wait_for(f"all members of {role}", lambda: len(members.serving(context, role)) == count, within=120)


def _answers(marathon: MarathonApi) -> bool:
    try:
        return bool(marathon.app(APP))
    except UnavailableError:
        return False
