"""`bootstrap cluster` moves roles. Lock, shared state and guards are real; what would change a service is noted."""

import json
import socket
from functools import cache
from types import SimpleNamespace

import pytest
import yaml
from labs import growing
from stand_ins.folder_nodes import FolderNodes, LocalScript

from bootstrap import cli
from bootstrap.base import paths, process
from bootstrap.base.errors import ExitStatus, MachinesError
from bootstrap.cli.shared import fresh, login
from bootstrap.drivers import Created
from bootstrap.operations import address
from bootstrap.operations.growth import carrying, checks, retiring, vacating
from bootstrap.phases import Context, custody, execute, presence
from bootstrap.phases.live import index, members
from bootstrap.ssh import folder_copy
from bootstrap.state import shared_files
from bootstrap.topology import ensemble_record, pure_yaml

ALL = "cluster --accept-downtime ingress"


class Site(FolderNodes):
    nodes = ()

    def __init__(self, folder, capsys):
        super().__init__(folder / "nodes")
        self.capsys, self.file, self.document = capsys, folder / "lab" / "cluster.yaml", growing.one_host("172.30.99")
        self.done, self.fails, self.apps, self.data = [], set(), [], []
        self.certificates = set()
        self.file.parent.mkdir()

    def write_ssh_config(self):
        """Folders need none."""

    def do(self, what):
        for words in [words for words in self.fails if words in what]:
            self.fails.remove(words)
            raise MachinesError(words)
        self.done.append(what)

    def apply(self, context, phase):
        if phase.name == "salt":
            context.share_state()
            self.certificates.add(frozenset(context.plan.certificates.get("control-2", ())))
            self.do(f"salt from {context.cluster.with_role('admin')[0].name}")
        if phase.name == "mesos-master":
            self.do(f"quorum {context.plan.pillar['mesos']['quorum']}")
        if phase.name == "zookeeper":
            self.do(f"ensemble {[each['id'] for each in context.plan.pillar['zookeeper']['ensemble']]}")
            ensemble_record.keep(context.cluster)

    def bootstrap(self, command):
        self.file.write_text(yaml.safe_dump(self.document))
        status = cli.main([*command.split(), "--env", str(self.file), "--json"])
        return status, self.capsys.readouterr().out


def giving(value):
    return lambda *_, **__: value


@pytest.fixture
def site(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    made, run, read, cached = Site(tmp_path, capsys), execute._run, pure_yaml.read, cache(pure_yaml.read)

    def noted(phase, *others):
        is_real = phase.function or phase.kind == "machines"
        return run(phase if is_real else execute.replace(phase, function=made.apply), *others)

    scheduler = SimpleNamespace(applications=giving(made.apps), with_data=giving(made.data))
    for owner, name, value in (
        *((socket.socket, name, lambda *_: pytest.fail("no node has a network")) for name in ("connect", "connect_ex")),
        (execute, "_run", noted),
        (pure_yaml, "read", lambda path, name: (read if path == made.file else cached)(path, name)),
        (Context, "hosts", made),
        (Context, "driver", SimpleNamespace(create=giving(Created((), {})), machines=giving(()))),
        (custody, "Dialogue", lambda _env, _machines, node, text: LocalScript(made.moved(node, text))),
        (retiring, "_run", lambda _, node, script, what: made.do(f"{node}: {what.removeprefix('cannot ')}\n{script}")),
        (vacating, "apply_all", lambda _, _phase, nodes, sls: made.do(f"{sls[-1]} on {nodes[0]}") or {}),
        (folder_copy, "copy", lambda _, folder, _old, new: made.do(f"copy {folder} to {new}")),
        (members, "serving", lambda context, role: {node.name: True for node in context.cluster.with_role(role)}),
        *(
            (checks, "Scheduler", giving(scheduler)),
            (vacating, "_agents", giving([])),
            (presence, "find_dead", giving({})),
        ),
        *((index, name, giving(None)) for name in ("vacate", "take_votes", "forget")),
        *((address, "follow", giving(None)), (fresh, "ensure", giving(None)), (login, "ensure", giving(""))),
        *(
            (vacating, "resume", giving({})),
            (carrying, "apply_all", giving({})),
            (process.ALL, "interrupt", giving(None)),
        ),
    ):
        monkeypatch.setattr(owner, name, value)
    shared_files.put(paths.state_dir("lab"), "ssh/known_hosts", b"")
    assert made.bootstrap("cluster")[0] == ExitStatus.OK
    made.done.clear()
    made.certificates.clear()
    growing.grow(made.document)
    return made


def test_all_roles_leave_although_the_run_fails_again_and_again(site):
    site.fails = {"[1, 2, 3]", "quorum 2", "[2, 3, 4]", "salt from control-1"}
    statuses = [site.bootstrap(ALL)[0] for _ in range(5)]
    assert statuses == [MachinesError.status] * 4 + [ExitStatus.OK]
    lines = [each.partition("\n")[0] for each in site.done]
    order = [
        *("ensemble [1, 2]", "ensemble [1, 2, 3]", "ensemble [1, 2, 3, 4]", "admin-1: stop registry"),
        *("copy /var/lib/docker-registry to control-2", "admin-1: stop mesos-master"),
        *("copy /var/lib/mesos/master/replicated_log to control-3", "quorum 2"),
        *("mesos-agent.data on admin-1", "admin-1: stop console", "admin-1: stop zookeeper"),
        *("ensemble [2, 3, 4]", "admin-1: stop admin", "salt from control-1", "admin-1: delete our secrets"),
    ]
    assert sorted(order, key=lines.index) == order
    assert len(site.certificates) == 1, "each new certificate restarts services"
    copies = [line for line in lines if line.startswith("copy")]
    assert len(set(copies)) == len(copies), "an old copy has replaced newer data"
    assert "ensemble [1, 2, 3, 4]" not in lines[lines.index("admin-1: stop zookeeper") :]
    stopped, deleted = (set(each.replace(";", " ").split()) for each in site.done[-2:])
    assert {"salt-master", "registry-garbage.timer", "elasticsearch-exporter.service"} <= stopped
    assert {"/etc/zookeeper", "/var/lib/utopia/shared-state"} <= deleted
    assert not {"rsyslog.service", "docker.service", "/etc/log-shipper", "/var/cache/salt"} & (stopped | deleted)
    ran, planned = (json.loads(site.bootstrap(command)[1])["phases"] for command in ("cluster", "plan"))
    assert {each["name"] for each in ran} == {each["name"] for each in planned}


def test_the_log_has_all_stages(site):
    site.fails = {"[1, 2, 3]"}
    site.bootstrap(ALL)
    log = (paths.state_dir("lab") / "run.log").read_text()
    assert (log.count("[preflight] on"), log.count("[zookeeper] on")) == (1, 2)


def test_nothing_moves_without_consent_or_in_a_partial_run(site):
    site.data.append(("admin-1", "shop/db"))
    known = {"key": "add-host", "value": "db.shop:172.30.99.10"}
    site.apps.append({"id": "/shop/web", "container": {"docker": {"parameters": [known]}}})
    status, text = site.bootstrap("cluster")
    assert status == ExitStatus.REFUSED
    assert all(words in text for words in ("--accept-downtime shop/db", "users know only admin-1", "of shop/web"))
    site.document["nodes"]["control-1"]["roles"].remove("admin")
    site.document["nodes"]["admin-1"]["roles"].append("admin")
    status, text = site.bootstrap("cluster --only salt,zookeeper")
    assert (status, "needs stages" in text, site.done) == (ExitStatus.REFUSED, True, [])
    first = json.loads(site.bootstrap("plan")[1])["stages"][0]
    assert first == {"name": "join-control-1", "summary": "zookeeper to control-1"}


@pytest.fixture
def pair(site, monkeypatch):
    """Return the site with a registry on control-1, its admin node, and on control-2, which has the second backups."""
    assert site.bootstrap(ALL)[0] == ExitStatus.OK
    for name in ("given-backup-password", "given-backup-s3"):
        shared_files.put(paths.state_dir("lab"), f"secrets/{name}", b"a-long-enough-key:of-the-test")
    site.document.setdefault("settings", {})["utopia-backup"] = {"destination": "s3:https://s3.example.com/backups"}
    site.document["nodes"]["control-1"]["roles"].append("registry")
    status, text = site.bootstrap(ALL)
    assert status == ExitStatus.OK, text
    site.lag = ""
    monkeypatch.setattr(carrying.registries, "obstacle", lambda *_: site.lag)
    site.done.clear()
    return site


def move(site, role, old, new=""):
    site.document["nodes"][old]["roles"].remove(role)
    if new:
        site.document["nodes"][new]["roles"].append(role)


def named(site, word):
    """Return the steps whose script has a word."""
    found = (each for each in site.done if word in each.replace(";", " ").split())
    return [each.partition("\n")[0] for each in found]


@pytest.mark.parametrize(("old", "new"), [("control-1", ""), ("control-2", ""), ("control-2", "control-3")])
def test_the_second_backup_service_and_its_secrets_leave_with_a_registry(pair, old, new):
    move(pair, "registry", old, new)
    pair.lag = "it has not yet copied 1 of them"
    status, text = pair.bootstrap(ALL)
    assert (status, pair.lag in text, named(pair, "utopia-registry.service")) == (ExitStatus.REFUSED, True, [])
    assert not named(pair, "utopia-backup.service")
    pair.lag = ""
    assert pair.bootstrap(ALL)[0] == ExitStatus.OK
    assert [each for each in pair.done if each.startswith("copy")] == [
        f"copy /var/lib/docker-registry to {new}"
    ] * bool(new)
    assert {each.partition(":")[0] for each in named(pair, "utopia-backup.service")} == {"control-2"}
    stop = next(each for each in pair.done if "utopia-backup.service" in each)
    assert "salt from control-1" in pair.done[pair.done.index(stop) :], "both services would write"
    for secrets in ("/etc/utopia-backup", "/var/lib/utopia-backup/admin-files"):
        assert named(pair, secrets) == ["control-2: delete our secrets"]
    pair.done.clear()
    assert (pair.bootstrap("cluster")[0], named(pair, "utopia-backup.service")) == (ExitStatus.OK, [])


def test_a_former_admin_node_keeps_the_second_backup_service(pair):
    move(pair, "admin", "control-1", "control-2")
    status, text = pair.bootstrap(ALL)
    assert status == ExitStatus.OK, text
    copy = pair.done.index("copy /var/lib/utopia-backup to control-2")
    before, after = (SimpleNamespace(done=each) for each in (pair.done[:copy], pair.done[copy:]))
    assert named(before, "utopia-backup.service") == ["control-2: stop backup", "control-1: stop admin"]
    assert named(after, "utopia-backup.service") == named(after, "/etc/utopia-backup") == []
    assert named(after, "/var/lib/utopia/shared-state") == ["control-1: delete our secrets"]
