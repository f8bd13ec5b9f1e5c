"""Damage the files of a real Prometheus, and follow the advice."""

import json
import subprocess
import time
import urllib.request

import pytest
from harness.waiting import eventually
from labs.store_lab import KINDS, StoreLab, damage
from real_servers import small_prometheus
from stand_ins.failed_start import error_of

from bootstrap.base import engine
from bootstrap.health import alerts

pytestmark = [pytest.mark.services, pytest.mark.nightly]
WAL = "prometheus/metrics2/wal/0*"
PAST = {"older": 200, "newer": 200}


class Metrics(StoreLab):
    """During each `collect`, a rule writes a series into a new segment."""

    store = "prometheus"

    def __init__(self, monkeypatch):
        engine.install({"prometheus": "prometheus"}, lambda *_: None, why="its files are damaged")
        super().__init__(monkeypatch)
        self.address, self.data = f"{self.addresses['n1']}:9090", self.folder / "n1/prometheus/metrics2"
        monkeypatch.setattr(alerts, "_ready", lambda *_: "" if small_prometheus._ready(self.address) else "down")
        (self.folder / "config.yml").write_text("{global: {evaluation_interval: 20ms}, rule_files: ['rules*']}")

    def add_past(self):
        """Add a block for each name of PAST. With them, later starts move the WAL into a checkpoint."""
        for days, name in zip((5, 2), PAST, strict=True):
            start = (int(time.time()) // 86400 - days) * 86400
            small_prometheus._store({name: [(start + n, n * n) for n in range(200)]}, self.folder / "past", self.data)

    def launch(self, node, log):
        words = ["--config.file=config.yml", f"--storage.tsdb.path={self.data}", f"--web.listen-address={self.address}"]
        return subprocess.Popen(["prometheus", *words], cwd=self.folder, stderr=log)

    def collect(self, name):
        rules = [{"record": name, "expr": "vector(1)"}]
        (self.folder / "rules").write_text(json.dumps({"groups": [{"name": "a", "rules": rules}]}))
        self.serve()
        eventually(lambda: self.counts().get(name, 0) >= 20, 120, "the rule writes nothing")
        self.stop("n1")
        (self.folder / "rules").unlink()

    def counts(self):
        with urllib.request.urlopen(f'http://{self.address}/api/v1/query?query={{__name__!=""}}[9d]') as answer:
            return {each["metric"]["__name__"]: len(each["values"]) for each in json.load(answer)["data"]["result"]}


@pytest.fixture
def lab(monkeypatch):
    with Metrics(monkeypatch) as made:
        yield made


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("segment", [1, 2])
def test_only_the_damaged_records_of_the_wal_are_lost(lab, kind, segment):
    for name in "abc":
        lab.collect(name)
    lab.add_past()
    damage(file := lab.files("n1", WAL)[segment], kind)
    assert not lab.start("n1")
    assert "recovery --store prometheus" in error_of(lab.cluster, lab.unit, lab.log("n1").splitlines()).next_step
    assert "damaged records of the WAL" in lab.follow(file)
    counts = lab.counts()
    assert (counts.pop("abc"[segment], 0) > 5) == (kind != "missing")
    assert counts.items() >= PAST.items()
    assert len(counts) == 4
    assert min(counts.values()) >= 20
    assert "corrupt" not in lab.log("n1")


@pytest.mark.parametrize("kind", KINDS)
def test_the_segments_outlive_their_checkpoint(lab, kind):
    lab.add_past()
    for name in "abc":
        lab.collect(name)
    damage(file := lab.files("n1", "prometheus/metrics2/wal/checkpoint.*/*")[0], kind)
    assert not lab.start("n1")
    assert lab.follow(file)
    assert lab.counts()["c"] >= 20


def test_prometheus_itself_fails_on_a_gap_and_deletes_what_follows_changed_bytes(lab):
    for name in "abc":
        lab.collect(name)
    file = lab.files("n1", WAL)[1]
    file.rename(lab.folder / "away")
    log = lab.launch("n1", subprocess.PIPE).communicate(timeout=120)[1].decode()
    assert "segments are not sequential" in log
    assert error_of(lab.cluster, lab.unit, log.splitlines()).cause.startswith("the store of prometheus is damaged")
    damage((lab.folder / "away").rename(file), "changed")
    lab.processes["n1"] = lab.launch("n1", subprocess.DEVNULL)
    lab.serve()
    assert "c" not in lab.counts()


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("name", ["index", "chunks/000001", "meta.json", "tombstones"])
def test_at_most_one_block_is_lost(lab, name, kind):
    lab.add_past()
    assert not lab.found("n1")
    damage(file := lab.files("n1", f"prometheus/metrics2/*/{name}")[0], kind)
    assert lab.start("n1")
    is_lost = name in ("index", "chunks/000001")
    assert ("Lost: the metrics from 20" in lab.follow(file)) == is_lost
    assert lab.counts() == ({"newer": 200} if is_lost else PAST)


def test_what_a_crash_leaves_is_no_damage(lab):
    lab.collect("a")
    file = lab.files("n1", WAL)[-1]
    with file.open("ab") as stream:
        stream.write(file.read_bytes()[:12])
    for name in "bc":
        lab.collect(name)
        assert not lab.found("n1")


def test_chunks_of_the_head_come_from_the_wal(lab):
    lab.collect("a")
    (file := lab.data / "chunks_head/000001").write_bytes(b"no head of chunks")
    assert not lab.follow(file)
    assert lab.counts()["a"] >= 20
