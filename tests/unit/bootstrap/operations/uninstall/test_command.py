"""The command with its guards, on several hosts that are folders."""

import json
import subprocess
import sys
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from stand_ins.folder_host import FolderHost
from stand_ins.folder_nodes import FolderNodes, LocalScript

from bootstrap import cli, health
from bootstrap.base import many, paths, process, terminal
from bootstrap.base.errors import ExitStatus, OperatorError, UnreachableError
from bootstrap.health import status as health_status
from bootstrap.operations.uninstall import remote
from bootstrap.operations.uninstall.context import Leaving
from bootstrap.operations.uninstall.on_host import steps
from bootstrap.phases import Context, custody, execute
from bootstrap.state import journal, shared_files, state_folder
from bootstrap.topology import config, plan, release_record

CA = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
NODES = ("admin-1", "control-1", "agent-1")
PASSWORD = "secrets/given-backup-password"


class Lab(FolderNodes):
    def __init__(self, folder, file, capsys):
        super().__init__(folder)
        self.file, self.capsys, self.dead, self.calls = file, capsys, set(), []
        self.of = {node: FolderHost(folder / node) for node in NODES}
        self.state = paths.state_dir("lab")
        self.context = Context(plan.make(config.load(file)), print)
        for path, text in ((shared_files.CA, CA), (PASSWORD, "first"), ("ssh/known_hosts", "")):
            shared_files.put(self.state, path, text.encode())
        release_record.keep("lab", release_record.Record("0.4.0", "0.4.0"))
        state_folder.claim(self.context.cluster)
        for host in self.of.values():
            host.put({"/etc/utopia/ca.crt": CA})

    def each(self, nodes, work):
        return many.each(nodes, work, OperatorError, at_once=3)

    def call(self, _hosts, node, step, order):
        self.reach(node)
        self.calls.append(step)
        host = FolderHost(self.folder / node)
        return steps.check(host, order) if step == "check" else steps.run(host, step, node, order)

    def script(self, _env, _machines, node, text):
        self.reach(node)
        return LocalScript(self.moved(node, text))

    def reach(self, node):
        if node in self.dead:
            raise UnreachableError(f"cannot reach {node}")

    def uninstall(self, options="--yes lab"):
        status = cli.main(["uninstall", *options.split(), "--env", self.file, "--json"])
        printed = self.capsys.readouterr()
        return status, printed.out or printed.err

    def set_up(self):
        return [node for node, host in self.of.items() if host.exists("/etc/utopia")]


@pytest.fixture
def lab(tmp_path, topology, monkeypatch, capsys):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "logins"))
    made = Lab(tmp_path / "nodes", topology(), capsys)
    for owner, name, value in (
        (Context, "hosts", made),
        (Context, "driver", SimpleNamespace(machines=tuple)),
        (Leaving, "connect", lambda _: None),
        (custody, "Dialogue", made.script),
        (remote, "call", made.call),
        (process.ALL, "interrupt", lambda: None),
        (terminal, "present", lambda: False),
    ):
        monkeypatch.setattr(owner, name, value)
    with custody.held(made.context, print):
        made.context.share_state()
    return made


def test_hosts_of_an_older_release_become_bare_and_the_secrets_stay(lab):
    assert lab.uninstall()[0] == ExitStatus.OK
    assert [path for host in lab.of.values() for path in host.files() if not path.startswith("/run/")] == []
    assert lab.calls == [step for step in dict.fromkeys(lab.calls) for _ in NODES], "no host is a step ahead"
    assert (lab.state / PASSWORD).read_text() == "first"
    assert release_record.read("lab") is None
    assert [each["status"] for each in journal.read(lab.state) if each["event"] == "run-end"] == [0]


def test_a_plan_changes_nothing_and_shows_the_data(lab):
    lab.of["agent-1"].put({"/var/lib/utopia-data/shop/db/rows": "rows"})
    status, text = lab.uninstall("--plan --delete-data")
    assert (status, set(lab.calls), lab.set_up()) == (ExitStatus.OK, {"check"}, list(NODES))
    assert [each["deleted"] for each in json.loads(text)["hosts"]["agent-1"]["kept"]] == [True]


@pytest.mark.parametrize("dead", ["admin-1", "agent-1"])
def test_a_dead_host_is_left_for_the_next_run(lab, dead):
    lab.dead.add(dead)
    status, text = lab.uninstall()
    assert (status, lab.set_up()) == (ExitStatus.UNREACHABLE, [dead])
    assert f"cannot reach {dead}" in text
    assert release_record.read("lab")
    lab.dead.clear()
    assert (lab.uninstall()[0], lab.set_up()) == (ExitStatus.OK, [])


def test_a_secret_that_only_the_admin_node_has_is_saved_first(lab):
    (lab.state / PASSWORD).unlink()
    assert lab.uninstall()[0] == ExitStatus.OK
    assert (lab.state / PASSWORD).read_text() == "first"


def test_damaged_records_are_no_obstacle(lab):
    lab.of["admin-1"].put(dict.fromkeys(("/etc/utopia/ca.crt", "/var/lib/utopia/release.json"), ""))
    lab.of["admin-1"].put({"/var/lib/utopia/shared-state": "junk"})
    assert (lab.uninstall()[0], lab.set_up()) == (ExitStatus.OK, [])


def test_guards_stop_it_before_any_change(lab):
    def refused(status, words, options="--yes lab"):
        found, text = lab.uninstall(options)
        assert (found, words in text) == (status, True), text
        assert set(lab.calls) <= {"check"}

    refused(ExitStatus.USAGE, "IS DELETED", "--delete-data")
    refused(ExitStatus.USAGE, "not the name", "--yes prod")
    for holder in (execute.exclusive(lab.state), custody.held(lab.context, print)):
        with ExitStack() as held:
            held.enter_context(holder)
            refused(ExitStatus.BUSY, "another run holds")
    lab.of["admin-1"].put({"/var/lib/utopia/release.json": release_record.Record("99.0.0").text()})
    refused(ExitStatus.RELEASE, "99.0.0")
    lab.of["admin-1"].put({"/var/lib/utopia/release.json": ""})
    lab.of["agent-1"].put({"/etc/utopia/ca.crt": CA.replace("AAAA", "BBBB")})
    refused(ExitStatus.SALT, "agent-1 was set up with another state folder")


def test_machines_that_we_created_are_left_to_destroy(topology, capsys):
    assert cli.main(["uninstall", "--env", "local"]) == ExitStatus.USAGE
    assert "bootstrap destroy --env local" in capsys.readouterr().err


def test_the_program_needs_only_python(order, tmp_path):
    (tmp_path / "program").write_bytes(remote.program("check", "node-1", order()))
    code = "import sys; sys.path.insert(0, 'program'); import on_host.steps"
    subprocess.run([sys.executable, "-IS", "-c", code], cwd=tmp_path, check=True)


def test_destroy_leaves_the_hosts_and_points_here(lab):
    assert cli.main(["destroy", "--env", lab.file]) == ExitStatus.OK
    assert f"bootstrap uninstall --env {lab.file}" in lab.capsys.readouterr().err
    assert lab.set_up() == list(NODES)
    assert (lab.uninstall()[0], lab.set_up()) == (ExitStatus.OK, [])


@pytest.fixture
def ask_status(lab, monkeypatch):
    """Run `bootstrap status` with fixed answers of the services."""
    for name in (
        "health.older.without_login.log_in_or_go_direct",
        "operations.address.follow",
        "cli.shared.fresh.ensure",
    ):
        monkeypatch.setattr(f"bootstrap.{name}", lambda *_: None)

    def ask(*options, zookeeper="failed"):
        rows = {
            "admin": [health.Health("admin", "admin-1", "failed", "refuses connections", "bootstrap restore")],
            "zookeeper": [health.Health("zookeeper", "control-1", zookeeper, "")],
        }
        monkeypatch.setattr(health_status, "gather", lambda jobs, _: {name: rows.get(name, []) for name in jobs})
        return cli.main(["status", "--env", lab.file, *options]), lab.capsys.readouterr().out

    return ask


def test_status_names_the_removal_and_whose_data_stays(lab, ask_status):
    lab.of["agent-1"].put({f"/var/lib/utopia-data/shop/{name}/rows": "rows" for name in ("db", "db@before-1")})
    assert cli.main(["uninstall", "--yes", "lab", "--env", lab.file]) == ExitStatus.OK
    assert "agent-1: /var/lib/utopia-data has the data of shop/db\n" in lab.capsys.readouterr().out
    status, text = ask_status()
    assert (status, text.count("\n"), text.startswith("lab: uninstalled on ")) == (ExitStatus.UNHEALTHY, 1, True)
    assert "it kept the data of shop/db in /var/lib/utopia-data on agent-1" in text
    assert "restore" not in ask_status("--all")[1] + ask_status("--json")[1]
    document = json.loads(ask_status("--json")[1])
    assert (document["healthy"], document["uninstalled"]["complete"]) == (False, True)
    lab.uninstall("--yes lab --delete-data")
    assert "it kept no data" in ask_status()[1]


def test_status_names_a_removal_that_is_not_complete(lab, ask_status):
    lab.dead.add("agent-1")
    lab.uninstall()
    assert ask_status()[1].startswith("lab: partly uninstalled")


def test_the_outage_of_a_new_setup_is_no_removal(lab, ask_status):
    lab.uninstall()
    assert "lab: 1 problem" in ask_status(zookeeper="ok")[1], "from another state folder"
    state_folder.claim(lab.context.cluster)
    assert "lab: 2 problems" in ask_status()[1]


def test_a_damaged_record_of_the_removal_is_named(lab, ask_status):
    (lab.state / "uninstalled.json").write_text("[]")
    status, text = ask_status("--json")
    assert (status, "uninstalled.json" in text) == (ExitStatus.USAGE, True)
