"""Local machines of older releases. The hashes are those that the releases gave to the machines of `small`."""

from dataclasses import replace

import pytest

from bootstrap.drivers.docker_machine import Existing, chosen, obstacle, recognized
from bootstrap.topology import config


@pytest.mark.parametrize(
    ("name", "v2", "label", "same"),
    [
        ("agent-1", False, "5e27888b55f338db", True),  # 0.1.0
        ("admin-1", False, "dc65d11625b7ffc9", False),  # 0.1.0 did not publish the registry
        ("agent-1", True, "705ceb59898c8c42", False),  # 0.1.0 did not mount the freezer
        ("control-1", True, "ef9c3d751a15c098", True),  # both
        ("admin-1", False, "106072ef63a1826e", True),  # 0.2.0
        ("agent-1", True, "5a96c6149e744ee6", True),
    ],
)
def test_only_the_topology_counts(name, v2, label, same):
    cluster = config.load("small")
    node = next(node for node in cluster.nodes if node.name == name)
    machine = Existing("m", "small", name, "running", True, "old", label, address=str(node.address), privileged=v2)
    assert (recognized(machine, cluster, node, cgroup_v2=v2).arguments == chosen(cluster, node, cgroup_v2=v2)) is same
    assert obstacle(machine, node, cgroup_v2=v2) == ""
    assert "address" in obstacle(machine, replace(node, address=node.address + 1), cgroup_v2=v2)
    assert "cgroups" in obstacle(machine, node, cgroup_v2=not v2)


@pytest.mark.parametrize("v2", [False, True])
def test_a_machine_restarts_for_a_new_mount_but_not_for_a_needless_one(v2):
    cluster = config.load("small")
    agent = cluster.with_role("mesos-agent")[0]
    edge = replace(agent, roles=("ingress",))

    def stays(old, new):
        machine = Existing("m", "small", old.name, "running", True, "old", chosen(cluster, old, cgroup_v2=v2))
        return recognized(machine, cluster, new, cgroup_v2=v2).arguments == chosen(cluster, new, cgroup_v2=v2)

    assert (stays(agent, edge), stays(edge, agent)) == (True, False)
