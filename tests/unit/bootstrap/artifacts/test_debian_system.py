"""File systems of Debian for images."""

from __future__ import annotations

import tarfile
from pathlib import Path

from bootstrap.artifacts import apt_sources, debian_system
from bootstrap.base import engine


def test_a_machine_without_sources_of_debian_uses_debians_own(tmp_path: Path, monkeypatch) -> None:
    """Such as one with Ubuntu."""
    monkeypatch.setattr(apt_sources, "of_release", lambda _release: "")
    engine.install(debian_system.PROGRAMS, print, why="this test uses it")
    (tmp_path / "packages").write_text("busybox-static\n")
    done = debian_system.write(tmp_path / "system.tar", tmp_path / "packages", "--variant=extract")
    assert done.ok, done.err
    with tarfile.open(tmp_path / "system.tar") as system:
        assert system.getmember("./bin/busybox").size > 1 << 20
