"""Play the seeds and scenarios of `make test`. They run in another process, because they replace its clock."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from labs.older_release import OlderRelease

from services.console.records.steps import TRANSITIONS
from simulation.scenarios import SCENARIOS
from simulation.workload import THEMES

pytestmark = pytest.mark.timeout(3600)  # the first test waits for all stories. Each has a limit of CPU time
SEEDS = [str(seed) for seed in range(200)]
FAULTS = (
    *("crash", "restart", "freeze", "split", "lost host", "ZooKeeper election", "Mesos election"),
    *("late message", "lost message", "repeated statuses", "killed container", "lost agent", "split agent", "refusal"),
)


def play(names, **variables):
    command = [sys.executable, Path(__file__).parent, "--json", "--processes", "2", *names]
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, check=False)
    found = {each["name"]: each for each in map(json.loads, done.stdout.splitlines())}
    assert sorted(found) == sorted(names), done.stderr
    return found


@pytest.fixture(scope="module")
def outcomes():
    return play([*SEEDS, *SCENARIOS])


def require_success(outcome):
    """Fail with the whole story."""
    if (found := outcome["violations"]) or outcome["error"]:
        lines = [f"{each['at']:.3f} {each['kind']}: {each['app']} {each['detail']}" for each in found]
        replay = f"replay: .venv/bin/python tests/simulation {outcome['name']} --story --details"
        pytest.fail("\n".join([outcome["story"], outcome["error"], *lines, replay]), pytrace=False)


@pytest.mark.parametrize("name", [*SEEDS, *SCENARIOS])
def test_a_story_keeps_all_promises(outcomes, name):
    require_success(outcomes[name])


def test_the_seeds_reach_every_transition_and_every_kind_of_fault(outcomes):
    reached = {name for seed in SEEDS for name in outcomes[seed]["reached"]}
    transitions = {f"transition {step} > {each}" for step, following in TRANSITIONS.items() for each in following}
    assert {*transitions, *(f"fault {each}" for each in FAULTS)} - reached == set()


@pytest.mark.nightly
def test_the_journals_of_0_4_0_continue_from_each_step():
    require_success(*play([f"upgrade:{OlderRelease('0.4.0').folder}"]).values())


def test_a_story_replays_exactly_in_another_order_and_environment(outcomes):
    again = play([*SEEDS[: len(THEMES)][::-1], next(iter(SCENARIOS))], PYTHONHASHSEED="4711", TZ="Asia/Kathmandu")
    for seed, outcome in again.items():
        assert outcome["story"] == outcomes[seed]["story"]
        assert outcome["digest"] == outcomes[seed]["digest"]
