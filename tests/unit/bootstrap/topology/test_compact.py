"""The sizes of a compact node, from the topology to what its agent offers."""

from __future__ import annotations

import re

import pytest
from harness import salt_module
from labs.operator_folder import enter
from samples.more_topologies import one_host

from bootstrap import cli
from bootstrap.preflight import needs
from bootstrap.topology import compact, config, plan

FOUR_GB = 3890  # MiB that a kernel leaves of them


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    return enter(tmp_path, monkeypatch)


def sizes(env, folder, mebibytes):
    """Return the offer and the heap of the index, on a machine with this limit."""
    pillar = plan.make(config.load(env)).node_pillar["admin-1"]
    machine = salt_module.load("_modules/machine", pillar=pillar)
    machine.CGROUP_V2 = folder / "cgroup.controllers"
    machine.CGROUP_V2.touch()
    (folder / "memory.max").write_text(f"{mebibytes << 20}\n")
    offer = re.search(r"mem:(\d+)", machine.task_resources("[1-2]", str(folder / "none")))
    return int(offer[1]), machine.index_heap(pillar["compact"]["index_heap"])


def test_four_gigabytes_pass_preflight_and_leave_two_also_with_backups(folder):
    env = one_host(folder, settings={"utopia-backup": {"destination": "/mnt/backup"}})
    cluster = config.load(env)
    wanted = needs.of(cluster, cluster.nodes[0])
    assert wanted.memory < FOUR_GB
    assert sum(wanted.disk.values()) < 30
    assert sizes(env, folder, FOUR_GB)[0] >= 2048


def test_more_memory_is_shared_and_never_given_twice(folder):
    small, large = (sizes(one_host(folder), folder, size) for size in (4096, 6144))
    assert large[0] > small[0] and large[1] > small[1]
    assert sum(large) - sum(small) < 2048


@pytest.mark.parametrize(
    "changes", [{"settings": {"elasticsearch": {"heap": "1g"}}}, {"providers": {"marathon": "marathon"}}]
)
def test_larger_services_lower_the_offer(folder, changes):
    assert sizes(one_host(folder, **changes), folder, FOUR_GB)[0] < sizes(one_host(folder), folder, FOUR_GB)[0] - 768


def test_the_first_host_stays_compact_when_roles_leave():
    assert cli.main(["init", "one", "--host", "10.20.0.5", "--edge", "10.20.0.6"]) == 0
    before, path = config.load("one"), config.locate("one")
    path.write_text(path.read_text().replace(", ingress]", "]"))
    after = config.load("one")
    assert [node.compact for node in after.nodes] == [True, False]
    assert compact.kept(after, after.nodes[0]) < compact.kept(before, before.nodes[0])


def test_applications_get_no_port_of_the_platform_at_the_edge(folder):
    ports = plan.make(config.load(one_host(folder))).pillar["ingress"]["platform_ports"]
    assert {2181, 5000, 5001, 8001, 8080, 9090} <= set(ports)
