"""Test both versions of control groups: which ones are sufficient for the Mesos agent."""

from dataclasses import replace

import pytest
from samples.preflight_situations import CLUSTER

from bootstrap.preflight import cgroups, probe
from bootstrap.preflight.cgroups import Cgroups

ENABLED = "#subsys_name\thierarchy\tnum_cgroups\tenabled\nmemory\t0\t1\t1\nfreezer\t0\t1\t{}\n"
V2 = Cgroups(v2=frozenset({"cpu", "io", "memory", "pids"}), freezer=True)


@pytest.fixture
def machine(tmp_path):
    """Return a root folder without control groups."""
    for folder in ("proc", "sys/fs/cgroup"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "proc/cgroups").write_text(ENABLED.format(1))
    (tmp_path / "proc/cmdline").write_text("root=/dev/vda quiet\n")
    return tmp_path


def read(machine):
    return Cgroups.of(probe.cgroups(str(machine)))


def test_version_1_is_read(machine):
    for name in ("freezer", "cpu,cpuacct"):
        (machine / "sys/fs/cgroup" / name).mkdir()
        (machine / "sys/fs/cgroup" / name / "tasks").touch()
    (machine / "sys/fs/cgroup/unified").mkdir()
    assert read(machine) == Cgroups(v1=frozenset({"cpu", "cpuacct", "freezer"}), freezer=True)


def test_version_2_is_read(machine):
    (machine / "sys/fs/cgroup/cgroup.controllers").write_text("cpu io memory pids\n")
    assert read(machine) == V2


@pytest.mark.parametrize(
    ("enabled", "options", "usable"),
    [
        (0, "quiet", False),
        (1, "cgroup_no_v1=all", False),
        (1, "quiet cgroup_no_v1=memory,freezer", False),
        (1, "cgroup_no_v1=memory", True),
    ],
)
def test_the_freezer_may_be_barred(machine, enabled, options, usable):
    (machine / "proc/cgroups").write_text(ENABLED.format(enabled))
    (machine / "proc/cmdline").write_text(f"root=/dev/vda {options}\n")
    assert read(machine).freezer is usable


@pytest.mark.parametrize(
    ("groups", "found"),
    [
        (Cgroups(v1=cgroups.V1), None),
        (V2, None),
        (replace(V2, freezer=False), "cgroup v2 without freezer of cgroup v1"),
        (replace(V2, v2=frozenset({"cpu"})), "cgroup v2 without memory, pids"),
        (Cgroups(), "cgroup v1 without cpu, cpuacct, freezer, memory, pids"),
    ],
)
def test_either_version_is_enough(groups, found):
    fault = cgroups.fault(CLUSTER, groups)
    assert (fault and fault.found) == found


def test_isolators_of_version_1_cannot_work_with_version_2():
    cluster = replace(CLUSTER, settings={"mesos-agent": {"flags": {"isolation": "cgroups/cpu,cgroups/mem"}}})
    assert cgroups.fault(cluster, Cgroups(v1=cgroups.V1)) is None
    fault = cgroups.fault(cluster, V2)
    assert fault
    assert "delete mesos-agent.flags.isolation" in fault.fix


def test_no_advice_to_boot_with_version_1():
    """Newer kernels have no memory controller for it."""
    fault = cgroups.fault(CLUSTER, Cgroups(v2=frozenset()))
    assert fault
    assert "unified_cgroup_hierarchy" not in str(fault)
