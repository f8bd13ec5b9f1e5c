"""Restore data with real ZooKeeper, scheduler and data servers. No failure loses a folder."""

from __future__ import annotations

import errno
import json
from pathlib import Path

import pytest
from harness.free_ports import free_port
from labs.console_lab import HEALTHY, MISSING_IMAGE, ConsoleLab, failing
from labs.data_case import CONTENT, NEW, OLD, Case
from real_servers import two_data_hosts
from stand_ins import scripted_backups

from services.agent.data import folders, swap
from services.agent.data import stream as data_stream
from services.console.releases.request import Request

pytestmark = pytest.mark.nightly

NAME, SAVED = "20261226-084015", CONTENT[::-1]
RESTORE = Request(do="restore")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    with ConsoleLab(tmp_path_factory.mktemp("restores"), agents=2, consoles=0) as lab:
        yield lab


@pytest.fixture
def case(lab, app, tmp_path):
    lab.mesos.behaviour = HEALTHY
    with two_data_hosts.running(tmp_path, OLD, NEW) as (hosts, settings), scripted_backups.running(tmp_path) as backups:
        backups.add(NAME, SAVED)
        made = Case(lab, hosts, {**settings, "backup": backups.endpoints}, app)
        made.backups = backups
        yield made


def kept(folder):
    """Return the content of the former folders, by the kind of their labels. No unfinished work may be left."""
    assert not folder.unfinished.exists()
    former = [each for each in folders.existing(folder.root) if each.label]
    return [(each.label.partition("-")[0], (each.path / "file").read_bytes()) for each in former]


def tasks(case):
    return [each["id"] for each in case.lab.marathon(f"/v2/apps/{case.app}?embed=app.tasks")["app"]["tasks"]]


def fail_on_the_backup(case):
    name, broken = case.app.replace("/", "_"), failing("TASK_FAILED", MISSING_IMAGE)

    def behave(mesos, task):
        file = (case.old if task.agent.hostname == OLD else case.new).path / "file"
        (broken if task.id.startswith(name) and file.read_bytes() == SAVED else HEALTHY)(mesos, task)

    case.lab.mesos.behaviour = behave


def test_each_step_survives_the_leader_and_the_former_folder_can_return(case):
    end = case.act(RESTORE, crashes=True)
    assert (end["status"], end["to"], end["backup"]) == (0, OLD, NAME), case.texts
    case.expect_on(OLD, SAVED)
    assert kept(case.old) == [("before", CONTENT)]
    order = [text.split()[0] for text in case.texts if text.startswith(("verified", "stopping the"))]
    assert order == ["verified", "stopping"]

    assert end["undo"] == f"utopia data restore {end['former']} -a {case.app}"
    assert case.act(Request(do="restore", backup=end["former"]))["status"] == 0, case.texts
    case.expect_on(OLD)
    assert kept(case.old) == [("before", CONTENT), ("before", SAVED)]


def test_a_failed_start_gets_the_former_data_back(case):
    fail_on_the_backup(case)
    end = case.act(RESTORE, crashes=True)
    assert (end["status"], end["error"]["what"]) == (21, f"the restore of {NAME} failed"), case.texts
    assert "--former failed-" in end["error"]["next"][-1]
    case.expect_on(OLD)
    assert kept(case.old) == [("failed", SAVED)]


def test_another_host_keeps_the_folder_that_it_had(case):
    case.new.path.mkdir(parents=True)
    (case.new.path / "file").write_bytes(b"left behind")
    fail_on_the_backup(case)
    assert case.act(Request(do="restore", to=NEW))["status"] == 21, case.texts
    case.expect_on(OLD)
    assert ((case.new.path / "file").read_bytes(), kept(case.new)) == (b"left behind", [("failed", SAVED)])

    case.lab.mesos.behaviour = HEALTHY
    assert case.act(Request(do="restore", to=NEW), crashes=True)["status"] == 0, case.texts
    case.expect_on(NEW)
    assert ((case.new.path / "file").read_bytes(), kept(case.new)[0]) == (SAVED, ("before", b"left behind"))


@pytest.mark.parametrize("removed", [False, True])
def test_the_old_host_may_be_dead_or_removed(case, removed):
    lab, file = case.lab, Path(case.settings["agents"].file)
    urls = {**json.loads(file.read_text()), OLD: f"https://127.0.0.1:{free_port()}"}
    file.write_text(json.dumps({NEW: urls[NEW]} if removed else urls))
    (agent,) = (each.id for each in lab.mesos.agents.values() if each.hostname == OLD)
    lab.do(lambda: lab.mesos.lose_agent(agent))
    try:
        end = case.act(Request(do="restore", to="" if removed else NEW))
        assert (end["status"], end["to"]) == (0, NEW), case.texts
        case.expect_on(NEW)
        assert (case.new.path / "file").read_bytes() == SAVED
    finally:
        lab.do(lambda: lab.mesos.return_agent(agent))


def test_a_bad_copy_does_not_even_stop_the_application(case, monkeypatch):
    def full(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    def cause():
        end = case.act(RESTORE)
        assert (end["status"], tasks(case), kept(case.old)) == (21, before, []), case.texts
        case.expect_on(OLD)
        return end["error"]["cause"]

    before, stream = tasks(case), case.backups.streams[NAME]
    case.backups.streams[NAME] = stream.replace(SAVED[5000:5016], bytes(16))
    assert cause() == f"what {OLD} received differs from the checksum of backup {NAME}"
    case.backups.streams[NAME] = stream[: len(stream) // 2]
    assert cause() == f"{OLD}: the stream is incomplete"
    case.backups.streams[NAME] = stream
    monkeypatch.setattr(data_stream._Receiver, "_content", full)
    assert cause() == f"{OLD}: [Errno 28] No space left on device"


def test_no_folder_is_swapped_beside_a_writer_and_a_person_can_stop(case):
    case.agent.mounted.append(case.old.path)
    end = case.act(RESTORE, stop_at="stopping the instance")
    assert (end["status"], end["stopped"], kept(case.old)) == (21, "dev2", [])
    case.expect_on(OLD)


def test_the_application_stays_stopped_if_the_former_data_cannot_return(case, monkeypatch):
    def refuse(*_):
        raise OSError(errno.EROFS, "Read-only file system")

    fail_on_the_backup(case)
    monkeypatch.setattr(swap, "undo", refuse)
    end = case.act(RESTORE)
    assert (end["status"], tasks(case), kept(case.old)) == (22, [], [("before", CONTENT)]), case.texts

    name = end["error"]["next"][1].split()[3]
    assert case.act(Request(do="restore", backup=name))["status"] == 0, case.texts
    assert case.act(Request(do="scale", instances=1))["status"] == 0, case.texts
    case.expect_on(OLD)
