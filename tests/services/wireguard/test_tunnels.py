"""Switch, rotate, break and repair the encryption between three nodes, and listen to the network between them."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from clients import packet_capture
from harness.waiting import eventually
from labs import lab
from labs.node_network import HOSTS, INSIDE, PUBLISHED, UPLINK
from labs.tunnel_network import COMMON, ROLES, Site, exchange, talking

from bootstrap.base import engine
from bootstrap.base.errors import StateFailedError
from bootstrap.phases.wireguard import join, members, nodes, prepare, rotate
from bootstrap.topology.wireguard import CONTROL, SERVICE
from services.links import table
from services.links.settings import Settings
from services.links.ways import Ways

pytestmark = [pytest.mark.services, pytest.mark.nightly]

SECRET = b"a password " * 1500  # more than one packet
MESOS = ("agent", HOSTS["control"], 5050, "control")
TO_CONTAINER = ("control", HOSTS["agent"], PUBLISHED, "container", INSIDE)
FROM_CONTAINER = ("container", HOSTS["control"], 80, "control")
SECONDS = 60


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    assert os.geteuid() == 0, "these tests make network namespaces: run them as root"
    wanted = {"wg": "wireguard-tools", "wireguard-go": "wireguard-go", "nft": "nftables", "keepalived": "keepalived"}
    engine.install(wanted | {"ip": "iproute2"}, lambda *_: None, why="encryption is tested with real packets")
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    made = Site(tmp_path)
    try:
        made.make()
        yield made
    finally:
        made.remove()


@contextmanager
def overheard(site: Site) -> Iterator[set[str]]:
    """Yield a set. After the block, it has the kinds of packets that the agent has exchanged with other nodes."""
    kinds: set[str] = set()
    with packet_capture.recorded([["ip", "netns", "exec", site.network.name("agent")]]) as frames:
        yield kinds
    kinds.update(packet_capture.between(frames[0], [*site.addresses.values(), COMMON]))
    kinds.update("the secret" for frame in frames[0] if SECRET[:22] in frame)


def heard(site: Site, *ways: tuple) -> set[str]:
    with overheard(site) as kinds:
        for way in ways or (MESOS, TO_CONTAINER, FROM_CONTAINER):
            with site.connected(*way) as pair:
                exchange(pair, SECRET)
    return kinds


def assert_encrypted(site: Site) -> None:
    assert [site.problem(node, *site.addresses) for node in site.addresses] == [""] * len(site.addresses)
    assert heard(site) == {"WireGuard"}


def keys(site: Site) -> set[str]:
    return {key for member in members.read(site.plan.env).values() for key in member.keys.values()}


def is_silent(site: Site, host: str, address: str, port: int) -> bool:
    return site.network.run(host, f"timeout 2 bash -c '</dev/tcp/{address}/{port}'", check=False).returncode == 124


def test_connections_outlast_on_rotation_and_off(site: Site) -> None:
    # Without the links' second column: the kernel needs up to a second to report a new bridge as up.
    state = "ip -brief link | awk '{ $2 = 0; print }'; ip rule; nft list tables; find /run/disk -type f"
    before = site.on("agent", state)
    assert "the secret" in heard(site)
    with site.connected(*MESOS) as mesos, site.connected(*TO_CONTAINER) as task, talking(mesos, task) as seconds:
        with site.connected(*FROM_CONTAINER) as idle:
            assert site.run(prepare) == set()
            assert site.run(join) == set(ROLES)
            exchange(idle, SECRET)
        assert_encrypted(site)
        assert site.run(prepare) | site.run(join) == set()
        old = keys(site)
        with site.connected(*FROM_CONTAINER) as call, talking(call):
            with overheard(site) as kinds:
                site.run(rotate)
                site.run(rotate)
            assert kinds == {"WireGuard"}
            assert len(keys(site) - old) == len(keys(site)) == len(ROLES)
            assert site.on("agent", "cd /etc/utopia/wireguard; stat -c '%a %n' *.key") == "600 2.key\n"
            site.configure(enabled=False)
            assert site.run(prepare) == set(ROLES)
            after = heard(site)
    lab.say(f"the longest of {len(seconds)} exchanges took {max(seconds):.2f} s")
    assert "the secret" in after
    assert (site.on("agent", state), keys(site)) == (before, set())


def test_it_fails_closed_and_repairs_itself(site: Site) -> None:
    site.run(join)
    site.network.listen("control", 2181)
    assert not site.network.reaches("container", HOSTS["control"], 2181), "the packet filter still holds"
    damages = {
        "ip link del utopia-wg0": "the tunnel utopia-wg0 is missing",
        "ip rule del priority 90": "the routing rule",
        "nft flush table ip utopia-wireguard": "is missing or was changed",
    }
    for damage, reported in damages.items():
        site.on("agent", f"systemctl stop {SERVICE}; {damage}")
        assert reported in site.problem("agent")
        with overheard(site) as kinds:
            silent = [is_silent(site, host, HOSTS["control"], 80) for host in ("agent", "container")]
        assert kinds <= {"WireGuard"}
        assert all(silent) or damage.startswith("nft")
        with site.connected("agent", HOSTS["control"], 22, "control") as ssh:
            exchange(ssh, b"SSH stays as the way to repair")
        site.on("agent", f"systemctl restart {SERVICE}")
        eventually(lambda: not site.problem("agent"), SECONDS, f"no repair after {damage}")
    site.on("agent", f"systemctl stop {SERVICE}; {CONTROL} remove; rm {CONTROL}")
    assert is_silent(site, "agent", HOSTS["control"], 2181), "the others accept nothing unencrypted"
    site.run(prepare)
    assert_encrypted(site)


def test_nodes_reboot_are_replaced_move_and_return(site: Site) -> None:
    site.run(join, "stranger")
    site.run(join)
    site.reboot("agent")
    eventually(lambda: not site.problem("agent"), SECONDS, "no tunnel after the boot")
    assert_encrypted(site)

    old = keys(site)
    site.stop("agent")
    site.start("agent")
    members.keep(site.plan.env, {})  # as with the state folder of an old backup
    site.run(prepare)
    with site.connected("control", HOSTS["agent"], 4505, "agent") as salt:
        exchange(salt, b"Salt reaches a machine without the packages")
    site.run(join)
    assert len(keys(site) - old) == 1
    assert_encrypted(site)

    site.addresses["stranger"] = "172.30.10.98"
    site.on("stranger", "ip address flush dev eth0; ip address add 172.30.10.98/24 dev eth0")
    site.configure(enabled=True)
    site.run(prepare)
    assert_encrypted(site)

    site.configure(enabled=False)
    site.run(prepare, "stranger")
    assert "no answer through the tunnel" in site.problem("stranger")
    assert site.run(prepare) == {"stranger"}
    assert not keys(site)


@pytest.mark.parametrize("step", [1, 2, 3])
def test_a_step_that_reaches_only_one_node_cuts_nothing(site: Site, monkeypatch: pytest.MonkeyPatch, step: int) -> None:
    apply = nodes.Nodes.apply

    def interrupted(function, at: int) -> None:
        calls = iter(range(1, 10))

        def partly(self, names, listed):
            if next(calls) == at:
                apply(self, ["control"], listed)
                raise InterruptedError
            apply(self, names, listed)

        with monkeypatch.context() as patch:
            patch.setattr(nodes.Nodes, "apply", partly)
            with pytest.raises(InterruptedError):
                site.run(function)
        heard(site)
        site.run(prepare)

    interrupted(join, step)
    interrupted(rotate, step + 1)
    assert_encrypted(site)
    assert len(keys(site)) == len(ROLES)
    site.configure(enabled=False)
    interrupted(prepare, min(step, 2))
    assert not keys(site)


def test_a_network_that_drops_the_tunnel_keeps_the_old_way(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    def refused(function, match: str) -> str:
        chain = f"chain in {{ type filter hook input priority 0; {match} drop; }}"
        site.on("control", "nft -f -", f"add table ip theirs\ndelete table ip theirs\ntable ip theirs {{\n{chain}\n}}")
        with pytest.raises(StateFailedError) as caught:
            site.run(function)
        return "\n".join(caught.value.lines)

    monkeypatch.setattr(nodes, "_REACH_SECONDS", 12)
    assert "agent: only small packets reach control" in refused(join, "udp length > 1400")
    assert "the secret" in heard(site)
    site.configure(enabled=True, mtu=1300)
    site.run(prepare)
    assert_encrypted(site)
    assert "agent: no answer from control through port 61821/udp" in refused(rotate, "udp dport 61821")
    site.run(prepare)
    assert_encrypted(site)


def test_the_common_address_moves_and_is_called_through_the_tunnel(site: Site) -> None:
    edges = ("control", "stranger")

    def holders() -> list[str]:
        return [edge for edge in edges if site.on(edge, f"ip -oneline address show to {COMMON}/32")]

    for edge in edges:
        start = (
            "cd /run; mkdir edge-address edge-address-watch; echo 0 >edge-address-watch/unfit; cat >keepalived.conf; "
            f"echo interface {UPLINK.get(edge, 'eth0')} >edge-address/interface.conf; "
            "keepalived --vrrp --dont-fork --log-console --no-syslog -f /run/keepalived.conf >>journal 2>&1 &"
        )
        site.on(edge, start, site.render(edge, "edge-address/files/keepalived.conf"))
        eventually(lambda: holders() == ["control"], SECONDS, "no holder")
    site.run(join)
    site.run(rotate)
    assert "MASTER STATE" not in site.on("stranger", "cat /run/journal"), "VRRP was cut"
    for edge in edges:
        known = f"nft list table ip utopia-wireguard | grep 'dnat to {HOSTS[edge]}' || true"
        eventually(lambda known=known: site.on("agent", known), SECONDS, f"the agent does not follow to {edge}")
        assert holders() == [edge]
        ways = [(client, COMMON, 80, edge) for client in ("container", "agent", "operator", edge)]
        assert heard(site, *ways) == {"WireGuard"}
        site.on(edge, "echo 1 >/run/edge-address-watch/unfit")
    # Otherwise, edge-address-watch would take the address for that of a strange machine.
    eventually(lambda: is_silent(site, "control", COMMON, 80), SECONDS, "an address without a holder answers")


def test_calls_by_name_pass_the_tunnel(site: Site) -> None:
    caller, name = site.network.run("container", "cat /sys/class/net/eth0/address").stdout.strip(), "169.254.64.1"
    settings = Settings(
        "agent", HOSTS["agent"], (), True, tuple(site.addresses.values()), (), ("31000-31999",), (), 844
    )
    ways = Ways(names={(caller, name): "/shop/db"}, targets={"/shop/db": {5432: [(HOSTS["control"], 80)]}})
    site.on("agent", "nft -f -", table.whole(settings, ways))
    site.run(prepare)
    site.run(join)
    assert heard(site, ("container", name, 5432, "control", 80), TO_CONTAINER) == {"WireGuard"}
