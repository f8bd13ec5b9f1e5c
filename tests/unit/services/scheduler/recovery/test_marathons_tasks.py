"""Test the switch from Marathon: a scheduler with an empty store continues a framework with all forms of task ids."""

from __future__ import annotations

import uuid

from samples.task_id_forms import FORMS, UUID
from unit.services.scheduler.recovery.recovery_lab import Lab, scenario
from unit.services.scheduler.simulated_cluster import app

from services.scheduler.recovery.gate import State

WEB = "/team/web.v2"


async def left_by_marathon(lab: Lab, ids: list[str]) -> None:
    """Leave running tasks with these ids, and the mark of a switch in an empty store."""
    async with lab.leading():
        await lab.deploy(app(WEB, instances=len(ids)))
        await lab.settled()
    for old, new in zip(lab.tasks(), ids, strict=True):
        task = lab.mesos.tasks[new] = lab.mesos.tasks.pop(old)
        task.id = task.info["task_id"]["value"] = new
    lab.restore({}, complete=False)


async def switch(lab: Lab) -> None:
    async with lab.elected() as starting:
        await lab.held(State.LOADING)
        await lab.gate.start_anew()
        await starting
        await lab.settled()


def test_tasks_stay_until_a_deployment_replaces_them_also_with_the_next_leader() -> None:
    ids = [form.format("team_web.v2", uuid.UUID(int=number)) for number, form in enumerate(FORMS)]
    pod = {f"team_pod.instance-{UUID}.{name}.1" for name in ("nginx", "cache")}

    async def play(lab: Lab) -> None:
        await left_by_marathon(lab, [*ids, *pod])
        await switch(lab)
        async with lab.leading() as leader:
            await lab.settled()
            assert lab.tasks() == lab.newer() == {*ids, *pod}
            assert len(leader.registry.of(WEB)) == len(ids)
            await lab.deploy(lab.changed(app(WEB, instances=2), cmd="two"))
            await lab.until(lambda: lab.newer() == pod and lab.tasks().isdisjoint(ids), "their replacement")
            leader.killer.kill(leader.registry.of("/team/pod").values())
            await lab.until(lambda: not lab.newer() and len(lab.tasks()) == 2, "the end of the pod")

    scenario(play)


def test_only_the_last_start_of_an_instance_stays() -> None:
    ids = [f"team_web.v2.instance-{UUID}._app.{start}" for start in (10, 9)]

    async def play(lab: Lab) -> None:
        await left_by_marathon(lab, ids)
        await switch(lab)
        async with lab.leading():
            await lab.until(lambda: lab.tasks() == lab.newer() == {ids[0]}, "the end of the earlier task")

    scenario(play)


def test_an_earlier_start_that_returns_later_is_killed() -> None:
    ids = [f"team_web.v2.instance-{UUID}._app.{start}" for start in (1, 2)]

    async def play(lab: Lab) -> None:
        await left_by_marathon(lab, ids)
        away = lab.mesos.tasks[ids[0]].agent.id
        assert lab.mesos.tasks[ids[1]].agent.id != away
        lab.mesos.lose_agent(away)
        lab.mesos.forgotten = {away}
        await switch(lab)
        async with lab.leading():
            await lab.settled()
            lab.mesos.forgotten = set()
            lab.mesos.return_agent(away)
            await lab.until(lambda: ids[0] not in lab.mesos.tasks, "the end of the earlier task")
            assert lab.tasks() == lab.newer() == {ids[1]}

    scenario(play)
