"""Play the seeds and scenarios of `make test`. They run in another process, because they replace its clock."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from simulation.known import KNOWN
from simulation.scenarios import SCENARIOS
from simulation.workload import THEMES

pytestmark = pytest.mark.timeout(3600)  # the first test waits for all stories. Each has a limit of CPU time
SEEDS = [str(seed) for seed in range(100)]
STEPS = (
    *("release command", "new", "sending", "watching", "reverting", "back", "ended", "before the canary"),
    *(f"canary {stage}" for stage in ("starting", "comparing", "waiting", "promoting", "stopping")),
    *(f"move: {step}" for step in ("preparing", "holding", "stopping", "copying", "switching", "settling")),
)
FAULTS = (
    *("crash", "restart", "freeze", "split", "lost host", "ZooKeeper election", "Mesos election"),
    *("late message", "lost message", "repeated statuses", "killed container", "lost agent", "split agent"),
)


class KnownFaultError(Exception):
    """A scenario shows the fault of its name."""


def play(names, **variables):
    command = [sys.executable, Path(__file__).parent, "--json", *names]
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, check=False)
    found = {each["name"]: each for each in map(json.loads, done.stdout.splitlines())}
    assert list(found) == names, done.stderr
    return found


@pytest.fixture(scope="module")
def outcomes():
    return play([*SEEDS, *SCENARIOS])


def require_only(outcome, allowed):
    """Fail with the whole story, unless these known faults explain each violation."""
    found = [each for each in outcome["violations"] if each["known"] not in allowed]
    if found or outcome["error"]:
        lines = [f"{each['at']:.3f} {each['kind']}: {each['app']} {each['detail']}" for each in found]
        replay = f"replay: .venv/bin/python tests/simulation {outcome['name']} --story --details"
        pytest.fail("\n".join([outcome["story"], outcome["error"], *lines, replay]), pytrace=False)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_seed_shows_no_unknown_fault(outcomes, seed):
    require_only(outcomes[seed], KNOWN)


@pytest.mark.parametrize("name", [name for name in SCENARIOS if name not in KNOWN])
def test_a_scenario_keeps_all_promises(outcomes, name):
    require_only(outcomes[name], ())


@pytest.mark.xfail(strict=True, raises=KnownFaultError, reason="once it is repaired, delete it from known.py")
@pytest.mark.parametrize("name", KNOWN)
def test_a_known_fault_is_repaired(outcomes, name):
    require_only(outcomes[name], [name])
    if outcomes[name]["violations"]:
        raise KnownFaultError(outcomes[name]["violations"])


def test_the_seeds_reach_every_step_and_every_kind_of_fault(outcomes):
    reached = {name for seed in SEEDS for name in outcomes[seed]["reached"]}
    assert {*(f"step {each}" for each in STEPS), *(f"fault {each}" for each in FAULTS)} - reached == set()


def test_a_seed_replays_exactly_in_another_order_and_environment(outcomes):
    again = play(SEEDS[: len(THEMES)][::-1], PYTHONHASHSEED="4711", TZ="Asia/Kathmandu")
    for seed, outcome in again.items():
        assert outcome["story"] == outcomes[seed]["story"]
        assert outcome["digest"] == outcomes[seed]["digest"]
