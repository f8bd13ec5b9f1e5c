"""Test `status` where only SSH leads to the nodes."""

from __future__ import annotations

import asyncio
import json

import pytest
from harness.free_ports import free_port

from bootstrap import cli
from bootstrap.health import View, base, self_check, status
from bootstrap.operations import address
from bootstrap.ssh import hosts, packet_filter
from bootstrap.ssh.tunnel.streams import allow_sockets
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config

CONTROL = ("zookeeper", "mesos-master", "marathon")
TWO = {"admin-1": ("admin",), "control-1": CONTROL}


def start(site, nodes, *, without=(), **more):
    """Start servers that answer as healthy services do."""
    cluster = site.create(nodes, **more)
    Secrets("far").create(["mesos-operator", "marathon-operator"])
    (admin,), (control,), port = cluster.with_role("admin"), cluster.with_role("marathon"), cluster.port
    for node in cluster.nodes:
        site.pages(node, self_check.PROOF_PORT, {"/proof": {"problems": {}, "unproven": {}, "failing": {}}})
    for each in cluster.roles["admin"].ports:
        site.pages(admin, each.number, {}, tls=True)
    if "zookeeper" not in without:
        mntr = b"zk_server_state\tstandalone\n"
        site.serve(control.address, port("zookeeper", "client"), lambda asker: (asker.recv(4), asker.sendall(mntr)))
    metrics = {"master/elected": 1, "registrar/log/recovered": 1}
    master = {"/metrics/snapshot": metrics, "/flags": {"flags": {}}, "/slaves": {"slaves": []}}
    scheduler = {"/v2/leader": {"leader": f"{control.address}:{port('marathon', 'http')}"}}
    scheduler |= {"/v2/info": {"frameworkId": "f"}, "/v2/apps": {"apps": []}, "/v2/deployments": []}
    if "mesos-master" not in without:
        site.pages(control, port("mesos-master", "http"), master)
    if "marathon" not in without:
        site.pages(control, port("marathon", "http"), scheduler, tls=True)
    return cluster


def problems(cluster):
    return {(entry.role, entry.node, entry.state) for entry in status.ask(cluster).problems}


def test_at_300_ms_it_is_healthy_and_needs_no_sudo_and_shows_no_password(site, monkeypatch, capsys):
    cluster = start(site, {"admin-1": ("admin", *CONTROL)}, round_trip=0.3)
    monkeypatch.setattr(config, "load", lambda _env: cluster)
    ended = cli.main(["status", "--json"])
    found = json.loads(capsys.readouterr().out)["found"]
    assert ([entry for entry in found if entry["state"] != "ok"], ended) == ([], 0)
    assert {entry["role"] for entry in found} == {"base", "admin", *CONTROL}
    header, relay = status.operator("far").header, site.relays["admin-1"]
    assert any(headers["Authorization"] == header for _, headers, _ in site.requests)
    assert (header.encode() in relay.seen, relay.connections) == (False, 1)


def test_at_300_ms_a_stopped_service_has_failed(site):
    cluster = start(site, TWO, without=["zookeeper"], round_trip=0.3)
    assert problems(cluster) == {("zookeeper", "control-1", "failed"), ("zookeeper", "", "failed")}


def test_without_ssh_one_line_says_so(site):
    cluster = start(site, {"admin-1": ("admin", *CONTROL)})
    site.relays["admin-1"].close()
    found = status.ask(cluster)
    (only,) = found.found
    assert (only.state, found.exit_status) == ("unknown", 14)
    assert "firewalls" in only.next_step
    assert "restore" not in json.dumps(found.as_json())


def test_the_roles_of_a_silent_node_are_unknown(site):
    cluster = start(site, TWO, without=CONTROL)
    site.relays["control-1"].close()
    assert problems(cluster) == {("base", "control-1", "unknown"), *((role, "", "unknown") for role in CONTROL)}


def test_a_silent_agent_that_mesos_has_lost_is_dead(site):
    cluster = start(site, TWO | {"agent-1": ("docker", "mesos-agent")})
    site.relays["agents"].close()
    found = status.ask(cluster)
    [dead] = found.problems
    assert (dead.node, dead.state) == ("agent-1", "failed")
    assert dead.next_step.startswith("bootstrap node replace agent-1 --address NEW_ADDRESS")


def test_a_silent_node_hides_no_failure_of_another(site):
    cluster = start(site, TWO, without=["zookeeper"])
    site.relays["admin-1"].close()
    failed = {("zookeeper", "control-1", "failed"), ("zookeeper", "", "failed")}
    assert problems(cluster) == {("base", "admin-1", "unknown"), *failed}


@pytest.mark.parametrize(
    ("admitted", "ssh_only", "sudo", "told"),
    [("127.0.0.11", False, "", 2), ("127.0.0.1", False, "", 0), ("", True, "", 0), ("", False, "ask", 0)],
)
def test_a_new_outer_address_is_admitted(site, sshd_package, monkeypatch, admitted, ssh_only, sudo, told):
    cluster = start(site, TWO, settings={"firewall": {"ssh_only": ssh_only}})
    cluster.driver_settings["sudo_password"] = sudo
    (sshd_package / "admitted.nft").write_text(f"add element inet utopia operator {{ {admitted} }}\n")
    question = packet_filter._IS_STRANGER.replace("/var/lib/utopia/firewall", str(sshd_package))
    monkeypatch.setattr(packet_filter, "_IS_STRANGER", question)
    monkeypatch.setattr(packet_filter, "own_address", lambda _node: "192.168.1.5")
    run, as_root = hosts.Hosts.run, []

    def without_root(self, node, command, *, sudo=False):
        as_root.extend([command] if sudo else [])
        return run(self, node, "true" if sudo else command)

    monkeypatch.setattr(hosts.Hosts, "run", without_root)
    address.follow(cluster)
    assert ["admit operator=127.0.0.1 " in command for command in as_root] == [True] * told


def test_a_thousand_distant_agents_give_their_proofs_over_one_login(site):
    cluster = site.create(
        {"admin-1": ("admin",)} | {f"agent-{n}": ("mesos-agent",) for n in range(1000)}, round_trip=0.3
    )
    addresses = [str(node.address) for node in cluster.nodes]

    async def prove(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b'HTTP/1.0 200 OK\r\n\r\n{"problems": {}, "unproven": {}, "failing": {}}')
        writer.close()

    async def greet(_reader, writer):
        writer.write(b"SSH-2.0-\r\n")
        writer.close()

    async def check():
        async with (
            await asyncio.start_server(prove, addresses, self_check.PROOF_PORT),
            await asyncio.start_server(greet, addresses, cluster.port("base", "ssh")),
        ):
            return await asyncio.to_thread(base.check, View(cluster, seconds=20))

    allow_sockets()
    assert {(entry.state, entry.detail) for entry in asyncio.run(check()) if entry.role == "base"} == {("ok", "SSH")}
    assert site.relays["agents"].connections == 0


@pytest.mark.parametrize(
    ("access", "ssh_only", "translated", "works"),
    [
        ({"user": "stranger"}, False, False, True),
        ({"user": "stranger", "public": True}, False, False, False),
        ({"key": "missing"}, False, False, True),
        ({"user": "stranger"}, True, False, False),
        ({"user": "stranger"}, False, True, False),
        ({"port": free_port()}, False, False, False),
    ],
)
def test_only_an_admitted_computer_without_a_login_calls_directly(
    site, capsys, monkeypatch, access, ssh_only, translated, works
):
    access = dict(access)
    if access.pop("public", False):  # the servers stay on loopback
        monkeypatch.setattr("ipaddress.IPv4Address.is_global", True)
    cluster = start(site, {"admin-1": ("admin", *CONTROL)}, settings={"firewall": {"ssh_only": ssh_only}}, **access)
    site.serve(cluster.nodes[0].address, cluster.port("base", "ssh"), lambda asker: asker.sendall(b"SSH-2.0-"))
    if not translated:
        (site.folder / "config").write_text(f"HostName {cluster.driver_settings['hosts']['admin-1'].pop('address')}\n")
        cluster.driver_settings["ssh_config"] = str(site.folder / "config")
    for _ in range(2):
        assert problems(cluster) == (set() if works else {("base", "admin-1", "unknown")})
    assert (capsys.readouterr().err.count("calls the services directly"), bool(site.direct)) == (works, works)
    site.direct.clear()
