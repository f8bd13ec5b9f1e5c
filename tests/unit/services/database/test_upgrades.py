"""Only the mark of an earlier upgrade leads back to a folder that was set aside."""

import shutil

import pytest

from services.database import serving, upgrades
from services.database.folders import Folders
from services.database.redis import Redis


@pytest.fixture
def folders(tmp_path):
    """The data after an upgrade with the mark X, the write A, a rollback to an image of 0.4.0, and the write B."""
    made = Folders(tmp_path)
    old = start(made, "7")
    (start(made, "8", "X") / "A").touch()
    assert upgrades.state(made, old) == "former"
    made.use(old)
    (old / "B").touch()
    return made


def start(folders, version, mark=""):
    folders.use(folder := serving.chosen(Redis(version, 64, "x"), folders, mark))
    upgrades.note_use(folders, folder, mark)
    return folder


def rows(folder):
    return "".join(each.name for each in folder.iterdir())


@pytest.mark.parametrize(("mark", "used", "aside"), [("X", "A", "B"), ("Y", "B", "A"), ("", "B", "A")])
def test_an_undo_returns_and_an_upgrade_converts(folders, mark, used, aside):
    assert rows(start(folders, "8", mark)) == used
    assert [rows(each) for each in folders.kept() if "set aside" in upgrades.state(folders, each)] == [aside]
    assert rows(start(folders, "7")) == "B"


def test_a_restart_never_switches(folders):
    assert start(folders, "8", "Y") == start(folders, "8", "X") == start(folders, "8")


def test_the_folder_of_a_failed_upgrade_does_not_hide_the_writes(folders):
    start(folders, "8", "failed")
    start(folders, "7")
    assert rows(start(folders, "8", "X")) == "A"


def test_without_its_folder_the_present_data_is_converted(folders):
    shutil.rmtree(folders.kept()[-1])
    assert rows(start(folders, "8", "X")) == "B"


@pytest.mark.parametrize("text", ["", "[]", '{"marks": 1}'])
def test_a_damaged_record_stops_nothing(folders, capsys, text):
    (folders.root / "upgrades").write_text(text)
    assert rows(start(folders, "8", "X")) == "B"
    assert "is damaged" in capsys.readouterr().err
