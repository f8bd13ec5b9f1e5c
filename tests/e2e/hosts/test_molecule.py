"""Run each Molecule scenario on containers."""

from __future__ import annotations

import pytest
from labs.molecule_lab import run_scenario

from bootstrap.base import paths

SCENARIOS = sorted(path.parent.name for path in paths.CHECKOUT.glob("molecule/*/molecule.yml"))
pytestmark = [pytest.mark.e2e, pytest.mark.nightly]


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_a_scenario_passes_and_leaves_nothing(scenario: str) -> None:
    assert f"{scenario}: 0 changes in " in run_scenario(scenario, "docker")
