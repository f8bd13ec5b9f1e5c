"""Advice about last copies, for dead machines and with backups. test_safety.py has it without them."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from samples.more_topologies import with_backup

from bootstrap.backups import service
from bootstrap.base.errors import BackupError
from bootstrap.health.net import UnansweredError
from bootstrap.phases.live import last_copies, registries
from bootstrap.state import lineage
from bootstrap.topology import config
from utopia_lib.backups.manifest import Manifest, Stream
from utopia_lib.model.definition import labels

NAME = "20270101-000000"


@pytest.fixture
def context(tmp_path, monkeypatch):
    streams = tuple(Stream(*each, "a" * 64, 1, "", NAME) for each in (("images", ""), ("data", "shop/db")))
    listed = {"backups": [Manifest(NAME, "platform", "backed", "own", "", 0, 0, streams).as_json()]}
    monkeypatch.setattr(service, "call", lambda *_: listed)
    monkeypatch.setattr(lineage, "read", lambda _env: "own")
    return SimpleNamespace(cluster=config.load(with_backup(tmp_path)), absent=set())


def test_a_dead_admin_node_with_the_only_registry_is_restored(context):
    context.cluster = replace(context.cluster, nodes=context.cluster.with_role("admin"))
    context.absent = {"admin-1"}
    (line,) = last_copies.refusals(context, list(last_copies._images(context, ["admin-1"])))
    assert "images: replace it from a backup with `bootstrap restore --part admin`" in line


@pytest.mark.parametrize(
    ("first", "second", "refusal"),
    [
        ({"a@1", "a:tag"}, {"a@1", "a@2"}, ""),
        (None, {"a@1"}, ""),
        ({"a@1", "a@2"}, {"a@1"}, "control-1 has not yet copied 1 of them"),
        ({"a@1"}, None, "control-1 is silent"),
        (None, set(), "control-1 lacks a live image"),
    ],
)
def test_one_of_two_registries_may_leave_if_the_other_has_all(context, monkeypatch, first, second, refusal):
    def read(address, *_, **__):
        if (found := held[address]) is None:
            raise UnansweredError("is silent")
        return found

    admin, other = context.cluster.with_role("registry")
    context.secrets, context.authority = SimpleNamespace(value=str), SimpleNamespace(ca_path="")
    held = {str(admin.address): first, str(other.address): second}
    monkeypatch.setattr(registries.mesos, "read", read)
    lost = [] if second else [SimpleNamespace(detail="lacks a live image")]
    monkeypatch.setattr(registries.images, "problems", lambda *_: lost)
    found = [copy.what.partition(", and the registry on ")[2] for copy in last_copies._images(context, ["admin-1"])]
    assert found == ([refusal] if refusal else [])


@pytest.mark.parametrize(("lost", "other"), [("shop/db", "/shop/db-twin"), ("shop/db-twin", "/shop/db")])
@pytest.mark.parametrize(
    ("healthy", "dead", "is_last"),
    [(1, {"agent-1"}, False), (0, {"agent-1"}, True), (1, {"agent-1", "agent-2"}, True), (1, set(), True)],
)
def test_a_dead_member_of_a_pair_is_no_last_copy(context, monkeypatch, lost, other, healthy, dead, is_last):
    partner = {"id": other, "labels": {labels.STANDBY: "web"}, "constraints": [["hostname", "IS", "agent-2"]]}
    apps = [partner | {"tasksHealthy": healthy}]
    api = SimpleNamespace(with_data=lambda _: [("agent-1", lost)], applications=lambda: apps)
    monkeypatch.setattr(last_copies, "Scheduler", lambda _: api)
    monkeypatch.setattr(last_copies, "_listed", lambda *_: {})
    context.absent = dead
    assert [each.name for each in last_copies.folders(context, ["agent-1"])] == [lost] * is_last


def test_the_end_names_what_backups_have(context):
    images, saved, lost = last_copies.afterwards(context, ["registry", "/shop/db", "shop/new"])
    assert f"backup {NAME} has a copy, which `bootstrap restore --part images` restores" in images
    assert "`utopia data restore -a shop/db --to HOST`" in saved
    assert lost.endswith("no backup has a copy")


def test_unknown_backups_are_not_called_missing(context, monkeypatch):
    def fail(*_):
        raise BackupError("no answer")

    monkeypatch.setattr(service, "call", fail)
    (line,) = last_copies.refusals(context, [last_copies.Copy("shop/db", "", "", "data")])
    assert "the backups cannot be listed (no answer)" in line
