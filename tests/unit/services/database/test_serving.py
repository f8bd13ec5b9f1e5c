"""A server starts on the right folder, and never on an empty one beside data."""

import pytest

from services.database import serving
from services.database.engine import FailedError
from services.database.folders import Folders
from services.database.redis import Redis


class Failing(Redis):
    def upgrade(self, old, version, folder):
        super().upgrade(old, version, folder)
        raise FailedError("no space")


def start(root, version, kind=Redis):
    Folders(root).use(folder := serving.chosen(kind(version, 64, "x"), Folders(root)))
    return folder


def test_a_failed_upgrade_leaves_only_the_old_data(tmp_path):
    old = start(tmp_path, "7")
    with pytest.raises(FailedError):
        start(tmp_path, "10", Failing)
    assert sorted(tmp_path.iterdir()) == [old, tmp_path / "history"]
    assert start(tmp_path, "7") == old


def test_a_second_upgrade_takes_what_was_written_after_the_rollback(tmp_path):
    old, first = start(tmp_path, "7"), start(tmp_path, "8")
    (start(tmp_path, "7") / "row").touch()
    second = start(tmp_path, "8")
    assert (second / "row").exists()
    assert Folders(tmp_path).kept() == [old, first, second]


def test_an_interrupted_first_start_continues(tmp_path):
    (tmp_path / "unfinished" / "part").mkdir(parents=True)
    made = serving.chosen(Redis("7", 64, "x"), Folders(tmp_path))
    assert (start(tmp_path, "7"), list(made.iterdir())) == (made, [])


@pytest.mark.parametrize(("name", "text"), [("dump.rdb", ""), ("history", "7_lost"), ("history", "8_newer")])
def test_no_empty_database_hides_other_data(tmp_path, name, text):
    (tmp_path / name).write_text(text)
    with pytest.raises(FailedError):
        start(tmp_path, "7")


def test_a_base_that_recovers_is_no_former_folder(tmp_path):
    (tmp_path / "0_recovering").mkdir()
    assert Folders(tmp_path).kept() == []


def test_no_server_starts_on_an_emptied_folder_beside_former_data(tmp_path, monkeypatch):
    monkeypatch.setattr(serving, "_CONTROL", tmp_path / "control")
    (start(tmp_path, "7") / "rows").touch()
    (start(tmp_path, "8") / "rows").unlink()
    with pytest.raises(FailedError, match="was emptied"):
        serving.serve(Redis("8", 64, "x"), Folders(tmp_path))
