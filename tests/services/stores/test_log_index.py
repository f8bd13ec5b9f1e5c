"""Damage the files of real members of the log index, and follow the advice."""

import os
import shutil
from contextlib import suppress

import pytest
import yaml
from harness.waiting import eventually
from labs.store_lab import KINDS, StoreLab, damage
from real_servers.small_log_index import COMPONENT, JAVA, USER, SmallLogIndex

from bootstrap.phases.live import index, members

pytestmark = [pytest.mark.services, pytest.mark.nightly, pytest.mark.timeout(2400)]
SYSTEMCTL = """#!/bin/sh
case $4 in ExecStart) echo "{{ path={home}/bin/elasticsearch ; }}" ;; *) echo ES_JAVA_HOME={java} ;; esac
"""


class Index(StoreLab):
    store = "elasticsearch"

    def __init__(self, monkeypatch, count):
        super().__init__(monkeypatch, count)
        self.members, self.days = {node: SmallLogIndex() for node in self.nodes}, 0
        self.ask = self.members["n1"].ask
        monkeypatch.setattr(members, "serving", lambda *_: dict.fromkeys(filter(self._serves, self.nodes), False))
        monkeypatch.setattr(index, "ask", lambda _context, *request: self.ask(*request))

    def __exit__(self, *error):
        super().__exit__(*error)
        for member in self.members.values():
            member.stop()

    def form(self):
        for node, member in self.members.items():
            own = self.folder / node
            member.unpack()
            settings = yaml.safe_load((file := member.home / "config/elasticsearch.yml").read_text())
            del settings["discovery.type"]
            settings |= {"node.name": node, "path.data": str(own / "elasticsearch"), "transport.port": 9300}
            settings |= {"transport.host": self.addresses[node], "discovery.seed_hosts": list(self.addresses.values())}
            file.write_text(yaml.safe_dump(settings | {"cluster.routing.allocation.disk.threshold_enabled": False}))
            shutil.copy(COMPONENT / "files/log4j2.properties", member.home / "config")
            os.chown(own / "elasticsearch", USER, USER)
            for name in ("bin", "utopia"):
                (own / name).mkdir()
            (own / "bin/systemctl").write_text(SYSTEMCTL.format(home=member.home, java=JAVA))
            (own / "bin/systemctl").chmod(0o755)
            (own / "utopia/elasticsearch.forming").write_text(f"-Ecluster.initial_master_nodes={','.join(self.nodes)}")
        self.serve()
        for file in self.folder.glob("*/utopia/*.forming"):
            file.unlink()
        self.members["n1"].install_template()

    def launch(self, node, _log):
        options = " ".join(file.read_text() for file in self.files(node, "utopia/*.forming"))
        return self.members[node].launch(*options.removeprefix("FORMING=").split())

    def end(self, node):
        del self.processes[node]
        self.members[node].end()

    def _serves(self, node):
        if node in self.processes:
            assert self.processes[node].poll() is None, self.members[node].log()[-3000:]
        with suppress(OSError, AssertionError):
            return self.members[node].ask("GET", "/_cat/master?format=json&master_timeout=1s")

    def new_day(self):
        """Return the name and the folder of an index with two segments of ten lines."""
        self.days += 1
        name = f"applogs-2026-01-{self.days:02}"
        self.ask("PUT", f"/{name}", {"settings": {"merge.policy.floor_segment": "1b"}})  # or it merges them at once
        for _ in range(2):
            self.members["n1"].add([{"@timestamp": f"{name[8:]}T00:00:00Z", "message": "a line"}] * 10)
            self.await_green()
            self.ask("POST", f"/{name}/_flush")
        return name, f"elasticsearch/indices/{self.ask('GET', f'/_cat/indices/{name}?format=json')[0]['uuid']}/0"

    def await_green(self):
        def is_calm():
            health = self.ask("GET", "/_cluster/health")
            return health["status"] == "green" and not health["relocating_shards"]

        eventually(is_calm, 300, lambda: self.ask("GET", "/_cluster/allocation/explain"))

    def count(self, name="applogs-*"):
        self.await_green()
        return self.ask("GET", f"/{name}/_count")["count"]

    def harm(self, node, pattern, kind):
        damage(file := self.files(node, pattern)[-1], kind)
        return file


def test_a_single_member_keeps_each_readable_segment(monkeypatch):
    left = {("index/*.cfs", kind): 10 for kind in KINDS}
    left |= {("translog/*.tlog", "shortened"): 20, ("index/segments_*", "missing"): 0}
    with Index(monkeypatch, 1) as lab:
        lab.form()
        days, (whole, _), (gone, folder) = {case: lab.new_day() for case in left}, lab.new_day(), lab.new_day()
        lab.members["n1"].add([{"@timestamp": f"{whole[8:]}T00:00:00Z"}])  # only in the transaction log
        assert not lab.found("n1")
        lab.stop("n1")
        files = [lab.harm("n1", f"{shard}/{pattern}", kind) for (pattern, kind), (_, shard) in days.items()]
        shutil.rmtree(lab.folder / "n1" / folder)
        assert len(lab.found("n1")) == len(left)
        losses = lab.follow(*files)
        assert all(name in losses for name in (gone, *dict(days.values())))
        assert whole not in losses
        assert {case: lab.count(name) for case, (name, _) in days.items()} == left
        assert lab.count(whole) == 21

        before = lab.count()
        lab.stop("n1")
        for pattern in ("elasticsearch/_state/segments_*", "elasticsearch/_state/*.cfs"):
            content = lab.files("n1", pattern)[-1].read_bytes()
            for kind in KINDS:
                file = lab.harm("n1", pattern, kind)
                assert not lab.start("n1")
                file.write_bytes(content)
        assert "settings and templates" in lab.follow(lab.harm("n1", pattern, "changed"))
        assert lab.count() == before
        line = [{"@timestamp": "2026-02-01T00:00:00Z", "node": "n1"}]
        with pytest.raises(AssertionError, match="'status': 404"):  # shippers repeat such a line
            lab.members["n1"].add(line)
        lab.members["n1"].install_template()
        lab.members["n1"].add(line)


def test_three_members_lose_no_line(monkeypatch):
    with Index(monkeypatch, 3) as lab:
        lab.form()
        shards = [lab.new_day()[1] for _ in range(6)]
        assert not any(map(lab.found, lab.nodes))
        own = [shard for shard in shards if lab.files("n2", f"{shard}/index/*.cfs")]
        files = [lab.harm("n2", f"{shard}/index/*.cfs", kind) for shard, kind in zip(own[:3], KINDS, strict=True)]
        assert lab.ask("GET", "/_cluster/health")["status"] == "green"  # it does not notice
        assert not lab.follow(*files)
        assert lab.count() == 120
        for nodes, asks in ((["n3"], False), (["n2", "n3"], True)):
            lab.stop(*nodes)
            assert bool(lab.follow(*(lab.harm(n, "elasticsearch/_state/segments_*", "changed") for n in nodes))) == asks
            assert lab.count() == 120
