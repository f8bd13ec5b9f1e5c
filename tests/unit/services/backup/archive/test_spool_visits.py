"""The image's spool, an agent's real server, and the batches that the service makes of them."""

from __future__ import annotations

import io
import os
import shutil
import time
from unittest import mock

import pytest
from labs import backup_data

from services.backup.archive import pulling
from services.backup.data import applications
from services.backup.data.agents import AgentError, Agents
from services.database.archive import spool as spools
from services.database.folders import Folders
from services.database.pair.promoting import LED

APP, SEGMENT = "shop/db", "0000000100000000000000FF"


@pytest.fixture
def platform(tmp_path):
    with backup_data.running(tmp_path) as made:
        made.define(APP)
        yield made


@pytest.fixture
def spool(platform):
    folder = platform.agents["one"].store(APP)
    platform.agents["one"].mounted.append(folder)
    (made := spools.Spool(folder / "15_1")).path.mkdir()
    visit(platform)
    return made


def visit(platform, before=None):
    app, after = applications.one(platform.settings, APP), before.tail if before else ""
    state = pulling.visit(Agents(platform.settings), app, after, io.BytesIO(), flush=False)
    return state, pulling.batch_of(APP, state, before)


def entries(spool):
    return sorted(spool.path.glob("[0-9]*"))


def test_only_saved_entries_are_deleted_and_none_of_a_stopped_database(platform, spool):
    spool.mark(SEGMENT)
    first = visit(platform)[1]
    mark, folder = spool.mark(SEGMENT), platform.agents["one"].mounted.pop()
    assert (visit(platform, first)[1].marks, len(entries(spool))) == ((mark,), 2)
    platform.agents["one"].mounted.append(folder)
    assert (visit(platform, first)[1].line, len(entries(spool))) == (first.line, 1)


def test_a_copy_of_the_spool_continues_no_line_of_the_original(platform, spool, tmp_path):
    spool.mark(SEGMENT)
    first = visit(platform)[1]
    visit(platform, first)
    shutil.copytree(spool.path, tmp_path / "copy")
    spool.mark(SEGMENT)
    second = visit(platform, first)[1]
    shutil.rmtree(spool.path)
    shutil.copytree(tmp_path / "copy", spool.path)
    assert not visit(platform, second)[0]["open"]
    spool.mark(SEGMENT)
    assert visit(platform, second)[1].line > second.line


def test_a_skipped_segment_is_a_gap(platform, spool):
    spool.mark(SEGMENT)
    assert spools.following(SEGMENT) == "000000010000000100000000"
    spool.add(spool.folder / spools.following(SEGMENT))
    assert visit(platform)[0].items() >= {"open": False, "gap": True}.items()


@pytest.mark.parametrize(("is_member", "led", "until"), [(False, 100, 200), (True, 100, 100), (True, None, 0)])
def test_a_member_claims_no_time_after_it_had_the_lock(platform, spool, monkeypatch, is_member, led, until):
    """A former primary finishes its last segment when it rejoins."""
    spool.mark(SEGMENT)
    for file, moment in ((segment := spool.path.with_name(SEGMENT), 200), (spool.path.with_name(LED), led)):
        if moment:
            file.touch()
            os.utime(file, (moment, moment))
    if is_member:
        monkeypatch.setenv("MEMBERS", "db db-twin")
    monkeypatch.setattr(spools, "subprocess", mock.Mock(run=lambda words, **_: words[-1].touch()))
    spool.add(segment)
    assert visit(platform)[1].until == until


def test_an_entry_outlasts_a_crash_only_if_it_is_recorded(spool):
    spool.mark(SEGMENT)
    (entry,) = entries(spool)
    entry.rename(spool.path / f".{entry.name}")
    (spool.path / f".9{entry.name[1:]}").touch()
    with spool.locked():
        assert list(spool.path.glob("*-base")) == [entry]


def test_the_spool_is_emptied_when_the_destination_was_taken_away(spool):
    spool.mark(SEGMENT)
    os.utime(spool.path / "wanted", (0, time.time() - spools.UNWANTED_SECONDS))
    spool.tidy()
    assert [each.name for each in spool.path.iterdir()] == ["wanted"]


def test_a_lost_folder_is_not_archived(platform, spool):
    spool.mark(SEGMENT)
    os.setxattr(spool.path.parent, "user.utopia.lost", b"1")
    state, batch = visit(platform)
    assert (state["lost"], batch) == (True, None)


@pytest.mark.parametrize("kind", ["link", "pipe", "large", "wanted"])
def test_strange_files_are_refused(platform, spool, tmp_path, kind):
    spool.mark(SEGMENT)
    path = spool.path / "wanted" if kind == "wanted" else entries(spool)[0]
    if kind == "large":
        os.truncate(path, 18 << 20)
    else:
        path.unlink()
        os.mkfifo(path) if kind == "pipe" else path.symlink_to(tmp_path / "ca")
    with pytest.raises(AgentError, match="the spool cannot be read"):
        visit(platform)


def test_after_a_rollback_to_an_older_image_no_further_wal_is_expected(platform, spool):
    mark = spool.mark(SEGMENT)
    with Folders(spool.path.parent).locked("server"):
        assert visit(platform)[0]["spool"]
    spool.path.with_name("server.lock").open("w").close()  # as release 0.4.0 does
    state, batch = visit(platform)
    assert (state["spool"], batch.marks) == (False, (mark,))
