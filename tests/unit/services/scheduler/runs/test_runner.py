"""Test runs from the request to their end, also while leaders change and agents are away."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

from unit.services.scheduler.runs.runs_lab import APP, Lab, definition, scenario

from services.scheduler.runs import ledger, runner


@scenario
async def test_a_run_is_one_task_and_no_instance(lab: Lab) -> None:
    async with lab.leading() as api:
        await lab.deploy(definition())
        task = await lab.start(timeout=90, env={"MODE": "fast"}, mem=64, by="ada")
        variables = {each["name"]: each["value"] for each in task.info["command"]["environment"]["variables"]}
        assert task.id.startswith("shop_web.run-")
        assert task.info["command"]["arguments"] == ["migrate"]
        assert task.info["max_completion_time"] == {"nanoseconds": 90 * 10**9}
        assert (variables["MODE"], variables["MARATHON_APP_ID"], variables["MESOS_TASK_ID"]) == ("fast", APP, task.id)
        assert not task.ports
        assert (await api.ask("GET", "/v2/tasks")).json() == {"tasks": []}
        lab.exit(task, 3)
        await lab.reaches("failed")
        attempt = {"task": task.id, "agent": "a-1", "host": "agent-1"}
        end = {"state": "failed", "exitStatus": 3, "message": "Container exited with status 3"}
        end |= {"started": lab.now, "ended": lab.now}
        assert (await api.ask("GET", f"/v2/runs{APP}/one")).json() == {
            **{"id": "one", "app": APP, "kind": "release", "job": "", "by": "ada", "args": ["migrate"]},
            **{"image": "shop:1", "release": "7", "cpus": 0.1, "mem": 64, "due": lab.now, **end},
            "attempts": [attempt | end],
        }
        await lab.until(lambda: not lab.mesos.tasks)
        assert (lab.store.runs, lab.mesos.of_type("KILL")) == ({}, [])


@scenario
async def test_the_same_id_never_runs_twice(lab: Lab) -> None:
    async with lab.leading():
        answers = await asyncio.gather(*(lab.put(app=definition()) for _ in range(3)))
        assert sorted(answer.status for answer in answers) == [200, 200, 201]
        lab.exit(await lab.task(), 0)
        await lab.reaches("succeeded")
    async with lab.leading():
        again = await lab.put(app=definition())
        assert (again.status, again.json()["exitStatus"]) == (200, 0)
    assert lab.mesos.launched.total() == 1


@scenario
async def test_a_new_leader_adopts_a_run_and_learns_what_it_missed(lab: Lab) -> None:
    async with lab.leading():
        first, second = await lab.start("first"), await lab.start("second", timeout=10)
    lab.exit(second, 7)
    lab.now += 60
    async with lab.leading():
        assert (await lab.reaches("failed", "second"))["exitStatus"] == 7  # it ended in time
        await lab.until(lambda: any(not call["reconcile"]["tasks"] for call in lab.mesos.of_type("RECONCILE")[1:]))
        await lab.settle()
        assert first.state == "TASK_RUNNING"
        lab.exit(first, 0)
        await lab.reaches("succeeded", "first")
    assert lab.mesos.launched.total() == 2


@scenario
async def test_an_attempt_that_was_stored_but_not_launched_is_lost(lab: Lab) -> None:
    save = lab.store.save_runs

    async def dies_after_the_write(histories: Mapping[str, bytes | None], runs: Mapping[str, bytes | None]) -> None:
        await save(histories, runs)
        if any(data and b".run-" in data for data in runs.values()):
            await asyncio.Event().wait()

    lab.store.save_runs = dies_after_the_write  # type: ignore[method-assign]
    async with lab.leading() as api:
        request = asyncio.create_task(lab.put(app=definition()))
        await lab.until(lambda: any(b".run-" in data for data in lab.store.runs.values()))
        await lab.settle()
        await api.core.stop()
        await request
    lab.store.save_runs = save  # type: ignore[method-assign]
    async with lab.leading():
        assert (await lab.reaches("lost"))["exitStatus"] is None
    assert not lab.mesos.launched


@scenario
async def test_the_masters_summary_waits_for_the_exit_status(lab: Lab) -> None:
    async with lab.leading() as api:
        tasks = await lab.start("told"), await lab.start("silent")
        for task in tasks:
            status = {"task_id": {"value": task.id}, "state": "TASK_FAILED", "reason": "REASON_RECONCILIATION"}
            api.core.engine.statuses.handle(status)
        lab.exit(tasks[0], 5)
        assert (await lab.reaches("failed", "told"))["exitStatus"] == 5
        lab.now += runner.RESULT_WAIT
        assert (await lab.reaches("failed", "silent"))["exitStatus"] is None


@scenario
async def test_a_launch_on_a_withdrawn_offer_is_no_attempt(lab: Lab) -> None:
    accept = lab.mesos._on_accept

    def withdrawn(call: dict) -> None:  # type: ignore[type-arg]
        lab.mesos._recover(call["offer_ids"][0]["value"])
        accept(call)
        lab.mesos._on_accept = accept  # type: ignore[method-assign]

    lab.mesos._on_accept = withdrawn  # type: ignore[method-assign,assignment]
    async with lab.leading():
        await lab.start()
        assert (len(lab.runs()[0]["attempts"]), lab.mesos.call_counts["ACCEPT"]) == (1, 2)


@scenario
async def test_the_time_limit_stops_a_command(lab: Lab) -> None:
    async with lab.leading():
        await lab.start(timeout=30)
        lab.now += 30
        await lab.settle()
        assert not lab.mesos.of_type("KILL")
        lab.now += runner.AGENT_FIRST + 1
        assert "time limit of 30 s" in (await lab.reaches("timed out"))["message"]


@scenario
async def test_a_task_that_never_starts_is_killed(lab: Lab) -> None:
    lab.mesos.behaviour = lambda *_: None
    async with lab.leading():
        await lab.put(app=definition())
        await lab.until(lambda: lab.mesos.tasks)
        await lab.settle()
        lab.now += 301
        assert "did not start on agent-1 within 300 s" in (await lab.reaches("failed"))["message"]


@scenario
async def test_a_stop_outlasts_its_leader(lab: Lab) -> None:
    async with lab.leading() as api:
        await lab.start()
        lab.mesos.lose_agent("a-1")
        assert (await api.ask("DELETE", f"/v2/runs{APP}/one")).status == 202
    lab.mesos.return_agent("a-1")
    async with lab.leading():
        await lab.reaches("stopped")


@scenario
async def test_a_run_that_fits_nowhere_says_why_and_gives_up(lab: Lab) -> None:
    async with lab.leading() as api:
        await lab.put("huge", app=definition(), mem=100_000)
        await lab.put("stopped", app=definition(constraints=[["hostname", "IS", "elsewhere"]]))
        await lab.start("small")
        await lab.until(lambda: sum(run["message"].startswith("No agent has") for run in lab.runs()) == 2)
        assert (await api.ask("DELETE", f"/v2/runs{APP}/stopped")).json()["state"] == "stopped"
        lab.now += runner.WAIT_LIMIT + 1
        message = (await lab.reaches("failed", "huge"))["message"]
        assert message == "The command did not start within 600 s. No agent has 100000 MiB of free memory"
        await lab.until(lambda: api.core.mesos.suppressed)


@scenario
async def test_a_run_starts_when_capacity_becomes_free(lab: Lab) -> None:
    async with lab.leading():
        first = await lab.start("first", cpus=5)
        await lab.put("second", app=definition(), cpus=5)
        await lab.until(lambda: any(run["message"] == "No agent has 5 free CPUs" for run in lab.runs()))
        lab.exit(first, 0)
        await lab.reaches("running", "second")


@scenario
async def test_an_unreachable_run_is_lost_after_its_limit_and_killed_if_it_returns(lab: Lab) -> None:
    async with lab.leading():
        task = await lab.start(timeout=100)
        lab.mesos.lose_agent("a-1")
        await lab.until(lambda: "agent-1 cannot be reached" in lab.runs()[0]["message"])
        lab.now += 100 + runner.MARGIN
        await lab.settle()
        assert lab.runs()[0]["state"] == "running"
        lab.now += 1
        await lab.reaches("lost")
        lab.mesos.return_agent("a-1")
        await lab.until(lambda: task.state == "TASK_KILLED")
        assert lab.runs()[0]["state"] == "lost"


@scenario
async def test_a_stop_waits_for_no_unreachable_host_and_the_task_is_killed_if_it_returns(lab: Lab) -> None:
    async with lab.leading() as api:
        task = await lab.start(timeout=3600)
        lab.mesos.lose_agent("a-1")
        await lab.until(lambda: "stop the run" in lab.runs()[0]["message"])
        runs = api.core.engine.runner
        runs.stop(runs.ledger.all_active()[0], "Stopped")
        assert "killed if that host returns" in (await lab.reaches("lost"))["message"]
        lab.mesos.return_agent("a-1")
        await lab.until(lambda: task.state == "TASK_KILLED")


@scenario
async def test_removing_an_application_stops_its_runs(lab: Lab) -> None:
    async with lab.leading() as api:
        await lab.start()
        await lab.deploy(definition(id="/shop/other"))  # a run for a first deployment has no application yet
        await lab.deploy(definition())
        await lab.settle()
        assert not lab.mesos.of_type("KILL")
        await api.ask("DELETE", f"/v2/apps{APP}")
        assert (await lab.reaches("stopped"))["message"] == "The application was removed"


@scenario
async def test_a_missing_secret_fails_the_run(lab: Lab) -> None:
    document = definition(secrets={"KEY": {"source": f"{APP}/KEY"}}, env={"KEY": {"secret": "KEY"}})
    async with lab.leading():
        await lab.put(app=document)
        assert "secret" in (await lab.reaches("failed"))["message"]
    assert not lab.mesos.launched


@scenario
async def test_the_history_is_bounded_and_manual_runs_displace_no_release(lab: Lab) -> None:
    async with lab.leading() as api:
        for number in range(ledger.KEPT + 3):
            lab.now += 1
            kind = "manual" if number else "release"
            await lab.put(f"r{number}", kind=kind, app=definition(), args=["x" * 5_000], mem=100_000)
            await api.ask("DELETE", f"/v2/runs{APP}/r{number}")
    async with lab.leading():
        assert [run["id"] for run in lab.runs()] == [*(f"r{n}" for n in range(ledger.KEPT + 2, 2, -1)), "r0"]
        assert lab.runs()[0]["args"] == ["x" * ledger.KEPT_ARGS + "..."]
