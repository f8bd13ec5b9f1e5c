"""Test systemd's units: their properties, and when systemd must read their files again."""

from __future__ import annotations

import re
import subprocess

import pytest
from harness import start_limits

from bootstrap.base import paths

WELL = {"ActiveState": "active", "LoadState": "loaded", "UnitFileState": "enabled", "NeedDaemonReload": "no"}


class Systemd:
    """Answers for units, by name and property."""

    def __init__(self, **units):
        self.units = units
        self.questions = []

    def run(self, command, python_shell):
        self.questions.append(command[1])
        assert command[1:3] == ["show", "--property"]
        return "\n\n".join("\n".join(f"{key}={self.units[name][key]}" for key in WELL) for name in command[4:])


@pytest.fixture
def make(load):
    return lambda systemd: load("_modules/units", salt={"cmd.run_stdout": systemd.run})


def test_one_unit_is_asked_for_each_time(make):
    systemd = Systemd(zookeeper=dict(WELL))
    units = make(systemd)
    assert units.show("zookeeper")["ActiveState"] == "active"
    systemd.units["zookeeper"]["ActiveState"] = "failed"
    assert units.show("zookeeper")["ActiveState"] == "failed"


def test_a_dry_run_reads_its_units_in_one_question(make):
    systemd = Systemd(a=WELL, b={**WELL, "ActiveState": "failed"}, c=WELL)
    units = make(systemd)
    units.read_ahead(["a", "b"])
    assert (units.show("b")["ActiveState"], units.stale(["a", "b"]), systemd.questions) == ("failed", [], ["show"])
    assert units.show("c") == WELL


def test_units_whose_files_are_not_what_systemd_has_read_are_reported_in_one_question(make):
    systemd = Systemd(a=dict(WELL), b={**WELL, "NeedDaemonReload": "yes"})
    assert make(systemd).stale(["a", "b"]) == ["b"]
    assert systemd.questions == ["show"]


@pytest.mark.parametrize(
    ("differs", "runs"),
    [
        ({}, True),
        ({"ActiveState": "reloading"}, True),
        ({"ActiveState": "failed"}, False),
        ({"UnitFileState": "disabled"}, False),
        ({"UnitFileState": ""}, False),
    ],
)
def test_a_unit_that_runs_and_starts_at_boot_needs_one_question(make, tmp_path, differs, runs):
    systemd = Systemd(zookeeper={**WELL, **differs})
    units = make(systemd)
    units.LINKS = tmp_path
    link = tmp_path / "multi-user.target.wants" / "zookeeper.service"
    link.parent.mkdir()
    link.touch()
    assert units.runs("zookeeper") is runs
    assert systemd.questions == ["show"]
    link.unlink()
    assert not units.runs("zookeeper"), "it does not start at boot any more, whatever systemd remembers"


@pytest.mark.parametrize(
    ("runs", "test", "status", "result", "changes"),
    [
        (True, False, 0, True, {}),
        (False, True, 0, None, {}),
        (False, False, 0, True, {"nginx": "started"}),
        (False, False, 1, False, {}),
    ],
)
def test_a_unit_is_started_in_one_call_if_it_does_not_run(load, runs, test, status, result, changes):
    did = []

    def run(command, **_):
        did.append(" ".join(command))
        return {"retcode": status, "stdout": "", "stderr": "Job for nginx.service failed" if status else ""}

    salt = {"units.runs": lambda _: runs, "cmd.run_all": run, "log_cause.quote": str}
    units = load("_states/units", salt=salt, test=test)
    answer = units.running("nginx")
    assert (answer["result"], answer["changes"]) == (result, changes)
    assert did[1:] == ([] if runs or test else ["systemctl enable --quiet --now nginx"])
    assert ("Job for nginx.service failed" in answer["comment"]) is bool(status)


@pytest.mark.parametrize(
    ("state", "requisite", "last"),
    [
        ("active", "watch", "restart"),  # it was only disabled
        ("activating", "watch", "restart"),
        ("inactive", "watch", "enable"),
        ("active", "require", "enable"),  # its restart belongs to a roll
    ],
)
def test_a_unit_that_was_up_before_its_start_reads_the_files_that_it_watches(load, state, requisite, last):
    did = []

    def run(command, **_):
        did.append(command[1])
        return {"retcode": 0, "stdout": ""}

    salt = {"units.runs": lambda _: False, "units.show": lambda _: {"ActiveState": state}, "cmd.run_all": run}
    units = load("_states/units", salt=salt)
    units.__low__ = {requisite: [{"file": "configure it"}]}
    assert units.running("node-proof")["result"]
    assert did[-1] == last


@pytest.mark.parametrize(
    ("folder", "stale", "noticed", "calls"),
    [
        ("etc", "no", True, ["enable --quiet --root=/", "start"]),
        ("etc", "no", False, ["enable --quiet --root=/", "start", "enable --quiet --now"]),
        ("etc", "yes", True, ["enable --quiet --now"]),
        ("lib", "no", True, ["enable --quiet --now"]),  # our file may have replaced the one that systemd knows
    ],
)
def test_systemd_reads_all_units_again_only_if_it_knows_something_old(load, folder, stale, noticed, calls):
    did = []

    def run(command, **_):
        did.append(" ".join(command[1:-1]))
        return {"retcode": 0, "stdout": f"FragmentPath=/{folder}/systemd/system/x.timer\nNeedDaemonReload={stale}"}

    units = load("_states/units", salt={"units.runs": lambda _: noticed and "start" in did, "cmd.run_all": run})
    assert units.running("x.timer")["changes"] == {"x.timer": "started"}
    assert did[1:] == calls


@pytest.mark.parametrize(("result", "comment"), [(True, "done"), (False, "done\nthe cause")])
def test_a_unit_is_restarted_when_what_it_watches_has_changed(load, result, comment):
    states = {"service.mod_watch": lambda name, sfun: {"did": (name, sfun), "result": result, "comment": "done"}}
    units = load("_states/units", states=states, salt={"log_cause.quote": lambda _: "the cause"})
    done = units.mod_watch("nginx", sfun="running", sreq="file")
    assert done == {"did": ("nginx", "running"), "result": result, "comment": comment}


@pytest.mark.parametrize(("stale", "result", "did"), [([], True, []), (["x.service"], True, ["reload"])])
def test_units_that_nobody_restarts_are_read_again_where_systemd_knows_old_ones(load, stale, result, did):
    done = []
    salt = {"units.stale": lambda units: stale, "service.systemctl_reload": lambda: done.append("reload")}
    answer = load("_states/units", salt=salt).reread("x", ["x.service", "x.timer"])
    assert (answer["result"], answer["changes"]) == (result, {"read again": "x.service"} if stale else {})
    assert done == did
    tried = load("_states/units", salt=salt, test=True).reread("x", ["x.service", "x.timer"])
    assert tried["result"] is (None if stale else True)
    assert done == did, "test mode acts"


@pytest.mark.parametrize(
    ("installed", "test", "result", "calls"), [(False, False, True, 0), (True, True, None, 0), (True, False, True, 1)]
)
def test_only_an_installed_service_is_stopped(load, tmp_path, installed, test, result, calls):
    commands = []
    salt = {"cmd.run_all": lambda command, python_shell: commands.append(command) or {"retcode": 0}}
    state = load("_states/units", salt=salt)
    state.OURS, state.__opts__ = tmp_path, {"test": test}
    if installed:
        (tmp_path / "utopia-backup.service").touch()
    assert state.stopped("utopia-backup")["result"] is result
    assert commands == [["systemctl", "disable", "--quiet", "--now", "utopia-backup"]] * calls


def test_our_unit_must_be_read_if_systemd_runs_that_of_the_package(load, tmp_path):
    shown = "FragmentPath=/lib/systemd/system/haproxy.service\nNeedDaemonReload=no"
    units = load("_modules/units", salt={"cmd.run_stdout": lambda *_, **__: shown})
    units.LINKS = tmp_path
    assert units.stale(["haproxy"]) == []
    (tmp_path / "haproxy.service").touch()
    assert units.stale(["haproxy"]) == ["haproxy"]


@pytest.mark.parametrize(
    ("state", "status", "changed"), [("inactive", 0, False), ("failed", 0, True), ("failed", 1, False)]
)
def test_a_failed_job_is_started_again_and_blocks_nothing(load, state, status, changed):
    did = []
    salt = {
        "units.show": lambda _: {"ActiveState": state},
        "cmd.run_all": lambda command, **_: did.append(command[1:]) or {"retcode": status},
    }
    answer = load("_states/units", salt=salt).retried("x.service")
    assert (answer["result"], bool(answer["changes"])) == (True, changed)
    assert did == [["start", "x.service"]] * (state == "failed")


@pytest.mark.parametrize(
    ("state", "ours", "stops"), [("active", False, 1), ("active", True, 0), ("inactive", False, 0)]
)
def test_only_the_unit_of_the_package_is_stopped(load, tmp_path, state, ours, stops):
    did = []
    salt = {
        "units.show": lambda _: {"ActiveState": state},
        "cmd.run_all": lambda command, **_: did.append(command[1:]) or {"retcode": 0},
    }
    units = load("_states/units", salt=salt)
    units.OURS = tmp_path
    if ours:
        (tmp_path / "haproxy.service").touch()
    assert units.not_packaged("haproxy")["result"]
    assert did == [["stop", "haproxy"]] * stops


@pytest.mark.parametrize("damage", ["rm key", ": >key", r"printf '\377' >>key", "chmod 644 key"])
def test_the_socket_of_the_access_log_replaces_a_damaged_key(load, tmp_path, damage):
    folder, key = paths.SALT / "access-log", tmp_path / "key"
    pattern = re.search("pattern: '(.*)'", (folder / "service.sls").read_text())[1]
    script = re.search("ExecStartPre=(.*)", (folder / "files/access-log.socket").read_text())[1]
    script = script.replace("/run/utopia-access-log", "key").replace("$$(systemd-id128 new)", "0a" * 16)

    def shell(command):
        return {"retcode": subprocess.call(["sh", "-c", command], cwd=tmp_path)}

    def state(*, test):
        units = load("_states/units", salt={"cmd.run_all": lambda *_, **__: shell(script)})
        units.__opts__ = {"test": test}
        done = units.regenerated("access-log.socket", str(key), pattern)
        return done["result"], bool(done["changes"])

    shell(f"{script}; {damage}")
    assert [state(test=test) for test in (True, False, False)] == [(None, False), (True, True), (True, False)]


@pytest.mark.parametrize("name", ["web", "web.service", "worker@1"])
def test_only_a_new_unit_on_a_slow_machine_costs_a_reload(load, tmp_path, name):
    reloads = []
    module = load("_modules/units", salt={"service.systemctl_reload": lambda: reloads.append(name)})
    module.LINKS, module.GENERATED = tmp_path / "etc/systemd/system", tmp_path / "generated"
    start_limits.write(tmp_path, {f"/etc/systemd/system/{each}.service": "" for each in ("web", "worker@")})
    module.stretch(name)
    assert not reloads
    start_limits.generate(tmp_path / "before", module.GENERATED, 8)
    module.stretch(name)
    assert reloads == [name]
    start_limits.generate(tmp_path, module.GENERATED, 8)
    module.stretch(name)
    assert reloads == [name]
