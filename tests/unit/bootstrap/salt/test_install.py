"""Test the installation of Salt on a node: whether it exists, and which files are sent."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from harness import salt_module

from bootstrap.artifacts import wheelhouse
from bootstrap.base.process import Result
from bootstrap.salt import install as salt_install

RUNNING = Path(sys.executable).resolve().name


@pytest.mark.parametrize(
    ("stamp", "interpreter", "library", "status"),
    [
        (None, None, RUNNING, salt_install.NEEDED),
        ("KEY", "{venv}/bin/python", RUNNING, 0),
        ("another", "{venv}/bin/python", RUNNING, salt_install.NEEDED),
        ("KEY", "/somewhere/else/bin/python", RUNNING, salt_install.NEEDED),
        ("KEY", "{venv}/bin/python", "python3.5", salt_install.NEEDED),  # Debian was upgraded
    ],
)
def test_salt_is_needed_unless_the_pinned_one_can_start(
    tmp_path: Path, stamp: str | None, interpreter: str | None, library: str, status: int
) -> None:
    venv = tmp_path / "salt"
    (venv / "lib" / library).mkdir(parents=True)
    if stamp and interpreter:
        (venv / "bin").mkdir(parents=True)
        (venv / "bin/python").symlink_to(sys.executable)
        (venv / ".stamp").write_text(stamp.replace("KEY", wheelhouse.key()) + "\n")
        (venv / "bin/salt-call").write_text(f"#!{interpreter.format(venv=venv)}\nimport sys\n")
    checksums = salt_module.load("_modules/checksums")
    checksums.CHECKED = tmp_path / "run"
    checksums.make(f"{venv}/.seal", [str(venv)])
    script = salt_install.check().replace(salt_install.VENV, str(venv)).replace("/run/", f"{tmp_path}/run/")
    assert subprocess.run(["sh", "-euc", script], check=False).returncode == status
    if not status:
        (venv / "bin/salt-call").write_text(f"#!{venv}/bin/python\n\0")
        assert subprocess.run(["sh", "-euc", script], check=False).returncode == salt_install.NEEDED


class Node:
    """A node that runs commands with a small installer. This one only records the files next to it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def run(self, node: str, script: str, **options: Any) -> Result:
        moved = script.replace("/var/tmp", str(self.folder)).replace(salt_install.VENV, f"{self.folder.parent}/venv")
        moved = moved.replace("/run/", f"{self.folder.parent}/run/")
        done = subprocess.run(["sh", "-c", moved], stdin=options["stdin"], capture_output=True, text=True, check=False)
        return Result(node, done.returncode, done.stdout, done.stderr)


def test_a_node_gets_the_packages_and_the_installer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    wheels, installer, node = tmp_path / "wheels", tmp_path / "install.sh", tmp_path / "node"
    for folder in (wheels, node, tmp_path / "venv"):
        folder.mkdir()
    (wheels / "salt.whl").write_text("salt")
    installer.write_text(f'ls "$1" >{tmp_path}/seen; echo "$2" >>{tmp_path}/seen\n')
    monkeypatch.setattr(wheelhouse, "ensure", lambda _progress: wheels)
    monkeypatch.setattr(wheelhouse, "INSTALLER", installer)
    hosts: Any = Node(node)
    salt_install.Installer(hosts, lambda _node, _text: None).install("agent-1")
    assert (tmp_path / "seen").read_text().split() == ["install.sh", "salt.whl", f"{tmp_path}/venv"]
    assert (tmp_path / "venv/.seal").exists()
    assert list(node.iterdir()) == []
