"""Test the replacement of a log shipper: what it waits for, what it hands over, and what it removes."""

from __future__ import annotations

import getpass
import json
from types import SimpleNamespace

import pytest

CURSOR = "s=0a;i=1b;b=2c;m=3d;t=4e;x=5f"
STATE = "var/lib/log-shipper"
FLUENTD = {
    "etc/systemd/system/fluentd.service": "",
    "etc/fluent/fluentd.conf": "",
    "etc/fluent/plugin/in_utopia_journal.rb": "",
    f"{STATE}/container.positions": "",
    f"{STATE}/journal.position/worker0/storage.json": json.dumps({"journal": CURSOR}),
}
RSYSLOG = {
    "etc/systemd/system/rsyslog.service": "",
    "etc/log-shipper/rsyslog.conf": "",
    f"{STATE}/imfile-state:7:ab": "",
    f"{STATE}/imjournal": CURSOR,
}
AGGREGATOR = {"etc/systemd/system/fluentd-aggregator.service": "", "etc/fluent/aggregator.conf": ""}


class Node:
    """Files below a folder. `steps` change them, one for each look at the buffer."""

    def __init__(self, load, root):
        self.root, self.commands, self.steps, self.active = root, [], [], "active"
        functions = {"cmd.run_all": self.run, "units.show": lambda _name: {"ActiveState": self.active}}
        self.state = load("_states/log_shipper", salt=functions)
        self.state.ROOT = root
        self.state.time = SimpleNamespace(monotonic=lambda: 0 if self.steps else next(self.late), sleep=self.step)
        self.late = iter(range(0, 10**6, 1000))

    def run(self, command, **_):
        self.commands.append(" ".join(command))
        return {"retcode": 0, "stderr": ""}

    def step(self, _seconds):
        self.write(self.steps.pop(0))

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).unlink() if text is None else (self.root / name).write_text(text)

    def files(self):
        return {str(path.relative_to(self.root)): path.read_text() for path in self.root.rglob("*") if path.is_file()}

    def replace(self, name, by):
        folders = dict.fromkeys((name, by), self.root / STATE) | {"fluentd-aggregator": self.root / "aggregator"}
        return self.state.replaced(name, by, folders, getpass.getuser())


@pytest.fixture
def node(load, tmp_path):
    return Node(load, tmp_path)


def chunk(name):
    return f"{STATE}/buffer/buffer.{name}.log.meta"


def test_fluentd_leaves_its_place_in_the_journal_and_its_rejected_lines(node):
    node.write(FLUENTD | {f"{STATE}/refused.20260101.log": "line"})
    assert node.replace("fluentd", "rsyslog")["changes"] == {"fluentd": "removed"}
    assert node.files() == {f"{STATE}/imjournal": CURSOR, f"{STATE}/refused.20260101.log": "line"}
    assert node.commands[:2] == ["systemctl disable --quiet --now fluentd", "dpkg --remove fluent-package"]
    assert node.replace("fluentd", "rsyslog")["changes"] == {}


def test_rsyslog_leaves_the_same(node):
    node.write(RSYSLOG | {f"{STATE}/refused": "line"})
    assert node.replace("rsyslog", "fluentd")["result"] is True
    position = f"{STATE}/journal.position/worker0/storage.json"
    assert node.files() == {position: FLUENTD[position], f"{STATE}/refused": "line"}


def test_it_waits_for_older_and_postponed_lines_and_takes_the_cursor_from_before(node):
    node.write(FLUENTD | {chunk("b1"): "container"})
    later = {f"{STATE}/journal.position/worker0/storage.json": CURSOR.replace("1b", "ff")}
    node.steps = [
        {chunk("b1"): None, chunk("q1"): "container", chunk("b2"): "container", **later},
        {chunk("q1"): None, chunk("b3"): "postponed"},
        {chunk("b3"): None},
    ]
    assert node.replace("fluentd", "rsyslog")["result"] is True
    assert (node.steps, node.files()) == ([], {f"{STATE}/imjournal": CURSOR})


def test_a_shipper_with_waiting_lines_is_started_and_stays(node):
    node.write(files := FLUENTD | {chunk("q1"): "container"})
    node.active = "inactive"
    found = node.replace("fluentd", "rsyslog")
    assert (found["result"], node.commands, node.files()) == (False, ["systemctl start fluentd"], files)
    assert "lines still wait in" in found["comment"]


def test_a_shipper_that_the_operator_replaced_does_not_move_the_new_one(node):
    running = RSYSLOG | {f"{STATE}/imjournal": CURSOR.replace("1b", "ff")}
    node.write(FLUENTD | running | {chunk("q1"): "container"})
    node.active = "inactive"
    assert node.replace("fluentd", "rsyslog")["result"] is True
    assert node.files() == running


def test_an_aggregator_goes_when_no_shipper_sends_to_it(node):
    node.write(files := FLUENTD | AGGREGATOR | {"etc/fluent/fluentd.conf": "@type forward"})
    assert "without aggregators first" in node.replace("fluentd", "rsyslog")["comment"]
    assert (node.commands, node.files()) == ([], files)
    node.write(FLUENTD)
    assert node.replace("fluentd", "rsyslog")["result"] is True
    assert list(node.files()) == [f"{STATE}/imjournal"]


def test_a_dry_run_changes_nothing(node):
    node.write(RSYSLOG)
    node.state.__opts__["test"] = True
    assert (node.replace("rsyslog", "fluentd")["result"], node.commands, node.files()) == (None, [], RSYSLOG)


def test_only_the_rsyslog_of_a_package_is_displaced(load, tmp_path):
    host = Node(load, tmp_path)
    assert host.state.displaced("rsyslog")["changes"]
    host.write(RSYSLOG)
    assert not host.state.displaced("rsyslog")["changes"]
    assert host.commands == ["systemctl stop syslog.socket rsyslog", "systemctl disable --quiet rsyslog"]
