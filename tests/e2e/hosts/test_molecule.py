"""Run each Molecule scenario on containers, as `make molecule` does. A second run that changes anything fails it."""

from __future__ import annotations

import subprocess
import sys

import pytest
from labs.lab import say

from bootstrap.base import paths

SCENARIOS = sorted(path.parent.name for path in paths.CHECKOUT.glob("molecule/*/molecule.yml"))
pytestmark = [pytest.mark.e2e, pytest.mark.nightly]


def left(scenario: str) -> list[str]:
    """Return the scenario's machines and networks, and its folder with keys and secrets."""
    label = f"--filter=label=utopia.env=molecule-{scenario}"
    found: list[str] = []
    for words in (["ps", "--all", "--format={{.Names}}"], ["network", "ls", "--format={{.Name}}"]):
        done = subprocess.run(["docker", *words, label], capture_output=True, text=True, check=True)
        found += done.stdout.split()
    state = paths.state_path(f"molecule-{scenario}")
    return [*found, str(state)] if state.exists() else found


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_a_scenario_passes_and_leaves_nothing(scenario: str) -> None:
    subprocess.run(["make", ".venv-molecule/ready"], cwd=paths.CHECKOUT, check=True)
    command = [sys.executable, str(paths.CHECKOUT / "molecule" / "run.py"), scenario]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{done.stdout}\n{done.stderr[-8000:]}"
    say(done.stdout.strip().splitlines()[-1])
    assert left(scenario) == []
