"""The environment's SSH key is replaced without a moment in which a machine rejects the state folder's key."""

from __future__ import annotations

import random
import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bootstrap.base.errors import UnreachableError
from bootstrap.base.process import Result
from bootstrap.operations.rotation import ssh_key
from bootstrap.ssh import keys
from bootstrap.topology.model import Machine

OTHER = "ssh-ed25519 AAAAother colleague\n"
JUMP = Machine("jump", "192.0.2.9", 22, "root", ())
MACHINES = (Machine("a", "192.0.2.1", 22, "root", (), through=JUMP), Machine("own", "192.0.2.2", 22, "x", (), key="k"))


@pytest.mark.parametrize("seed", range(4))
def test_wherever_it_stops(seed: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    rng, old = random.Random(seed), keys.public_line("e")
    files = {node: tmp_path / node / ".ssh" / "authorized_keys" for node in ("a", "jump")}
    for file in files.values():
        file.parent.mkdir(parents=True)
        file.write_text(f'{OTHER}from="192.0.2.7" {old}\n')

    def run(node: str, command: str) -> Any:
        if rng.random() < 0.2:
            return UnreachableError("down")
        home = {"HOME": str(tmp_path / node), "PATH": "/usr/bin:/bin"}
        done = subprocess.run(["sh", "-c", command], env=home, capture_output=True, text=True, check=False)
        return Result(node, done.returncode, done.stdout, done.stderr)

    hosts = SimpleNamespace(run_all=lambda text, nodes, **_: {node: run(node, text) for node in nodes}, close=list)
    monkeypatch.setattr(ssh_key, "Hosts", lambda *_: hosts)
    context: Any = SimpleNamespace(cluster=SimpleNamespace(env="e"), machines=MACHINES)
    phase: Any = SimpleNamespace(nodes=("a", "own"))
    while True:
        try:
            assert ssh_key.run(context, phase).changes == {"a": 1}
            break
        except UnreachableError:
            assert all(keys.public_line("e") in file.read_text() for file in files.values())
    assert keys.public_line("e") != old
    assert {file.read_text() for file in files.values()} == {f'{OTHER}from="192.0.2.7" {keys.public_line("e")}\n'}
    assert sorted(path.name for path in (tmp_path / "state/e/ssh").iterdir()) == ["id_ed25519", "id_ed25519.pub"]
