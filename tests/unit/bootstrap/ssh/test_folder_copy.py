"""The real scripts copy between nodes that are folders."""

import random
from pathlib import Path

import pytest
from stand_ins.folder_nodes import FolderDisks

from bootstrap.base.errors import MachinesError
from bootstrap.ssh import folder_copy

NAME = "a b;$c"
FOLDER, LARGE = f"/var/lib/{NAME}", random.Random(1).randbytes(500_000)


@pytest.fixture
def disks(tmp_path):
    for node, file, content in (("old", "inner/large", LARGE), ("old", ".hidden", b""), ("new", "theirs", b"kept")):
        (path := tmp_path / node / NAME / file).parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    return FolderDisks(tmp_path)


def names(disks):
    return sorted(path.name for path in (disks.folder / "new" / NAME).iterdir())


def test_the_copy_is_equal_and_the_targets_files_are_set_aside(disks, tmp_path):
    (tmp_path / "old" / NAME).chmod(0o750)
    aside = folder_copy.copy(disks, FOLDER, "old", "new")
    assert (names(disks), Path(aside, "theirs").read_text()) == ([".hidden", "inner"], "kept")
    assert (tmp_path / "new" / NAME / "inner/large").read_bytes() == LARGE
    assert (tmp_path / "new" / NAME).stat().st_mode & 0o777 == 0o750
    assert folder_copy.copy(disks, FOLDER, "old", "bare") == ""


def test_a_missing_folder_changes_nothing(disks):
    assert (folder_copy.copy(disks, FOLDER, "bare", "new"), names(disks)) == ("", ["theirs"])


def test_a_cut_stream_changes_nothing(disks, monkeypatch):
    monkeypatch.setattr(folder_copy, "_PACK", folder_copy._PACK.rstrip() + " | sed -n 1,3p")
    with pytest.raises(MachinesError):
        folder_copy.copy(disks, FOLDER, "old", "new")
    assert names(disks) == ["theirs"]


def test_a_target_that_cannot_write_gives_its_reason(disks, tmp_path):
    (tmp_path / "file").touch()
    with pytest.raises(MachinesError) as caught:
        folder_copy.copy(disks, FOLDER, "old", "file")
    assert "Not a directory" in str(caught.value.lines)
