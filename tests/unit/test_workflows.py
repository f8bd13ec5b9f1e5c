"""Workflows call what exists, and cover everything. tests/services/workflows checks their syntax."""

from __future__ import annotations

import re
import shlex
from pathlib import Path
from typing import Any

import parts
import pytest
import rota
import yaml
from harness import downloads

import bootstrap.cli
import utopia.cli
from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus

OURS = paths.CHECKOUT / ".github" / "workflows"
EXAMPLES = paths.CHECKOUT / "examples" / "pipelines"
MAKEFILE = (paths.CHECKOUT / "Makefile").read_text()
GITHUBS_MINUTES = 360


def jobs(file: Path) -> dict[str, Any]:
    return yaml.safe_load(file.read_text())["jobs"]


def scripts(file: Path) -> list[str]:
    return [step["run"] for job in jobs(file).values() for step in job["steps"] if "run" in step]


def calls(file: Path, program: str) -> list[list[str]]:
    """Return the arguments of each call of a program."""
    lines = [line.partition("||")[0] for script in scripts(file) for line in script.splitlines()]
    lines = [re.sub(r"\${\w+:\+(\S+)}", r"\1", line) for line in lines]
    return [shlex.split(line.replace("$GITHUB_SHA", "0" * 40))[1:] for line in lines if line.startswith(f"{program} ")]


def test_our_workflows_only_call_make_targets_in_debian() -> None:
    targets = set()
    for script in (script for file in OURS.iterdir() for script in scripts(file)):
        in_debian = r"sudo \.ci/debian "
        found = re.fullmatch(in_debian + r"make ([a-z-]+)((?: [A-Z]+=(?:\w+|\${{ \S+ }}))*)", script)
        assert found, script
        assert f"\n{found[1]}:" in MAKEFILE
        assert [name for name in re.findall(r"([A-Z]+)=", found[2]) if name not in MAKEFILE] == []
        targets.add(found[1])
    assert targets == {"check", "test", "molecule", "gate", "rota"}


@pytest.mark.parametrize("file", sorted(OURS.iterdir()), ids=lambda file: file.name)
def test_one_job_downloads_for_all_others(file: Path) -> None:
    [first] = [job for job in jobs(file).values() if "needs" not in job]
    assert "strategy" not in first
    for job in jobs(file).values():
        before = job["steps"][: job["steps"].index({"uses": "./.github/actions/debian"})]
        assert not [step for step in before if "run" in step]


def test_the_cache_has_each_release_of_the_artifacts_and_follows_their_list() -> None:
    assert len({entry.sha256 for entry in downloads.public() if entry.name == "elasticsearch-small"}) > 1
    action = (OURS.parent / "actions/debian/action.yml").read_text()
    files = re.findall(r"'(.*?)'", action.partition("hashFiles")[2])
    assert "pillar/artifacts.yaml" in files
    assert all((paths.CHECKOUT / name).is_file() for name in files)


@pytest.mark.parametrize("file", sorted(EXAMPLES.glob("*.yml")), ids=lambda file: file.name)
def test_the_examples_use_only_programs_of_the_runner(file: Path) -> None:
    """They are listed in images/ubuntu/Ubuntu2404-Readme.md of github.com/actions/runner-images."""
    present = {"python3", "pip", "ssh-agent", "ssh-add", "echo", "export", "printenv", "test"}
    used = {command.split()[0] for script in scripts(file) for command in re.findall(r"[^|&;\n]+", script)}
    assert used - present <= {"bootstrap", "utopia", '"$RUNNER_TEMP/venv/bin/pip"'}
    assert all(job["runs-on"] in ("ubuntu-24.04", ["self-hosted", "linux"]) for job in jobs(file).values())


@pytest.mark.parametrize("file", sorted(EXAMPLES.glob("*.yml")), ids=lambda file: file.name)
def test_the_examples_bring_the_python_that_the_commands_need(file: Path) -> None:
    wanted = {"python-version": (paths.CHECKOUT / ".python-version").read_text().strip()}
    for job in jobs(file).values():
        assert [step["with"] for step in job["steps"] if "setup-python" in step.get("uses", "")] == [wanted]


def test_the_matrix_has_every_scenario() -> None:
    scenarios = sorted(file.parent.name for file in paths.CHECKOUT.glob("molecule/*/molecule.yml"))
    assert jobs(OURS / "molecule.yml")["scenario"]["strategy"]["matrix"]["scenario"] == scenarios


def test_the_night_has_every_part_of_the_long_tests() -> None:
    job = jobs(OURS / "nightly.yml")["nightly"]
    assert sorted([*job["strategy"]["matrix"]["part"], *parts.SUPPLIED]) == sorted(rota.PARTS)
    assert job["steps"][0]["with"]["fetch-depth"] == 0


@pytest.mark.parametrize("file", sorted([*OURS.iterdir(), *EXAMPLES.glob("*.yml")]), ids=lambda file: file.name)
def test_jobs_only_read_the_repository_and_end_in_time(file: Path) -> None:
    assert yaml.safe_load(file.read_text())["permissions"] == {"contents": "read"}
    for job in jobs(file).values():
        assert "permissions" not in job
        assert job["timeout-minutes"] < GITHUBS_MINUTES
        assert job["steps"][0]["with"]["persist-credentials"] is False
        assert "environment" in job or "secrets." not in str(job)


def test_the_pipeline_of_operators_has_real_commands() -> None:
    file, parser = EXAMPLES / "operators.yml", bootstrap.cli.parsers()[0]
    parsed = [parser.parse_args(words) for words in calls(file, "bootstrap")]
    assert [args.command for args in parsed] == ["validate", "state", "diff", "diff", "upgrade", "cluster", "verify"]
    assert (parsed[4].scheduled, parsed[4].accept_downtime) == (True, [])
    assert yaml.safe_load(file.read_text())["on"]["schedule"]
    assert [args.env for args in parsed] == ["prod/cluster.yaml", *["prod"] * 6], "a missing file must fail"
    assert f"bootstrap diff --env prod || test $? = {int(ExitStatus.DRIFT)}" in scripts(file)


def test_the_pipeline_of_developers_has_real_commands() -> None:
    found = calls(EXAMPLES / "developers.yml", "utopia")
    modules = [utopia.cli.parser_of(name).parse_args(words).run.__module__ for name, *words in found]
    assert modules == ["utopia.cli.validate", "utopia.cli.deploy"]
    assert all("--all" in words for words in found), "a converted Compose project has no utopia.yaml"
    found = calls(EXAMPLES / "previews.yml", "utopia")
    assert [utopia.cli.parser_of(name).parse_args(words).end for name, *words in found] == [False, True]
