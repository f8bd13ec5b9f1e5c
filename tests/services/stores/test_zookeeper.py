"""Damage the files of real members of ZooKeeper, and follow the advice."""

import random
import re
import shlex
import subprocess
from contextlib import contextmanager

import pytest
from harness.waiting import eventually
from kazoo.client import KazooClient
from labs.store_lab import KINDS, StoreLab, damage
from real_servers import small_zookeeper
from stand_ins.failed_start import error_of

from bootstrap.base import paths
from bootstrap.base.errors import RefusedError, UnreachableError, UsageError
from bootstrap.phases.live import marks

pytestmark = [pytest.mark.services, pytest.mark.nightly]
LOGS, SNAPSHOTS = "zookeeper-log/version-2/log.*", "zookeeper/version-2/snapshot.*"
OURS = re.findall(
    r"(?m)^-.*(?:Diagnostic|AbortVM|Coredump).*", (paths.SALT / "zookeeper/files/jvm.options").read_text()
)


class Ensemble(StoreLab):
    store, snapshot_after = "zookeeper", 100_000

    def __init__(self, monkeypatch, members=1):
        self.jars = small_zookeeper.class_path()
        super().__init__(monkeypatch, members)
        monkeypatch.setattr(marks, "session_of", lambda *_: self.session())
        self.written = []

    def launch(self, node, log):
        own = self.folder / node
        lines = [f"dataDir={own}/zookeeper", f"dataLogDir={own}/zookeeper-log", "tickTime=2000", "initLimit=30"]
        lines += ["syncLimit=30", "clientPort=2181", f"clientPortAddress={self.addresses[node]}", "preAllocSize=256"]
        lines += ["admin.enableServer=false", "4lw.commands.whitelist=mntr", f"snapCount={self.snapshot_after}"]
        lines += [f"server.{name[1]}={address}:2888:3888" for name, address in self.addresses.items()]
        (own / "zoo.cfg").write_text("\n".join(lines))
        (own / "zookeeper/myid").write_text(node[1])
        options = ["-Xmx64m", *small_zookeeper.OPTIONS, *shlex.split(" ".join(OURS))]
        main = ["-cp", self.jars, small_zookeeper.MAIN, "zoo.cfg"]
        return subprocess.Popen(["java", *options, *main], cwd=own, stdout=log, stderr=log)

    @contextmanager
    def session(self, node="n1"):
        client = KazooClient(f"{self.addresses[node]}:2181", timeout=40)
        client.start(120)
        try:
            yield client
        finally:
            client.stop()
            client.close()

    def write(self):
        self.serve()
        with self.session() as client:
            self.written += [client.create("/a/", b"x" * 500, sequence=True, makepath=True)[3:] for _ in range(40)]
        assert all(self.read(node) == self.written for node in self.nodes)

    def read(self, node="n1"):
        with self.session(node) as client:
            client.sync("/")
            return sorted(client.get_children("/a")) if client.exists("/a") else []

    def harm(self, node, pattern, kind):
        self.stop(node)
        damage(file := self.files(node, pattern)[-1], kind)
        assert not self.start(node)
        error = error_of(self.cluster, self.unit, self.log(node).splitlines())
        assert error.next_step.startswith("bootstrap recovery --store zookeeper")
        return file


def test_one_of_three_copies_the_others(monkeypatch):
    with Ensemble(monkeypatch, 3) as lab:
        for pattern, kind in [*((LOGS, kind) for kind in KINDS), ("zookeeper/version-2/currentEpoch", "shortened")]:
            lab.write()
            others = lab.processes["n2"], lab.processes["n3"]
            assert not lab.follow(lab.harm("n1", pattern, kind))
            assert lab.read() == lab.written
            assert others == (lab.processes["n2"], lab.processes["n3"])


def test_the_journal_alone_names_the_damage_of_a_member(monkeypatch):
    with Ensemble(monkeypatch, 3) as lab:
        lab.write()
        lab.harm("n1", LOGS, "changed")
        log = lab.launch("n1", subprocess.PIPE).communicate(timeout=300)
        assert b"Unexpected exception, exiting abnormally" in log[1]
        error = error_of(lab.cluster, lab.unit, (log[1] + log[0]).decode().splitlines())
        assert error.cause.startswith("the store of zookeeper is damaged on n1")


def test_two_of_three_get_the_longest_history_also_after_an_interruption(monkeypatch):
    def cut(node, command):
        if node == "n3" and " aside " in command:
            raise UnreachableError("cut")

    with Ensemble(monkeypatch, 3) as lab:
        lab.write()
        files = lab.harm("n1", LOGS, "shortened"), lab.harm("n3", LOGS, "changed")
        eventually(lambda: not lab.serving(), 120, "one member still serves")
        lab.away = {"n2"}
        with pytest.raises(RefusedError, match="n2 are unknown"):
            lab.recover(yes=True)
        lab.away = set()
        with pytest.raises(UsageError, match="history on n2"):
            lab.recover()
        assert not lab.recover(plan=True)
        assert not list(lab.folder.rglob("set-aside-*"))
        lab.before_command = cut
        assert lab.recover(yes=True)
        lab.before_command = lambda *_: None
        assert lab.follow(files[1])
        lab.write()


@pytest.mark.parametrize("kind", KINDS)
def test_a_single_one_keeps_the_writes_before_the_fault(monkeypatch, kind):
    with Ensemble(monkeypatch) as lab:
        lab.write()
        assert "No later change is known" in lab.follow(lab.harm("n1", SNAPSHOTS, kind))
        lab.write()
        assert "All later changes are lost" in lab.follow(lab.harm("n1", LOGS, kind))
        kept = lab.read()
        assert kept == lab.written[: len(kept)]
        assert len(kept) in ((40,) if kind == "missing" else range(55, 65))
        assert "igest" not in "".join(re.findall(r".*(?:WARN|ERROR).*", lab.log("n1")))


@pytest.mark.parametrize("kind", ["missing", "shortened"])
def test_zookeeper_itself_accepts_a_log_without_its_end(monkeypatch, kind):
    with Ensemble(monkeypatch) as lab:
        lab.write()
        lab.harm("n1", LOGS, kind)
        lab.processes["n1"] = lab.launch("n1", subprocess.DEVNULL)
        lab.serve()
        assert len(lab.read()) < len(lab.written)


def test_a_running_one_writes_new_files_from_its_memory(monkeypatch):
    with Ensemble(monkeypatch) as lab:
        lab.snapshot_after = 10_000
        for kind in KINDS:
            lab.write()
            assert not lab.found("n1")
            damage(lab.files("n1", LOGS)[-1], kind)
            assert lab.found("n1")
            assert not lab.follow()
            lab.stop("n1")
        lab.write()


def test_without_any_usable_file_it_starts_empty(monkeypatch):
    with Ensemble(monkeypatch) as lab:
        lab.write()
        assert "start empty" in lab.follow(lab.harm("n1", LOGS, "missing"), lab.harm("n1", SNAPSHOTS, "changed"))
        assert not lab.read()


def test_crashes_under_load_are_no_damage(monkeypatch):
    chance = random.Random(88)
    with Ensemble(monkeypatch, 3) as lab:
        lab.snapshot_after = 500
        lab.write()
        for _ in range(8):
            victim, other = chance.sample(lab.nodes, 2)
            with lab.session(other) as client:
                writes = [client.set_async("/a", b"y" * 2000) for _ in range(3000)]
                chance.choice(writes[:1000]).wait(120)
                lab.processes[victim].kill()
                lab.stop(victim)
                assert not lab.found(other)
                lab.serve()
            assert not any(map(lab.found, lab.nodes))
