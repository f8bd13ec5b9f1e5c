"""A node that boots with damaged files of its packet filter opens no internal port, and one run repairs it."""

from __future__ import annotations

import socket
from contextlib import suppress

import pytest
from labs.lab import NAME, SPEC, bootstrap, container, healthy, on_node, wait_for

from bootstrap.drivers.docker_cli import docker

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NODE = "control-3"
SSH, QUORUM = 22, 3888  # only the other members of ZooKeeper may call the latter
STATE, WRITTEN = "/var/lib/utopia/firewall", "/etc/utopia/firewall.nft"
# The damage, and whether the node still finds its rules.
DAMAGE = {
    "kept rules": (f": >{STATE}/kept.nft", True),
    "all rules": (f"rm -r {STATE} && : >{WRITTEN}", False),
    "program and unit": (": >/usr/lib/utopia/firewall && rm /etc/systemd/system/utopia-firewall.service", False),
}


def reaches(address, port):
    with suppress(OSError), socket.create_connection((address, port), timeout=5):
        return True
    return False


@pytest.mark.parametrize(("damage", "has_rules"), DAMAGE.values(), ids=DAMAGE)
def test_a_boot_and_a_run(local, damage, has_rules):
    def is_up():
        assert not reaches(address, QUORUM)
        return reaches(address, SSH) and on_node(NODE, f"ss -Hltn sport = {QUORUM}")

    address = next(str(node.address) for node in local.nodes if node.name == NODE)
    on_node(NODE, damage)
    docker("restart", "--time=0", container(NAME, NODE))
    try:
        wait_for("SSH and ZooKeeper listen", is_up, within=180)
        assert not reaches(address, QUORUM)
        assert ("goto ports" in on_node(NODE, "nft list chain inet utopia input")) == has_rules
    finally:
        bootstrap("cluster", "--env", SPEC, "--json", "--node", NODE, "--only", "salt,base,firewall").expect()
    on_node(NODE, "/usr/lib/utopia/firewall check")
    wait_for("status passes", healthy, within=300, every=5)
