"""Check role registry: images need a login, the edges lead to it, and every agent can pull from it."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from testinfra.host import Host

from bootstrap.base import paths
from bootstrap.contracts import sites, store_files
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.contracts.settling import settles
from bootstrap.contracts.side_by_side import early
from bootstrap.health.net import Login, get
from bootstrap.state.secrets import Secrets
from bootstrap.topology import stores
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.plan import Plan

ROLE = "registry"
# The agent does the same for each task: Docker reads its login only from a folder.
PULL = """\
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cp /etc/mesos/docker-config.json "$folder/config.json"
docker --config "$folder" pull --quiet {image}
"""


@early
def test_login(node: Node, cluster: Cluster, made: Plan, secrets: Secrets) -> None:
    """The agents' login can read images. Nothing is visible without a login"""
    where = str(node.address), cluster.port(ROLE, "https")
    ca = paths.state_dir(cluster.env) / "ca" / "ca.crt"
    pull = made.pillar["registry"]["logins"]["pull"]
    login = Login(pull["user"], secrets.value(pull["secret"]))
    assert get(*where, "/v2/", login=login, ca=ca, seconds=SECONDS).status == 200
    for wrong in (None, Login(pull["user"], "wrong")):
        assert get(*where, "/v2/_catalog", login=wrong, ca=ca, seconds=SECONDS).status == 401


@settles
def test_edges(cluster: Cluster) -> None:
    """Every edge leads to the registry by its host names, without an application"""
    found = sites.through_edges(cluster, ROLE, "/health")
    wrong = [f"{host} at {edge}: {status}" for (edge, host), status in found.items() if status != 200]
    assert not wrong, "; ".join(wrong)


@settles
def test_agents(cluster: Cluster, made: Plan, hosts: Callable[[str], Host]) -> None:
    """An agent pulls the base image. In labs, all do, so that first deployments are fast"""
    agents = [node.name for node in cluster.with_role("mesos-agent")]
    chosen = agents if cluster.lab else agents[:1]
    command = PULL.format(image=f"{made.pillar['registry']['pull']}/base/debian")
    with ThreadPoolExecutor() as pool:
        done = dict(zip(chosen, pool.map(lambda name: hosts(name).run(command), chosen), strict=True))
    wrong = [f"{name}: {result.stderr.strip()[-300:]}" for name, result in done.items() if result.rc]
    assert not wrong, "; ".join(wrong)


@early
def test_store(node: Node, cluster: Cluster, hosts: Callable[[str], Host]) -> None:
    """The files of the images are intact"""
    store_files.check(cluster, stores.REGISTRY, hosts(node.name))
