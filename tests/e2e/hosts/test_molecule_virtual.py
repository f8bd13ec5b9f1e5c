"""Run two Molecule scenarios on virtual machines, each with a second run and a reboot: `make test-box`."""

import pytest
from labs.molecule_lab import run_scenario

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(3 * 3600)]


def test_wireguard_uses_the_kernels_module_on_two_machines():
    log = run_scenario("wireguard", "qemu")
    assert "wireguard: node-1 has booted again" in log
    assert "wireguard: the kernel has the tunnels of admin-1, node-1" in log


def test_a_mesos_agent_returns_after_a_reboot():
    assert "mesos-agent: admin-1 has booted again" in run_scenario("mesos-agent", "qemu")
