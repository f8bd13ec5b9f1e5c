"""A seal finds each kind of damage, and reads no file twice without a reason."""

from __future__ import annotations

import os
import random

import pytest


@pytest.fixture
def sealed(load, tmp_path):
    checksums, tree = load("_modules/checksums"), tmp_path / "tree"
    checksums.CHECKED = tmp_path / "run"
    (tree / "lib/__pycache__").mkdir(parents=True)
    (tree / "lib/code").write_bytes(random.Random(1).randbytes(3000))
    (tree / "lib/__pycache__/code.pyc").write_text("bytecode")
    (tree / "python").symlink_to("/elsewhere")
    checksums.make(f"{tree}/.seal", [str(tree)])
    return checksums, tree


def flip(path):
    before, content = path.stat(), bytearray(path.read_bytes())
    content[0] ^= 1
    path.with_name("new").write_bytes(content)
    path.with_name("new").replace(path)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


@pytest.mark.parametrize("name", ["lib/code", ".seal"])
@pytest.mark.parametrize(
    "damage", [os.unlink, flip, lambda path: path.write_bytes(b""), lambda path: os.truncate(path, 9)]
)
def test_damage_is_named(sealed, name, damage):
    checksums, tree = sealed
    assert checksums.broken(f"{tree}/.seal") == ""
    damage(tree / name)
    assert str(tree / name) in checksums.broken(f"{tree}/.seal")


def test_a_lost_link_is_damage_but_bytecode_and_further_files_are_not(sealed):
    checksums, tree = sealed
    (tree / "lib/__pycache__/code.pyc").unlink()
    (tree / "plugin").touch()
    assert checksums.broken(f"{tree}/.seal") == ""
    (tree / "python").unlink()
    assert "python" in checksums.broken(f"{tree}/.seal")


def test_files_are_read_once_after_a_boot(sealed):
    checksums, tree = sealed
    read, checksum = [], checksums._sum
    checksums._sum = lambda file: read.append(file) or checksum(file)
    checksums.CHECKED = checksums.CHECKED.with_name("next boot")
    assert [checksums.broken(f"{tree}/.seal") for _ in range(3)] == [""] * 3
    assert sorted(read) == [f"{tree}/lib/code", f"{tree}/python"]
