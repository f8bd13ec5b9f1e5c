"""Test how a new leader tells a lost store from a first start."""

from __future__ import annotations

import asyncio
import socket
from pathlib import Path
from typing import Any

import pytest
from harness.free_ports import free_port
from unit.services.scheduler.recovery.recovery_lab import Lab, scenario
from unit.services.scheduler.simulated_cluster import app

from services.scheduler.mesos import silence
from services.scheduler.recovery import note, survey
from services.scheduler.recovery.gate import NotLostError, State
from utopia_lib.model.definition import labels


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "framework-id"


async def running(lab: Lab) -> set[str]:
    """Start for the first time, and return the tasks of one application."""
    async with lab.leading():
        await lab.deploy(app(instances=2))
    lab.mesos.calls.clear()
    return lab.tasks()


def test_the_note_shows_a_loss_without_mesos(file: Path) -> None:
    async def play(lab: Lab) -> None:
        file.write_text("old-0000\n")
        async with lab.elected():
            await lab.held(State.LOST)
        assert "`bootstrap restore --part zookeeper`" in lab.gate.message
        assert "`bootstrap recovery`" in lab.gate.message
        assert lab.tree.nodes == {}

    scenario(play, framework_id_file=str(file), master="127.0.0.1:1")


def test_a_new_node_waits_for_the_agents_of_a_new_master_and_then_for_a_restore(file: Path) -> None:
    async def play(lab: Lab) -> None:
        tasks, backup = await running(lab), lab.backup()
        lab.tree.nodes, lab.mesos.expected = {}, set(lab.mesos.agents)
        async with lab.elected() as starting:
            await lab.held(State.CHECKING)
            assert "127.0.0.1, 127.0.0.2" in lab.gate.message
            lab.mesos.expected = set()
            await lab.held(State.LOST)
            lab.restore(dict(list(backup.items())[:2]), complete=False)
            await lab.held(State.LOADING)
            lab.mesos.expected = {"a-1"}
            lab.restore(backup)
            await lab.held(State.ADOPTING)
            assert lab.mesos.calls == []
            lab.mesos.expected = set()
            await starting
            await lab.settled()
            assert lab.tasks() == tasks
            assert lab.newer() == set()

    scenario(play, framework_id_file=str(file), agent_proof_port=free_port())  # a refusal: the hosts are alive


def test_adoption_waits_for_no_dead_agent_and_takes_its_tasks_when_it_returns(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(silence, "SILENT_SECONDS", 0)
    monkeypatch.setattr(silence, "_ANSWER_SECONDS", 0.1)

    async def play(lab: Lab) -> None:
        async with lab.leading():
            backup = lab.backup()
            await lab.deploy(app(instances=2, labels={labels.SPREAD: labels.ON}))
        tasks = lab.tasks()
        lab.mesos.expected = {"a-1"}
        lab.restore(backup)
        async with lab.leading():
            await lab.settled()
            assert len(lab.newer()) == 1
            lab.mesos.expected = set()
            await lab.until(lambda: lab.newer() == tasks, "the other task is adopted", 30)
            assert lab.tasks() == tasks

    with socket.create_server(("127.0.0.2", 0)) as frozen:
        scenario(play, agent_proof_port=frozen.getsockname()[1])


def test_an_empty_store_is_no_first_start_while_mesos_is_silent(file: Path) -> None:
    async def play(lab: Lab) -> None:
        async with lab.elected():
            await lab.held(State.CHECKING)
        assert "does not answer" in lab.gate.message

    scenario(play, framework_id_file=str(file), master="127.0.0.1:1")


def test_a_framework_that_was_forgotten_on_purpose_is_no_loss(file: Path) -> None:
    async def play(lab: Lab) -> None:
        tasks = await running(lab)
        file.write_text(lab.mesos.framework["id"])
        lab.mesos.remove_framework()
        await lab.core.store.forget_framework()
        async with lab.leading():
            await lab.until(lambda: len(lab.tasks() - tasks) == 2, "new tasks")

    scenario(play, framework_id_file=str(file))


@pytest.mark.parametrize("half_loaded", [False, True])
def test_a_new_start_reports_the_old_tasks(file: Path, *, half_loaded: bool) -> None:
    async def play(lab: Lab) -> None:
        tasks, backup, framework = await running(lab), lab.backup(), lab.mesos.framework["id"]
        lab.tree.nodes = {}
        if half_loaded:
            lab.restore(backup, complete=False)
        async with lab.elected() as starting:
            await lab.held(State.LOADING if half_loaded else State.LOST)
            await lab.gate.start_anew()
            leader = await starting
            await lab.settled()
            assert (leader.root.apps(), leader.framework_id) == ({}, framework)
            assert lab.tasks() == lab.newer() == tasks
            with pytest.raises(NotLostError):
                await lab.gate.start_anew()
            leader.killer.kill(leader.registry.newer())
            await lab.until(lambda: not lab.mesos.tasks and not lab.newer(), "their end")

    scenario(play, framework_id_file=str(file))


def test_a_master_that_hides_its_tasks_is_not_believed() -> None:
    async def read(_path: str) -> dict[str, Any]:
        agent = {"id": "a", "hostname": "a", "used_resources": {"cpus": 0.1}}
        return {"slaves": [agent], "frameworks": [], "completed_frameworks": []}

    with pytest.raises(survey.UncertainError, match="view_tasks"):
        asyncio.run(survey.take(read))


def test_the_note_follows_the_store_and_outlives_its_loss(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(note, "_SOON", 0)
    monkeypatch.setattr(note, "_AGAIN", 0)
    ids, seen = [None, "one", "two", None], []

    async def stored() -> str | None:
        seen.append(note.read(str(file)))
        if not ids:
            raise asyncio.CancelledError
        return ids.pop(0)

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(note.keep(str(file), stored))
    assert seen == [None, None, "one", "two", "two"]
