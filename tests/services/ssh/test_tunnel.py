"""Test connections through a real sshd."""

from __future__ import annotations

import json
import random
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from harness.free_ports import free_port
from harness.limits import stretched
from real_servers.loopback_sshd import Sshd

from bootstrap.base import paths
from bootstrap.base.errors import HostKeyError
from bootstrap.health import net
from bootstrap.operations.restore import survivors
from bootstrap.salt import client, whose_machines
from bootstrap.ssh import tunnel
from bootstrap.ssh.tunnel import links, streams
from bootstrap.ssh.tunnel.errors import NO_WAY, NoWayError
from bootstrap.state.certificates import Authority

ONE = {"admin-1": ("admin",)}
SECONDS = 20


def echo(connection):
    while data := connection.recv(1 << 16):
        connection.sendall(data)


def echoed(target, data=b"hello"):
    with tunnel.connect(target, SECONDS) as connection, connection.makefile("rb") as answer:
        threading.Thread(target=lambda: (connection.sendall(data), connection.shutdown(socket.SHUT_WR))).start()
        return answer.read() == data


def until(condition):
    end = time.monotonic() + stretched(SECONDS)
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.02)


def test_many_connections_share_one_login_and_keep_their_bytes(site):
    target = site.serve(site.create(ONE).nodes[0].address, 0, echo)
    chance = random.Random(1)
    sizes = [0, 1, streams.WINDOW, 3 * streams.WINDOW + 1, *(chance.randrange(200_000) for _ in range(40))]
    with ThreadPoolExecutor(len(sizes)) as pool:
        assert all(pool.map(lambda data: echoed(target, data), map(chance.randbytes, sizes)))
    assert site.relays["admin-1"].connections == 1
    until(lambda: tunnel._links["far"]._links[target[0]].is_idle)


def test_a_reader_that_stops_holds_up_no_other_and_its_end_reaches_the_service(site):
    address, sent, ended = site.create(ONE).nodes[0].address, [], threading.Event()

    def flood(connection):
        try:
            while True:
                sent.append(connection.send(bytes(1 << 16)))
        finally:
            ended.set()

    with tunnel.connect(site.serve(address, 0, flood), SECONDS):
        until(lambda: sum(sent) > streams.WINDOW)
        assert echoed(site.serve(address, 0, echo))
        assert len(site.relays["admin-1"].seen) < 2 * streams.WINDOW
    assert ended.wait(SECONDS)


def test_a_closed_port_is_the_failure_of_the_service(site):
    target = (str(site.create(ONE).nodes[0].address), free_port())
    assert net.open_ports([target]) == {target: "refuses connections"}
    assert tunnel.trouble(target[0]) is None


def test_salt_is_called_with_verified_tls_and_is_unknown_without_ssh(site):
    address, port = site.pages(site.create(ONE).nodes[0], 0, {"/": {"return": [1]}}, tls=True)
    url = f"https://{address}:{port}"
    assert client.Client(url, Authority("far").ca_path).req("/", []) == {"return": [1]}
    assert whose_machines.shown(address, port, SECONDS).startswith(b"-----BEGIN CERTIFICATE")
    with pytest.raises(OSError, match="CERTIFICATE_VERIFY_FAILED"):
        client.Client(url, Authority("other").ca_path).req("/")
    site.relays["admin-1"].close()
    with pytest.raises(OSError, match=NO_WAY) as raised:
        client.Client(url, Authority("far").ca_path).req("/")
    assert "is unknown: admin-1 does not answer over SSH" in client.failure(raised.value, url).what


def test_a_dropped_connection_and_a_reboot_are_survived(site):
    target, relay = site.serve(site.create(ONE).nodes[0].address, 0, echo), site.relays["admin-1"]
    with tunnel.connect(target, SECONDS) as before:
        relay.cut()
        assert echoed(target)
        assert before.recv(1) == b""
    relay.up = False
    relay.cut()
    with pytest.raises(NoWayError):
        echoed(target)
    relay.up = True
    until(lambda: not net.open_ports([target])[target])


def test_a_network_that_falls_silent_is_not_blamed_on_the_service(site):
    target = site.serve(site.create(ONE).nodes[0].address, 0, echo)
    assert echoed(target)
    site.relays["admin-1"].drops = True
    with pytest.raises(net.UnansweredError, match=NO_WAY):
        net.get(*target, "/", seconds=0.2)


def test_another_host_key_is_refused(site):
    other = site.sshd.key.with_suffix(".pub").read_text().strip()
    with pytest.raises(NoWayError) as raised:
        echoed(site.serve(site.create(ONE, host_key=other).nodes[0].address, 0, echo))
    assert isinstance(raised.value.reason, HostKeyError)


def test_a_rejected_key_is_not_offered_again_and_again(site, monkeypatch):
    monkeypatch.setattr(links, "_AGAIN_SECONDS", 0)
    target = site.serve(site.create(ONE, user="stranger").nodes[0].address, 0, echo)
    for _ in range(5):
        with pytest.raises(NoWayError, match="refused our SSH key"):
            echoed(target)
    assert site.relays["admin-1"].connections == 1


def test_a_jump_host_is_used_and_no_recorded_key_is_lost(site, sshd_package):
    known = paths.state_dir("far") / "ssh" / "known_hosts"
    known.parent.mkdir()
    known.write_text(text := f"agent-9,127.72.9.9 {site.sshd.host_key}\n")
    with closing(Sshd(sshd_package)) as jump:
        hop = {"address": "127.0.0.1", "port": jump.port, "key": str(jump.key), "host_key": jump.host_key}
        assert echoed(site.serve(site.create(ONE, jump=[hop]).nodes[0].address, 0, echo))
    assert known.read_text() == text


def test_without_the_admin_node_a_master_reaches_the_common_address_and_a_node_without_sshd(site):
    nodes = {**ONE, "control-1": ("mesos-master",), "edge-1": ("ingress", "edge-address")}
    cluster = site.create(nodes, settings={"edge-address": {"address": "127.72.1.1"}})
    site.relays["admin-1"].close()
    site.relays["edge-1"].close()
    assert echoed(site.serve("127.72.1.1", 0, echo))
    assert echoed(site.serve(cluster.nodes[2].address, 0, echo))
    with pytest.raises(NoWayError):  # a packet filter rejects a neighbour in the same way
        echoed((str(cluster.nodes[2].address), free_port()))


def test_a_thousand_nodes_need_a_login_only_where_one_does_not_answer(site):
    cluster, port = site.create(ONE | {f"agent-{n}": ("mesos-agent",) for n in range(1000)}), free_port()
    streams.allow_sockets()
    targets = [(str(node.address), port) for node in cluster.nodes]
    for target in targets[:-1]:
        site.cleanup.enter_context(socket.create_server(target))
    found = net.open_ports(targets, seconds=SECONDS)
    assert {target: why for target, why in found.items() if why} == {targets[-1]: "refuses connections"}
    assert [relay.connections for relay in site.relays.values()] == [1, 1]


def test_a_restore_finds_an_old_host_by_its_recorded_access(site):
    cluster = site.create(ONE)
    address, port = site.pages(cluster.nodes[0], cluster.port("admin", "salt-api"), {}, tls=True)
    host = cluster.driver_settings["hosts"].pop("admin-1")
    tunnel.close()
    facts = {"address": address, "roles": ["admin"], "host": host, "host_keys": [host.pop("host_key")]}
    files = {"shared/nodes.json": json.dumps({"admin-1": facts}).encode(), "ca/ca.crt": Authority("far").ca_pem}
    assert survivors.answering(cluster, [files]) == [f"admin-1 still answers at {address}:{port}"]
    assert not tunnel.carries(address)
