"""In containers of every kind of network, names lead to nodes, to applications and to the outside."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from clients.marathon_api import IMAGE
from labs.lab import container, on_node

from bootstrap.topology.model import Cluster

pytestmark = pytest.mark.e2e

NETWORK = "utopia-e2e-names"
AGENT = "agent-1"
# The image has no C library, which resolves names for most programs: take that of the machine.
LIBRARIES = "-v /usr:/usr:ro -v /usr/lib:/lib:ro -v /usr/lib64:/lib64:ro"
HOST_PROGRAMS = f"{LIBRARIES} --env PATH=/usr/bin --entrypoint /usr/bin/sh"


@pytest.fixture(scope="module")
def network(local: Cluster) -> Iterator[str]:
    """Yield the name of a user network on the agent."""
    on_node(AGENT, f"docker network create {NETWORK}")
    yield NETWORK
    on_node(AGENT, f"docker network rm {NETWORK}")


@pytest.mark.parametrize("kind", ["bridge", "user", "host"])
def test_names_in_a_container(local: Cluster, network: str, kind: str) -> None:
    other, edge = local.with_role("mesos-agent")[-1], local.with_role("ingress")[0]
    outside = container(local.env, edge.name)  # only the name server of the machine knows the names of containers
    wanted = {
        AGENT: next(node.address for node in local.nodes if node.name == AGENT),  # $HOST of a task there
        other.name: other.address,
        f"{other.name}.{local.domain}": other.address,
        f"cart.{local.domain}": edge.address,
        outside: edge.address,
    }
    call = f"curl --silent --fail --output /dev/null http://hello.{local.domain}/ && echo served"
    script = f"getent ahostsv4 {' '.join(wanted)}; {call}"
    place = {"user": network}.get(kind, kind)
    lines = on_node(AGENT, f"docker run --rm --network {place} {HOST_PROGRAMS} {IMAGE} -c '{script}'").splitlines()
    found = [line.split()[0] for line in lines if " STREAM" in line]
    assert found == [str(address) for address in wanted.values()], lines
    assert lines[-1] == "served"
