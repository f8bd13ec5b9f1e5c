"""Damage the replicated logs of real Mesos masters, and follow the advice. Weights stand for their content."""

import json
import subprocess
import urllib.request
from contextlib import suppress

import pytest
from harness import programs
from harness.waiting import eventually
from labs.store_lab import KINDS, StoreLab, damage
from real_servers.small_zookeeper import ZooKeeper

from bootstrap.artifacts import store as artifacts
from bootstrap.phases.live import members

pytestmark = [pytest.mark.services, pytest.mark.nightly]
LIBRARIES = ("libapr1", "libaprutil1", "libcurl4", "libsasl2-2", "libsasl2-modules", "libserf-1-1", "libsvn1")


@pytest.fixture(scope="module")
def around(tmp_path_factory):
    folder = tmp_path_factory.mktemp("masters")
    programs.install(LIBRARIES, "Mesos needs them")
    package = artifacts.ensure(["mesos-binary", "mesos"], lambda *_: None)["mesos"].path
    subprocess.run(["dpkg-deb", "--extract", package, folder / "root"], check=True)
    server = ZooKeeper(folder)
    server.start()
    yield folder / "root/usr/sbin/mesos-master", server.address
    server.stop()


class Masters(StoreLab):
    store = "mesos-master"

    def __init__(self, monkeypatch, around, count):
        super().__init__(monkeypatch, count)
        (self.program, self.zookeeper), self.written, real = around, set(), members.serving

        def serving(context, role):
            for node in list(self.processes):  # as systemd does: a leader exits if it loses its quorum
                self.start(node)
            return real(context, role) if role == self.store else {"zookeeper": True}

        monkeypatch.setattr(members, "operator", lambda *_: None)
        monkeypatch.setattr(members, "serving", serving)

    def launch(self, node, log):
        flags = {"ip": self.addresses[node], "hostname": self.addresses[node], "quorum": len(self.nodes) // 2 + 1}
        flags |= {"zk": f"zk://{self.zookeeper}/{self.folder.name}", "work_dir": self.folder / node / "mesos/master"}
        words = [f"--{flag}={value}" for flag, value in flags.items()]
        return subprocess.Popen([self.program, "--zk_session_timeout=4secs", *words], stderr=log)

    def write(self):
        """Add a weight, and check that the leader has exactly the `written` ones."""
        self.serve()
        self.written.add(role := f"r{len(self.written)}")
        opener, body = urllib.request.build_opener(urllib.request.ProxyHandler({})), [{"role": role, "weight": 2}]

        def stored():
            for node in self.serving():
                url = f"http://{self.addresses[node]}:5050/"
                with suppress(OSError):
                    if json.load(opener.open(f"{url}registrar(1)/registry", timeout=30)):
                        put = urllib.request.Request(f"{url}weights", json.dumps(body).encode(), method="PUT")
                        opener.open(put, timeout=30).close()
                        return {each["role"] for each in json.load(opener.open(f"{url}weights", timeout=30))}
            return None

        assert eventually(stored, 300, lambda: self.log("n1")[-2000:]) == self.written

    def harm(self, node, pattern, kind):
        self.stop(node)
        damage(file := self.files(node, f"mesos/master/replicated_log/{pattern}")[-1], kind)
        assert not self.start(node), (pattern, kind)
        return file


def test_each_damage_of_each_file_is_found(monkeypatch, around):
    with Masters(monkeypatch, around, 1) as lab:
        for _ in range(2):  # a start turns the log into a table
            lab.write()
            lab.stop("n1")
        for pattern in ("CURRENT", "MANIFEST-*", "*.log", "*.ldb"):
            content = lab.files("n1", f"mesos/master/replicated_log/{pattern}")[-1].read_bytes()
            for kind in KINDS:
                lab.harm("n1", pattern, kind).write_bytes(content)
                assert not lab.found("n1")
        lab.write()
        assert "Lost: the list of agents" in lab.follow(lab.harm("n1", "*.ldb", "changed"))
        lab.written.clear()
        lab.write()


def test_a_master_itself_accepts_a_missing_log(monkeypatch, around):
    with Masters(monkeypatch, around, 1) as lab:
        lab.write()
        lab.write()
        lab.harm("n1", "*.log", "missing")
        lab.processes["n1"] = lab.launch("n1", subprocess.DEVNULL)
        lab.written.clear()
        lab.write()


def test_three_copy_a_majority_or_the_last_intact_log(monkeypatch, around):
    with Masters(monkeypatch, around, 3) as lab:
        for node, kind in zip(lab.nodes, KINDS, strict=True):  # in the end, no first copy is left
            lab.write()
            assert not lab.follow(lab.harm(node, "*.log", kind))
        lab.write()
        assert "n2 has missed" in lab.follow(lab.harm("n1", "CURRENT", "missing"), lab.harm("n3", "*.log", "changed"))
        lab.write()
