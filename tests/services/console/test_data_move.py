"""Move data with real ZooKeeper, scheduler and data servers. Each failure returns to the old host."""

from __future__ import annotations

import errno

import pytest
from labs.console_lab import HEALTHY, MISSING_IMAGE, ConsoleLab, failing
from labs.data_case import CONTENT, NEW, OLD, Case
from real_servers import two_data_hosts

from services.agent.data import copies, stream
from services.console.releases.request import Request

pytestmark = pytest.mark.nightly


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    with ConsoleLab(tmp_path_factory.mktemp("moves"), agents=2, consoles=0) as lab:
        yield lab


@pytest.fixture
def case(lab, app, tmp_path):
    lab.mesos.behaviour = HEALTHY
    with two_data_hosts.running(tmp_path, OLD, NEW) as (hosts, settings):
        yield Case(lab, hosts, settings, app)


def test_each_step_survives_the_leader(case):
    end = case.act(crashes=True)
    assert (end["status"], end["to"]) == (0, NEW), case.texts
    case.expect_on(NEW)
    assert ((case.new.path / "file").read_bytes(), case.new.parts()) == (CONTENT, [case.new.path])


def test_a_full_disk_leaves_no_copy(case, monkeypatch):
    def full(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(stream._Receiver, "_content", full)
    end = case.act(crashes=True)
    assert (end["status"], end["error"]["cause"]) == (21, f"{NEW}: [Errno 28] No space left on device")
    case.expect_on(OLD)
    assert case.new.parts() == []


def test_a_wrong_copy_is_not_used(case, monkeypatch):
    def damaged(folder, copy, real=copies.checksum):
        next(folder.unfinished.rglob("file")).write_bytes(CONTENT[::-1])
        return real(folder, copy)

    monkeypatch.setattr(copies, "checksum", damaged)
    assert case.act()["error"]["cause"] == f"the copy on {NEW} differs from the folder on {OLD}"
    case.expect_on(OLD)
    assert case.new.parts() == []


def test_a_failed_start_returns_to_the_old_host(case):
    name, broken = case.app.replace("/", "_"), failing("TASK_FAILED", MISSING_IMAGE)

    def behave(mesos, task):
        (broken if task.id.startswith(name) and task.agent.hostname == NEW else HEALTHY)(mesos, task)

    case.lab.mesos.behaviour = behave
    end = case.act(crashes=True)
    assert (end["status"], end["error"]["what"]) == (21, f"the move to {NEW} failed"), case.texts
    assert f"--host {NEW}" in end["error"]["next"][-1]
    case.expect_on(OLD)
    assert case.act(Request(do="rollback", release=2))["status"] == 0
    case.expect_on(OLD)


def test_nothing_is_copied_beside_a_writer_and_a_person_can_stop(case):
    case.agent.mounted.append(case.old.path)
    end = case.act(stop_at="stopping the instance")
    assert (end["status"], end["stopped"], case.new.parts()) == (21, "dev2", [])
    case.expect_on(OLD)
    end = case.act()
    assert end["error"]["cause"].startswith(f"a container on {OLD} still has the folder after")
    case.expect_on(OLD)
