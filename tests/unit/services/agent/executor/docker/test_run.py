"""The `docker run` line, case by case: docker_run_cases.yaml."""

import shlex
from pathlib import Path
from typing import Any

import pytest
import yaml

from services.agent.executor.docker.run import compose, settings_of
from services.agent.executor.task import TaskError

SANDBOX = "/w/slaves/S/frameworks/F/executors/E/runs/C"
DATA = yaml.safe_load((Path(__file__).parent / "docker_run_cases.yaml").read_text())


@pytest.mark.parametrize("case", DATA["cases"].values(), ids=DATA["cases"].keys())
def test_line(case: dict[str, Any]) -> None:
    assert case.keys() <= {"task", "flags", "line", "has", "has_not", "environment", "variables", "fails"}
    over = case.get("task", {})
    container = {**DATA["base"]["container"], **over.get("container", {})}
    task = {**DATA["base"], **over, "container": container}
    settings = settings_of({"container": "mesos-C", "sandbox_directory": SANDBOX, **case.get("flags", {})})
    if "fails" in case:
        with pytest.raises(TaskError) as failure:
            compose(task, settings)
        assert str(failure.value) == case["fails"]
        return
    run = compose(task, settings)
    arguments = [*run.options, *run.program]
    of_mesos = ["MESOS_CONTAINER_NAME=mesos-C", "MESOS_SANDBOX=/mnt/mesos/sandbox"]
    assert run.lines == sorted([*case.get("variables", []), *of_mesos])
    if "line" in case:
        assert arguments == shlex.split(
            case["line"].replace("SANDBOX:", f"{SANDBOX}:").replace("SANDBOX/", f"{SANDBOX}/")
        )
    assert set(case.get("has", [])) <= set(arguments)
    assert not set(case.get("has_not", [])) & set(arguments)
    assert run.environment == case.get("environment", {})


@pytest.mark.parametrize(("app", "team"), [("shop/cart", "shop"), ("shop/eu/cart.mail", "shop"), ("hello", "")])
def test_the_last_labels_name_the_team_and_the_application(app: str, team: str) -> None:
    docker = {"image": "x", "parameters": [{"key": "label", "value": "utopia.team=pay"}]}
    command = {"environment": {"variables": [{"name": "MARATHON_APP_ID", "value": f"/{app}"}]}}
    task = {**DATA["base"], "command": command, "container": {"type": "DOCKER", "docker": docker}}
    run = compose(task, settings_of({"container": "mesos-C", "sandbox_directory": SANDBOX}))
    assert run.options[-2:] == [f"--label=utopia.team={team}", f"--label=utopia.application={app}"]
