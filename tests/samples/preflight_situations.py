"""Describe a healthy cluster of three nodes, and change facts of it."""

from __future__ import annotations

from dataclasses import replace
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Any

from bootstrap.preflight import cgroups, needs
from bootstrap.preflight.cgroups import Cgroups
from bootstrap.preflight.facts import NodeFacts, Place
from bootstrap.preflight.finding import HostFinding
from bootstrap.preflight.inspection import judge
from bootstrap.preflight.subject import Fleet, Subject
from bootstrap.topology import config
from bootstrap.topology.model import Cluster, Node

NODES = (
    Node("admin-1", IPv4Address("10.1.0.10"), ("admin",)),
    Node("control-1", IPv4Address("10.1.0.11"), ("zookeeper", "mesos-master", "elasticsearch"), 1),
    Node("agent-1", IPv4Address("10.1.0.21"), ("docker", "mesos-agent"), resources={"mem": "4096"}),
)
CLUSTER = Cluster(
    env="prod",
    path=Path("cluster.yaml"),
    driver="ssh",
    driver_settings={},
    domain="prod.example",
    network=IPv4Network("10.1.0.0/24"),
    nodes=NODES,
    roles=config.load("prod").roles,
    settings={},
    production=True,
)


def sound(node: Node, cluster: Cluster = CLUSTER) -> NodeFacts:
    """Return the facts of a machine that has everything it needs, and nothing else."""
    fqdn = f"{node.name}.{cluster.domain}"
    return NodeFacts(
        version="13",
        machine_id=f"id-of-{node.name}",
        boot_id=f"boot-of-{node.name}",
        cgroups=Cgroups(v1=cgroups.V1),
        addresses=frozenset({"127.0.0.1", str(node.address)}),
        hostname=node.name,
        forward={node.name: (str(node.address),), fqdn: (str(node.address),)},
        reverse=(fqdn,),
        places={path: Place() for path in needs.of(cluster, node).paths},
        modules={"overlay": True},
        reached={},
    )


def fleet(
    changes: dict[str, dict[str, Any]] | None = None,
    *,
    cluster: Cluster = CLUSTER,
    owned: bool = False,
    lab: bool = False,
    exact: bool = True,
) -> Fleet:
    """Return the facts of all nodes. `changes`: other facts by node. `owned`: an earlier run of ours set them up."""
    subjects = {}
    for node in cluster.nodes:
        facts = replace(sound(node, cluster), **(changes or {}).get(node.name, {}))
        subjects[node.name] = Subject(
            cluster=cluster,
            node=node,
            facts=facts,
            needs=needs.of(cluster, node),
            owned=frozenset(node.roles) if owned else frozenset(),
            trusts_us=owned,
            lab=lab,
        )
    return Fleet(cluster, subjects, tuple(needs.ways(cluster)), exact=exact)


def judged(*arguments: Any, **options: Any) -> list[HostFinding]:
    """Return the findings of the rules for such a fleet."""
    return judge(fleet(*arguments, **options))
