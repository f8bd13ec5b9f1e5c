"""Services are started once, and again when their files are others."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from bootstrap.salt import units


@pytest.fixture
def systemctl(tmp_path: Path) -> tuple[Path, dict[str, str]]:
    folder = tmp_path / "bin"
    folder.mkdir()
    log = tmp_path / "calls"
    log.touch()
    (folder / "systemctl").write_text(
        f'#!/bin/sh\necho "$*" >>{log}\n[ "$1" = is-active ] && {{ [ -e {tmp_path}/active ]; exit; }}\n'
        '[ "$1" = show ] && echo Thu 1970-01-01 00:01:40 UTC\n'
        f'[ "$1" = restart ] && {{ [ ! -e {tmp_path}/broken ] && touch {tmp_path}/active; exit; }}\nexit 0\n'
    )
    (folder / "journalctl").write_text('#!/bin/sh\necho "journal: $*"\n')
    for program in folder.iterdir():
        program.chmod(0o755)
    return log, {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"}


def ensure(tmp_path: Path, environment: dict[str, str], services: Mapping[str, str], files=()) -> tuple[str, ...]:
    script = units.ensure(services, files).replace("/run/utopia", f"{tmp_path}/run")
    script = script.replace("/etc/systemd/", f"{tmp_path}/systemd/")
    done = subprocess.run(["sh", "-euc", script], env=environment, capture_output=True, text=True, check=True)
    return units.started_of(done.stdout)


def test_a_service_is_started_once_and_again_for_other_files_or_when_it_is_down(tmp_path: Path, systemctl: Any) -> None:
    log, environment = systemctl
    assert ensure(tmp_path, environment, {"salt-minion": "h1"}) == ("salt-minion",)
    assert "enable --quiet salt-minion" in log.read_text()
    assert ensure(tmp_path, environment, {"salt-minion": "h1"}) == ()
    assert ensure(tmp_path, environment, {"salt-minion": "h2"}) == ("salt-minion",)
    (tmp_path / "active").unlink()
    assert ensure(tmp_path, environment, {"salt-minion": "h2"}) == ("salt-minion",)


def test_only_the_service_whose_files_changed(tmp_path: Path, systemctl: Any) -> None:
    log, environment = systemctl
    assert ensure(tmp_path, environment, {"salt-master": "m", "salt-api": "a"}) == ("salt-master", "salt-api")
    log.write_text("")
    assert ensure(tmp_path, environment, {"salt-master": "m", "salt-api": "b"}) == ("salt-api",)
    assert "restart salt-api" in log.read_text()
    assert "restart salt-master" not in log.read_text()


def test_a_service_that_does_not_start_shows_its_journal(tmp_path: Path, systemctl: Any) -> None:
    _log, environment = systemctl
    (tmp_path / "broken").touch()
    with pytest.raises(subprocess.CalledProcessError) as failure:
        ensure(tmp_path, environment, {"salt-minion": "h1"})
    title, journal = failure.value.stderr.splitlines()
    assert title == "the end of the journal of salt-minion:"
    assert journal.endswith("-u salt-minion")
    (tmp_path / "broken").unlink()
    assert ensure(tmp_path, environment, {"salt-minion": "h1"}) == ("salt-minion",)


@pytest.mark.parametrize(("written", "started"), [(99, ()), (100.5, ("salt-api",)), (None, ("salt-api",))])
def test_after_a_boot_only_newer_files_cause_a_restart(tmp_path, systemctl, written, started):
    _log, environment = systemctl
    (tmp_path / "active").touch()
    file = tmp_path / "api.conf"
    if written:
        file.touch()
        os.utime(file, (written, written))
    files = [f"{tmp_path}/", str(file)]
    assert ensure(tmp_path, environment, {"salt-api": "a"}, files) == started
    assert ensure(tmp_path, environment, {"salt-api": "b"}, files) == ("salt-api",)
