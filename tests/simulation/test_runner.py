"""Play several stories in one run."""

import json
import subprocess
import sys
from pathlib import Path


def run(*arguments):
    command = [sys.executable, Path(__file__).parent, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def digests(*arguments):
    return {each["name"]: each["digest"] for each in map(json.loads, run("--json", *arguments).stdout.splitlines())}


def test_the_number_of_processes_changes_no_story():
    alone = digests("0-3")
    assert len(set(alone.values())) == 4
    assert digests("0-3", "--processes", "3") == alone


def test_a_long_run_prints_one_line_for_each_failure_and_its_progress():
    done = run(*["missing"] * 101)
    assert done.returncode == 1
    assert done.stdout.splitlines()[:-2] == ["FAILED missing: KeyError: 'missing'"] * 101
    assert done.stderr.startswith("100 of 101 stories, 100 failed, ")


def test_no_processes_are_rejected():
    done = run("0", "-j", "0")
    assert done.returncode == 2
    assert "expected a number from 1, found '0'" in done.stderr
