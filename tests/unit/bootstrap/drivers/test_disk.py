"""The cache of disks: what is built again, what is kept, and what a failure leaves."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from bootstrap.drivers import disk


def fill(folder: Path) -> None:
    (folder / "disk").write_text("whole")


def fail(folder: Path) -> None:
    (folder / "half").touch()
    raise OSError("no space")


def folders(cache: Path) -> set[str]:
    return {path.name for path in cache.iterdir() if path.is_dir()}


def test_another_image_or_login_is_another_disk() -> None:
    assert len({disk.key("a", ""), disk.key("b", ""), disk.key("a", "useradd x"), disk.key("a", "")}) == 3


def test_a_disk_is_made_once(tmp_path: Path) -> None:
    disk.cached(tmp_path / "a", fill)
    assert (disk.cached(tmp_path / "a", fail) / "disk").read_text() == "whole"


def test_a_failed_build_leaves_nothing(tmp_path: Path) -> None:
    with pytest.raises(OSError, match="no space"):
        disk.cached(tmp_path / "a", fail)
    assert folders(tmp_path) == set()


def test_nothing_of_a_killed_build_is_used(tmp_path: Path) -> None:
    (tmp_path / "a.draft").mkdir()
    (tmp_path / "a.draft" / "half").touch()
    assert [path.name for path in disk.cached(tmp_path / "a", fill).iterdir()] == ["disk"]


def test_the_longest_unused_disk_goes_but_not_one_that_is_being_built(tmp_path: Path) -> None:
    for age, name in enumerate(["other.draft", "a", "b", "c", "d"]):
        (tmp_path / name).mkdir()
        os.utime(tmp_path / name, (age, age))
    disk.cached(tmp_path / "a", fail)
    disk.cached(tmp_path / "e", fill)
    assert folders(tmp_path) == {"other.draft", "a", "c", "d", "e"}
