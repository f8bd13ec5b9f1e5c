"""The addresses of new hosts, read from real SSH servers on loopback."""

import socket
import sys
from pathlib import Path

import pytest
from labs.operator_folder import enter

from bootstrap import cli
from bootstrap.base import paths, terminal
from bootstrap.base.errors import HostKeyError, RefusedError, UsageError
from bootstrap.base.report import Report
from bootstrap.drivers import own_address, ssh_access
from bootstrap.drivers.ssh import SshDriver
from bootstrap.operations import new_hosts
from bootstrap.operations.node import new_machine
from bootstrap.ssh import keys
from bootstrap.topology import config
from bootstrap.topology.model import CA_FILE
from bootstrap.topology.release_record import Record

sys.path.insert(0, str(Path(__file__).parents[1] / "ssh"))
from ssh_server import SshLab

FIRST, SECOND = "100.64.0.5", "100.99.0.6"
NAMES = {"box.example": FIRST, "next.example": SECOND}


class Cloud:
    """Hosts by their outer address. No connection leaves loopback."""

    def __init__(self, folder):
        self.folder, self.hosts, self.questions = folder, {}, []

    def rent(self, outer, own):
        home = self.folder / outer
        home.mkdir()
        for name, script in {"hostname": f"echo 172.17.0.1 {own} fd00::1", "ip": f"echo a src {own} b"}.items():
            (home / name).write_text(f"#!/bin/sh\n{script}\n")
            (home / name).chmod(0o755)
        lab = self.hosts[outer] = SshLab(keys.ensure("one").with_suffix(".pub"))
        run = lab.execute
        lab.execute = lambda to, line: run(to, f"PATH={home}:$PATH; " + line.replace(CA_FILE, f"{home}/ca"))

    def getaddrinfo(self, host, port, *_):
        outer = NAMES.get(host, host)
        if port and outer not in self.hosts:
            raise ConnectionRefusedError
        place = ("127.0.0.1", self.hosts[outer].port) if port else (outer, 0)
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", place)]


@pytest.fixture
def cloud(tmp_path, monkeypatch):
    enter(tmp_path, monkeypatch)
    made = Cloud(tmp_path)
    monkeypatch.setattr(socket, "getaddrinfo", made.getaddrinfo)
    monkeypatch.setattr(terminal, "confirmed", lambda text, _: made.questions.append(text) or True)
    yield made
    for lab in made.hosts.values():
        lab.close()


def init(host=FIRST, *words):
    assert cli.main(["init", "one", "--host", f"root@{host}", "--key", str(keys.ensure("one")), *words]) == 0


def edit(old, new):
    path = config.locate("one")
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def record(**options):
    return new_hosts.record(config.load("one"), Report(), **options)


def facts(cluster=None):
    cluster = cluster or config.load("one")
    outer = [machine.address for machine in ssh_access.machines(cluster)]
    return [str(node.address) for node in cluster.nodes], outer, str(cluster.network)


@pytest.mark.parametrize("host", [FIRST, "box.example"])
@pytest.mark.parametrize(
    ("own", "network"), [(FIRST, f"{FIRST}/32"), ("172.31.9.7", "172.31.9.0/24"), ("172.31.9.0", "172.31.8.0/23")]
)
def test_the_first_run_records_the_addresses_and_asks_once(cloud, capsys, host, own, network):
    cloud.rent(FIRST, own)
    init(host)
    assert cloud.hosts[FIRST].connections == 0
    cluster = record()
    assert facts(cluster) == facts() == ([own], [host], network)
    assert (f"nodes.admin-1.address: {own}" in capsys.readouterr().err) == (own != FIRST)
    SshDriver(cluster).create(lambda *_: None)
    text = cluster.path.read_text()
    record()
    assert (cluster.path.read_text(), len(cloud.questions), config.check("one").findings) == (text, 1, ())


@pytest.mark.parametrize("words", [["cluster", "--skip", "verify"], ["node", "replace", "admin-1", "--yes", "one"]])
def test_a_command_continues_with_the_own_address(cloud, monkeypatch, words):
    def stop(made, *_):
        seen.append(made.node_pillar["admin-1"]["node"]["address"])
        raise RefusedError("far enough")

    seen = []
    monkeypatch.setattr("bootstrap.cli.cluster._execute", stop)
    monkeypatch.setattr("bootstrap.operations.node.start.run", lambda context, *_: stop(context.plan))
    cloud.rent(FIRST, "10.0.0.7")
    init()
    cli.main([*words, "--env", "one"])
    assert seen == facts()[0] == ["10.0.0.7"]


@pytest.mark.parametrize("host", [SECOND, "next.example"])
@pytest.mark.parametrize("old", [FIRST, "10.0.0.7"])
@pytest.mark.parametrize("own", [SECOND, "10.0.0.8"])
def test_a_replacement_writes_its_address_once(cloud, monkeypatch, host, old, own):
    def stop(context, *_):
        seen.append(facts(context.cluster)[:2])
        raise RefusedError("far enough")

    seen, words = [], ["node", "replace", "admin-1", "--env=one", "--yes=one", f"--address={host}"]
    monkeypatch.setattr("bootstrap.operations.node.start.run", stop)
    cloud.rent(FIRST, old)
    cloud.rent(SECOND, own)
    init()
    before = record().path.read_text()
    assert (cli.main([*words, "--plan"]), config.locate("one").read_text()) == (0, before)
    cli.main(words)
    cli.main(words)
    assert seen == [([own], [host])] * 2
    assert facts()[:2] == seen[0]


def test_a_replacement_needs_the_new_key_if_the_topology_has_the_old_one(cloud):
    old, new = (f"SHA256:{letter * 43}" for letter in "AB")
    init(FIRST, f"--host-key={FIRST}={old}")
    with pytest.raises(UsageError, match="host key of the old admin-1"):
        new_machine.prepare(config.load("one"), ["admin-1"], SECOND, "")
    cluster, _ = new_machine.prepare(config.load("one"), ["admin-1"], SECOND, new)
    assert (ssh_access.given_keys(cluster), facts(cluster)[1]) == ({"admin-1": (new,)}, [SECOND])


@pytest.mark.parametrize("address", ["a b", "10.0.0.300", "{x: 1}", "10.0.0.[1:2]", "::1"])
def test_a_bad_address_changes_no_file(cloud, address):
    init()
    before = config.locate("one").read_text()
    assert cli.main(["node", "replace", "admin-1", "--env=one", "--yes=one", f"--address={address}"]) == 2
    assert config.locate("one").read_text() == before


def test_a_preview_writes_nothing(cloud):
    cloud.rent(FIRST, "10.0.0.7")
    init()
    cluster, lines = new_hosts.preview(config.load("one"), Report())
    assert (facts(cluster)[0], len(lines), facts()[0]) == (["10.0.0.7"], 3, [FIRST])


@pytest.mark.parametrize("host", [SECOND, "next.example"])
@pytest.mark.parametrize(
    ("own", "network"), [([FIRST, SECOND], f"{FIRST}/32"), (["10.0.0.7", "10.0.77.8"], "10.0.0.0/24")]
)
def test_a_later_host_never_widens_the_network(cloud, host, own, network):
    cloud.rent(FIRST, own[0])
    cloud.rent(SECOND, own[1])
    init()
    record()
    edit("compact: true}", f"compact: true}}\n  agent-1: {{address: {host}, roles: [docker, mesos-agent]}}")
    SshDriver(record()).create(lambda *_: None)
    assert (facts(), len(cloud.questions)) == ((own, [FIRST, host], network), 2)


def test_a_silent_host_does_not_stop_the_others(cloud):
    cloud.rent(FIRST, "10.0.0.7")
    init(FIRST, "--agent", SECOND)
    assert facts(record()) == facts() == (["10.0.0.7", SECOND], [FIRST, SECOND], "10.0.0.0/24")


def test_a_host_that_is_set_up_keeps_its_address(cloud):
    cloud.rent(FIRST, "10.0.0.7")
    (cloud.folder / FIRST / "ca").touch()
    init()
    assert facts(record())[0] == facts()[0] == [FIRST]
    with pytest.raises(RefusedError, match="is set up"):
        record(replaced=["admin-1"])


def test_an_unconfirmed_host_runs_nothing(cloud, monkeypatch):
    cloud.rent(FIRST, "10.0.0.7")
    init()
    monkeypatch.setattr(terminal, "confirmed", lambda *_: False)
    with pytest.raises(HostKeyError):
        record()
    assert cloud.hosts[FIRST].commands == []


@pytest.mark.parametrize("options", [{"replaced": ["admin-1"]}, {"anew": Record()}, {}])
def test_only_a_replacement_may_have_another_key(cloud, options):
    cloud.rent(FIRST, "10.0.0.7")
    cloud.rent(SECOND, "10.5.0.8")
    init()
    record()
    known = paths.state_path("one") / "ssh/known_hosts"
    before = known.read_text()
    edit(FIRST, SECOND)
    record(**options)
    assert (facts()[0], known.read_text()) == (["10.5.0.8" if options else "10.0.0.7"], before)


def test_two_hosts_with_one_own_address_are_rejected(cloud):
    cloud.rent(FIRST, "10.0.0.7")
    cloud.rent(SECOND, "10.0.0.7")
    init(FIRST, "--agent", SECOND)
    with pytest.raises(UsageError) as raised:
        record()
    assert "is taken by" in raised.value.cause
    assert facts()[0] == [FIRST, SECOND]


@pytest.mark.parametrize(("route", "first"), [(FIRST, FIRST), ("", "10.19.0.5")])
def test_the_default_route_comes_before_the_anchor_of_a_floating_address(route, first):
    out = f"addresses: 127.0.0.1 172.17.0.1 10.19.0.5 {FIRST}\nroute: {route}\narrival: 10.19.0.5\n"
    assert str(own_address.read(out).addresses[0]) == first


def test_an_alias_stays_when_the_own_address_is_recorded(cloud):
    cloud.rent(FIRST, "172.31.9.7")
    Path("config").write_text(f"Host my_box\nHostName {FIRST}\n")
    init("my_box", "--ssh-config", "config")
    assert facts(record()) == facts() == (["172.31.9.7"], ["my_box"], "172.31.9.0/24")
