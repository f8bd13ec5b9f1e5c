"""A migration runs once, also if the leaders of console and scheduler are killed while it runs."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from harness.waiting import eventually
from labs.console_lab import SECONDS, ConsoleLab, utopia_yaml
from labs.lab_runs import Runs, with_output
from stand_ins.mesos_simulator import MesosSimulator
from stand_ins.simulated_agent import SimulatedTask


@pytest.fixture
def migrations(lab: ConsoleLab) -> Iterator[Runs]:
    with with_output(lab) as runs:
        yield runs


def begin(lab: ConsoleLab, app: str, version: int) -> None:
    """Deploy a version, and wait for the first output of its migration."""
    client = lab.client()
    plan = client.deploy(app, utopia_yaml(app, version, release="./migrate", instances=1))
    assert any("runs once" in change["text"] for change in plan["changes"])
    assert any(event["text"] == "| begun" for event in client.events(app, plan["release"]))


def output(texts: list[str]) -> list[str]:
    return [text for text in texts if text.startswith("| ")]


def image(lab: ConsoleLab, app: str) -> Any:
    return lab.marathon(f"/v2/apps/{app}")["app"]["container"]["docker"]["image"]


def test_instances_start_only_after_a_success(lab: ConsoleLab, app: str, migrations: Runs) -> None:
    begin(lab, app, 1)
    assert f"/{app}" not in [each["id"] for each in lab.marathon("/v2/apps")["apps"]]
    migrations.end()
    texts, end = lab.client().follow(app, 1)
    assert (output(texts), end["status"]) == (["| begun", "| ended"], 0)

    begin(lab, app, 2)
    assert migrations.launched[-1].info["container"]["docker"]["image"] == "example/cart:2"
    migrations.end(3)
    end = lab.client().follow(app, 2)[1]
    assert (end["status"], image(lab, app)) == (21, "example/cart:1")
    [note] = lab.client().ask("GET", f"/v1/apps/{app}/why")["notes"]
    assert note["facts"][0]["text"] == "the release command exited with status 3"


@pytest.mark.nightly
def test_rollback_stops_it(lab: ConsoleLab, app: str, migrations: Runs) -> None:
    begin(lab, app, 1)
    lab.client().act(app, "rollback")
    assert lab.client().follow(app, 1)[1]["result"] == "stopped"
    assert [task.state for task in migrations.launched] == ["TASK_KILLED"]


@pytest.mark.nightly
@pytest.mark.parametrize("host", ["stays", "is gone"])
def test_leaders_are_killed(lab: ConsoleLab, app: str, migrations: Runs, host: str) -> None:
    """The migration ends while no scheduler leads, and its console is dead."""
    begin(lab, app, 1)
    leader = lab.leader()
    try:
        leader.end(signal.SIGKILL)
        lab.scheduler.end(signal.SIGKILL)
        if host == "stays":
            migrations.end()
        else:
            lab.do(lambda: lab.mesos.update(migrations.launched[0], "TASK_GONE"))
    finally:
        lab.scheduler.start()
        leader.start()
    eventually(lab.marathon_leads, SECONDS, lab.logs)
    texts, end = lab.client().follow(app, 1)
    if host == "stays":
        assert (output(texts), end["status"]) == (["| begun", "| ended"], 0)
    else:
        assert (end["status"], "was lost" in end["error"]["cause"]) == (21, True)
    assert len(migrations.launched) == 1


@pytest.mark.nightly
@pytest.mark.parametrize("killed", ["console", "scheduler"])
def test_a_leader_is_killed_at_the_launch(lab: ConsoleLab, app: str, migrations: Runs, killed: str) -> None:
    program, behave = lab.leader() if killed == "console" else lab.scheduler, lab.mesos.behaviour

    def kill_first(mesos: MesosSimulator, task: SimulatedTask) -> None:
        if not migrations.launched:
            program.end(signal.SIGKILL)  # before any status of the task
        behave(mesos, task)

    lab.mesos.behaviour = kill_first
    lab.client().deploy(app, utopia_yaml(app, release="./migrate", instances=1))
    eventually(lambda: migrations.launched, SECONDS, lab.logs)
    program.start()
    eventually(lab.marathon_leads, SECONDS, lab.logs)
    assert any(event["text"] == "| begun" for event in lab.client().events(app, 1))
    migrations.end()
    texts, end = lab.client().follow(app, 1)
    assert (output(texts), end["status"], len(migrations.launched)) == (["| begun", "| ended"], 0, 1)


def test_all_commands_know_an_application_whose_first_release_failed(lab, app, migrations, utopia) -> None:
    Path("utopia.yaml").write_text(utopia_yaml(app))
    begin(lab, app, 1)
    migrations.end(1)
    list(lab.client().events(app, 1))
    assert "the release command exited with status 1" in utopia("why", 14)
    assert "no live release: release 1 failed" in utopia("status", 14)
    eventually(lambda: app.partition("/")[2] in str(lab.client().ask("GET", "/v1/apps")), SECONDS, lab.logs)
    for command in ("restart", "scale 2", "rollback", "data move --yes", "exec -- true"):
        assert "has no live release: release 1 failed" in utopia(command, 3)
    for command in ("releases", "config set A=1", "secret list", "job list", "plan"):
        assert "does not exist" not in utopia(command)
    assert "this run has its image and settings" in utopia("job run --detach -- ./migrate --dry")
    eventually(lambda: len(migrations.launched) == 2, SECONDS, lab.logs)
    utopia("remove --yes")
    eventually(lambda: migrations.launched[-1].state == "TASK_KILLED", SECONDS, lab.logs)
    assert "does not exist" in utopia("restart", 3)
