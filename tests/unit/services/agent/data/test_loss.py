"""Only a folder that replaces one that has disappeared is marked."""

import io
import shutil
from unittest.mock import Mock

import pytest

from services.agent.data import copies, loss, stream, swap
from services.agent.data.folders import Folder
from services.agent.executor.docker import data

TIME = "20260101-000000"


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(data, "STARTS", tmp_path / "locks")
    monkeypatch.setattr(data, "_copy", Mock())
    return Folder(tmp_path / "data", "shop/db")


def starts_marked(folder, paths=("/a",)):
    container = {"volumes": [{"host_path": str(folder.path), "container_path": "/a"}]}
    data.prepare(container, Mock(fetch=lambda *_: "[]"), folder.root, {"folders": list(paths)})
    assert folder.path.is_dir()
    return loss.is_marked(folder)


def restore(folder, source):
    source.mkdir(exist_ok=True)
    inode = copies.receive(folder, "c", io.BytesIO(b"".join(stream.pack(source))), replaces=True)
    swap.swap(folder, "c", inode, TIME, Mock())
    return inode


@pytest.mark.parametrize("paths", [["/a"], ["/a", "/b"]])
def test_a_loss_is_reported_until_it_is_accepted(folder, paths):
    assert not starts_marked(folder, paths)
    shutil.rmtree(folder.path)
    assert starts_marked(folder, paths)
    assert starts_marked(folder, ["/a", "/b"])
    assert loss.accept(folder)
    assert not starts_marked(folder, paths)


def test_the_disk_with_a_folder_of_an_older_version_leaves_and_returns(folder, tmp_path):
    folder.path.mkdir(parents=True)
    assert not starts_marked(folder)
    disk = folder.root.rename(tmp_path / "disk")
    assert starts_marked(folder)
    shutil.rmtree(folder.root)
    disk.rename(folder.root)
    assert not starts_marked(folder)


def test_the_mark_stays_with_its_folder_through_copies(folder, tmp_path):
    starts_marked(folder)
    shutil.rmtree(folder.path)
    starts_marked(folder)
    restore(other := Folder(tmp_path / "other", folder.app), folder.path)
    assert starts_marked(other)
    inode = restore(folder, tmp_path / "backup")
    assert not starts_marked(folder)
    swap.undo(folder, inode, TIME, Mock())
    assert starts_marked(folder)


def test_an_undone_restore_onto_a_new_host_is_no_loss(folder, tmp_path):
    inode = restore(folder, tmp_path / "backup")
    assert not starts_marked(folder)
    swap.undo(folder, inode, TIME, Mock())
    assert not starts_marked(folder)


def test_a_failed_record_prevents_no_start(folder, tmp_path, capsys):
    (tmp_path / "data-seen").touch()
    assert not starts_marked(folder)
    assert "Failed to record" in capsys.readouterr().err


@pytest.mark.parametrize("name", ["7_1/appendonlydir/base.rdb", "15_1/PG_VERSION", "0_recovering/base/5/10"])
def test_a_database_of_which_only_folders_remain_is_lost(folder, name):
    (file := folder.path / name).parent.mkdir(parents=True)
    file.touch()
    loss.expect_database(folder, 0)
    assert not loss.is_marked(folder)
    file.unlink()
    assert loss.is_marked(folder)


@pytest.mark.parametrize("is_gone", [False, True])
@pytest.mark.parametrize("used", ["17_2", "0_recovering"])
def test_former_data_does_not_hide_the_loss_of_the_folder_in_use(folder, used, is_gone):
    for name in ("15_1", used):
        (folder.path / name).mkdir(parents=True)
        (folder.path / name / "PG_VERSION").touch()
    (folder.path / "history").write_text("15_1\n17_2\n")
    loss.expect_database(folder, 0)
    assert not loss.is_marked(folder)
    (folder.path / used / "PG_VERSION").unlink()
    if is_gone:
        (folder.path / used).rmdir()
    assert loss.is_marked(folder)
    assert loss.accept(folder)
    assert not (loss.is_marked(folder) or folder.path.exists())
    assert list(folder.path.parent.glob("db@before-*/15_1/PG_VERSION"))
