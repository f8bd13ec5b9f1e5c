"""The fence of a container with data, with real packets through the real kernel."""

from __future__ import annotations

import json
import os
import select
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest
from harness.node_programs import imported
from harness.waiting import eventually
from labs.links_network import AGENT, EDGE, FAR, SECONDS, SETTINGS, LinksNetwork
from labs.node_network import HOSTS

from bootstrap.base import engine
from services.agent.executor.docker import data, fence, links
from services.agent.executor.docker.client import DockerClient
from services.agent.executor.docker.run import RunSettings
from services.agent.executor.docker.task import DockerTask
from services.agent.executor.task import TaskError
from utopia_lib.readers.docker import Network

pytestmark = pytest.mark.services

DATABASE, MAC, LEASE = "172.17.0.10", "02:00:00:00:00:10", 3
OTHERS = ("control", "far", "edge")


@pytest.fixture(scope="module")
def network(tmp_path_factory):
    wanted = {"nft": "nftables", "iptables": "iptables", "ip": "iproute2"}
    engine.install(wanted, lambda _node, _text: None, why="packet rules are tested with real packets")
    made = LinksNetwork(tmp_path_factory.mktemp("fence"))
    try:
        made.make()
        made.container("db", DATABASE)
        made.answer("db", 5432, "confirmed")
        yield made
    finally:
        made.remove()


class Host:
    """An agent with a database. The test runs the executor's rounds, so a host that it leaves alone is frozen."""

    def __init__(self, network, folder, thread, descriptor):
        self.network, self.folder, self._thread = network, folder, thread
        self._fence = fence.Fence(descriptor, MAC)
        self.configure()

    def configure(self, schedulers=(HOSTS["control"],), agents=(AGENT, FAR), edges=(EDGE,)):
        urls = [f"https://{each}:8081" for each in schedulers]  # nothing listens: the control plane is down
        self._write("config", SETTINGS | {"schedulers": urls, "agents": agents, "edges": edges})

    def cables(self, state, hosts=OTHERS):
        self.network.run("switch", "; ".join(f"ip link set {each} {state}" for each in hosts))

    def hears(self, *wanted, answered=True):
        self._write("linked", wanted)
        self._write("status", {"heard": time.monotonic(), "answered": answered})

    def round(self):
        self._thread.submit(self._fence.round).result()
        return self.serves()

    def serves_beyond_a_lease(self):
        end = time.monotonic() + LEASE + 1
        return all(self.round() for _ in iter(lambda: time.monotonic() < end, False))

    def serves(self, client="agent", address=DATABASE):
        with self.network._socket(client) as connection:
            return confirms(connection, (address, 5432))

    def _write(self, name, document):
        (self.folder / name).write_text(json.dumps(document))


def confirms(connection, target=None):
    connection.settimeout(1)
    try:
        if target:
            connection.connect(target)
            connection.settimeout(5)  # the kernel has let it in, but a program answers
        connection.send(b"write")
        return connection.recv(100) == b"confirmed"
    except TimeoutError:
        return False


@pytest.fixture
def host(network, tmp_path, monkeypatch):
    for name, file in {"_SETTINGS": "config", "_STATUS": "status", "_LINKED": "linked"}.items():
        monkeypatch.setattr(links, name, tmp_path / file)
    short = {"LEASE_SECONDS": LEASE, "_ANSWER_SECONDS": 0.3, "_SETTLE_SECONDS": 0, "_ALONE": tmp_path / "alone"}
    for name, value in short.items():
        monkeypatch.setattr(fence, name, value)
    network.run("db", "nft flush ruleset")
    network.run("agent", "ip neighbour flush all")
    with (
        Path(f"/run/netns/{network.name('agent')}").open() as outside,
        Path(f"/run/netns/{network.name('db')}").open() as inside,
        ThreadPoolExecutor(1, initializer=os.setns, initargs=(outside,)) as thread,
    ):
        made = Host(network, tmp_path, thread, inside.fileno())
        yield made
        made.cables("up")


@pytest.mark.parametrize("fault", ["cut off", "own link down", "frozen"])
def test_nothing_is_confirmed_until_a_scheduler_wants_the_instance_again(host, fault):
    assert host.round()
    kept = host.network.dial("agent", DATABASE, 5432)
    if fault == "cut off":
        host.cables("down")
    elif fault == "own link down":
        host.network.run("agent", "ip link set eth0 down")
    eventually(lambda: not (host.serves() if fault == "frozen" else host.round()), SECONDS, "it still serves")
    assert not confirms(kept)
    assert host.serves("db", "127.0.0.1"), "its health check must pass"
    host.hears(MAC)  # an answer from before the return
    host.cables("up")
    host.network.run("agent", "ip link set eth0 up; ip neighbour flush all")
    assert not any([host.round(), host.round()])
    host.hears(MAC, answered=False)  # utopia-links has restarted with its old feed
    assert not host.round()
    host.hears()  # the data has moved
    assert not host.round()
    host.hears(MAC)
    assert host.round()

    def is_answered():
        """TCP repeats the write after ever longer pauses, so the lease must last until it does."""
        host.hears(MAC)
        return host.round() and select.select([kept], [], [], 0)[0]

    eventually(is_answered, SECONDS, "the waiting write gets no answer")
    assert kept.recv(100) == b"confirmed"


@pytest.mark.parametrize("alive", OTHERS)
def test_a_refusal_of_any_one_host_is_enough(host, alive):
    host.cables("down", [each for each in OTHERS if each != alive])
    assert host.serves_beyond_a_lease()


@pytest.mark.parametrize(
    "topology",
    [{"schedulers": [AGENT]}, {"agents": [AGENT, HOSTS["control"]], "edges": [HOSTS["control"]]}],
    ids=["the only scheduler is here", "two hosts"],
)
def test_there_is_no_fence_where_it_would_only_harm(host, topology):
    assert host.round()
    host.configure(**topology)
    host.cables("down")
    assert host.round()
    assert host.network.run("db", "nft list ruleset").stdout == ""


def test_an_operator_lets_the_last_host_serve(host):
    host.cables("down")
    eventually(lambda: not host.round(), SECONDS, "it still serves")
    (host.folder / "alone").touch()
    assert host.round()


@pytest.mark.parametrize("network_of", ["db", "agent"])
def test_only_a_network_of_its_own_gets_the_rules(host, network_of):
    """The second container has the network of its host."""
    words, ended = ["ip", "netns", "exec", host.network.name(network_of), "sh", "-c", "echo; read x"], threading.Event()
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as first:
        first.stdout.readline()
        keeping = host._thread.submit(fence.keep, first.pid, MAC, ended)

        def has_rules():
            return "utopia-fence" in host.network.run(network_of, "nft list tables").stdout

        try:
            eventually(lambda: keeping.done() or has_rules(), SECONDS, "no rules")
        finally:
            ended.set()
        keeping.result()
        assert has_rules() == (network_of == "db")


class Engine(DockerClient):
    """Its container is one process in the database's network, which exits with 0 after a stop."""

    def __init__(self, network, folder):
        super().__init__("true", str(folder / "no-socket"), "db")
        self._words, self.stops = ["ip", "netns", "exec", network.name("db"), "sh", "-c", "echo; read x; true"], []

    def start(self, *_):
        self._first = subprocess.Popen(self._words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        with self._first.stdout as output:
            output.readline()
        return self._first

    def inspect(self):
        facts = {"pid": self._first.pid, "networks": [Network("bridge", DATABASE, MAC)], "stop_signal": "", "id": "db"}
        return SimpleNamespace(**facts, running=self._first.poll() is None, started=1)

    def stop(self, grace):
        self.stops.append(grace)
        self._first.stdin.close()


def test_a_writer_that_gets_no_rules_is_stopped_within_a_lease(host, monkeypatch):
    monkeypatch.setattr(fence, "_RULES", "add table nonsense t%d")
    monkeypatch.setattr(data, "is_written", lambda _: True)
    monkeypatch.setattr(DockerTask, "_running", lambda *_: None)
    info = {"task_id": {"value": "t"}, "container": {"type": "DOCKER", "docker": {"image": "db"}}}
    info["command"], engine = {"shell": False}, Engine(host.network, host.folder)
    task = DockerTask(info, engine, RunSettings("db", str(host.folder)), 600)
    with pytest.raises(TaskError, match=r"no packet rules that protect its data \(nft failed: .*bootstrap status"):
        task.run(lambda _: None)
    assert engine.stops == [LEASE]


@pytest.mark.parametrize("works", [True, False])
def test_the_agents_proof_checks_the_rules_and_leaves_none(host, works):
    root, steps = host.folder, imported("node_steps")
    for folder in ("etc/utopia-links", "run/utopia-links", "usr/sbin"):
        (root / folder).mkdir(parents=True)
    (root / "etc/utopia-links/config.json").touch()
    (root / "run/utopia-links/status.json").write_text(json.dumps({"at": time.monotonic(), "faults": []}))
    (root / "usr/sbin/nft").symlink_to("/usr/sbin/nft" if works else "/bin/false")
    settings, found = steps.Settings("agent", AGENT, "lab", 0, 0, [], False, root=str(root)), steps.Findings()
    host._thread.submit(imported("agent_steps").run, settings, found).result()
    assert found.problems.keys() - {"engine"} == (set() if works else {"fence"})
    assert "utopia-proof" not in host.network.run("agent", "nft list tables").stdout


def test_only_writers_of_data_are_fenced():
    volumes = [("/var/lib/utopia-data/shop/db", "RW"), ("/var/lib/utopia-data/shop/db", "RO"), ("/srv/shop/db", "RW")]
    found = [data.is_written({"volumes": [{"host_path": path, "mode": mode}]}) for path, mode in volumes]
    assert found == [True, False, False]
