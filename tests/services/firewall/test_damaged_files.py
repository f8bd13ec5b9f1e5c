"""A damaged file of the packet filter opens no internal port, and does not close SSH."""

from __future__ import annotations

import itertools
import random
import re

import pytest
from harness.golden_files import GOLDEN, of_node
from labs.node_network import HOSTS, INSIDE, PUBLISHED

from bootstrap.ssh import reopening

SSH, MOVED_SSH, AGENT, SALT = 22, 2222, 5051, 4506
HOST = HOSTS["agent"]
KEPT, ADMITTED = (f"/var/lib/utopia/firewall/{name}.nft" for name in ("kept", "admitted"))
WRITTEN = "/etc/utopia/firewall.nft"
DAMAGE = {
    "missing": lambda _: None,
    "empty": lambda _: b"",
    "zeros": lambda text: bytes(len(text)),
    "halved": lambda text: text[: len(text) // 2 + 3],
    "only its start": lambda text: text.partition(b"\ntable inet")[0][:-1].rpartition(b"\n")[0],
}


@pytest.fixture(scope="module")
def intact(network):
    network.listen("agent", SSH, MOVED_SSH, AGENT, SALT)
    network.control("agent", f"try operator={HOSTS['operator']} ssh={MOVED_SSH}")
    network.control("agent", "confirm")
    network.file("agent", "/etc/ssh/sshd_config").write_text(
        f"#Port {AGENT}\nListenAddress ::{AGENT}\nPort {MOVED_SSH}\n"
    )
    return {path: network.file("agent", path).read_bytes() for path in (KEPT, ADMITTED, WRITTEN)}


def shut(network, node="local/agent-1"):
    """Start with the rules that the unit utopia-firewall-shut has. An e2e test lets systemd do that."""
    unit = of_node(GOLDEN / "nodes", node)["/etc/systemd/system/utopia-firewall-shut.service"]
    network.run("agent", "nft -f -", stdin="\n".join(re.findall("(?m)^StandardInputText=(.*)", unit)) + "\n")


def boot(network, files):
    for path, content in files.items():
        network.file("agent", path).unlink(missing_ok=True)
        if content is not None:
            network.file("agent", path).write_bytes(content)
    shut(network)
    return network.control("agent", "load", check=False)


def open_to_strangers(network):
    return {port for port in (SSH, MOVED_SSH, AGENT, SALT) if network.reaches("stranger", HOST, port)}


@pytest.mark.parametrize("how", DAMAGE)
def test_each_group_of_files(network, intact, how):
    for group in (each for size in (1, 2, 3) for each in itertools.combinations(intact, size)):
        loaded = boot(network, intact | {path: DAMAGE[how](intact[path]) for path in group})
        has_rules = not {KEPT, WRITTEN} <= set(group)
        assert (loaded.returncode == 0) == has_rules, (group, loaded.stderr)
        assert (network.control("agent", "present", check=False).returncode == 0) == has_rules
        assert open_to_strangers(network) == ({SSH, MOVED_SSH} if has_rules else {SSH}), group
        assert (KEPT in loaded.stderr) == (KEPT in group)

        network.write("agent", intact[WRITTEN].decode())  # as the next run does
        if network.control("agent", f"try operator={HOSTS['operator']} ssh={MOVED_SSH}").stdout:
            network.control("agent", "confirm")
        network.control("agent", "check")
        assert network.reaches("operator", HOST, AGENT)


@pytest.mark.parametrize("lost", [(ADMITTED,), (KEPT, ADMITTED, WRITTEN)])
def test_a_run_gets_through_to_salt(network, intact, lost):
    boot(network, intact | dict.fromkeys(lost, b"\xff\0"))
    assert not network.reaches("operator", HOST, AGENT)
    script = reopening.script(AGENT, HOSTS["operator"], [HOST])
    network.run("agent", "set -eu\n" + 2 * script.replace(ADMITTED, str(network.file("agent", ADMITTED))))
    assert network.reaches("operator", HOST, AGENT)
    network.file("agent", WRITTEN).write_bytes(intact[WRITTEN])  # as phase `base` does
    network.control("agent", "load")
    assert network.reaches("operator", HOST, AGENT)
    assert AGENT not in open_to_strangers(network)


def test_a_file_that_ends_anywhere(network, intact):
    chance = random.Random(1)
    for size in [*chance.sample(range(len(intact[KEPT])), 15), intact[KEPT].index(b"\ntable inet")]:
        assert boot(network, intact | {KEPT: intact[KEPT][:size], ADMITTED: b""}).returncode == 0
        assert open_to_strangers(network) == {SSH, MOVED_SSH}, size


def test_without_any_rules_containers_are_shut_too_and_nodes_reach_salt(network, intact):
    def reached():
        return network.reaches("control", HOST, PUBLISHED), network.reaches("container", HOSTS["control"], SSH)

    network.listen("container", INSIDE)
    network.listen("control", SSH)
    network.control("agent", "stop")
    assert reached() == (True, True)
    shut(network)
    assert reached() == (False, False)
    shut(network, "local/admin-1")
    network.run("agent", f"nft add element inet utopia nodes {{ {HOSTS['control']} }}")
    assert [network.reaches(caller, HOST, SALT) for caller in ("control", "stranger")] == [True, False]
