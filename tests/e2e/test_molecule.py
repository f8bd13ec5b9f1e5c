"""Run one Molecule scenario as `make molecule` runs all. Their roles are in the cluster `local` as well."""

from __future__ import annotations

import subprocess
import sys

import pytest
from labs.lab import say

from bootstrap.base import paths

SCENARIO = "base"  # the fastest
pytestmark = [pytest.mark.e2e, pytest.mark.nightly]


def left() -> list[str]:
    """Return the scenario's machines and networks, and its folder with keys and secrets."""
    label = f"--filter=label=utopia.env=molecule-{SCENARIO}"
    found: list[str] = []
    for words in (["ps", "--all", "--format={{.Names}}"], ["network", "ls", "--format={{.Name}}"]):
        done = subprocess.run(["docker", *words, label], capture_output=True, text=True, check=True)
        found += done.stdout.split()
    state = paths.state_path(f"molecule-{SCENARIO}")
    return [*found, str(state)] if state.exists() else found


def test_a_scenario_passes_and_leaves_nothing() -> None:
    subprocess.run(["make", ".venv-molecule/ready"], cwd=paths.CHECKOUT, check=True)
    command = [sys.executable, str(paths.CHECKOUT / "molecule" / "run.py"), SCENARIO]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{done.stdout}\n{done.stderr[-8000:]}"
    say(done.stdout.strip().splitlines()[-1])
    assert left() == []
