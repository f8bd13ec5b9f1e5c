"""The stages of a canary through `utopia`, with real ZooKeeper, scheduler and consoles. No requests arrive."""

import json
import re
import signal
from pathlib import Path

import pytest
from harness.waiting import eventually
from labs.console_lab import MISSING_IMAGE, failing, utopia_yaml

WORKER = "{mail: {command: [work], health: {command: [check], start: 5s}}}"


def write(app, version, update="canary: 0", **more):
    Path("utopia.yaml").write_text(utopia_yaml(app, version, instances=1, update=f"{{watch: 0, {update}}}", **more))


def state(lab, app):
    """Return the tag and the number of instances of each process."""
    return {
        each["id"].removeprefix(f"/{app}"): (each["container"]["docker"]["image"][-1], each["instances"])
        for each in lab.marathon(f"/v2/apps?id=/{app}")["apps"]
    }


def tasks(lab, app):
    return {each["id"] for each in lab.marathon(f"/v2/apps/{app}/tasks")["tasks"]}


@pytest.fixture(autouse=True)
def old(lab, app, utopia):
    write(app, 1, processes=WORKER)
    assert "no canary this time" in utopia("deploy")
    return tasks(lab, app)


def test_workers_and_jobs_wait_for_the_promotion(lab, app, utopia, old):
    write(app, 2, processes=WORKER, jobs="{sums: {command: [add], schedule: '@yearly'}}")
    assert f"http://{app[5:]}-canary--shop.localhost:10080" in utopia("deploy")
    assert state(lab, app) == {"": ("1", 1), ".mail": ("1", 1), ".canary": ("2", 1)}
    assert "UTOPIA_JOBS" not in json.dumps(lab.marathon(f"/v2/apps?id=/{app}"))
    assert tasks(lab, app) == old
    assert "utopia promote 2" in utopia("deploy", 15)
    assert "is release 2, not 1" in utopia("promote 1", 3)
    assert "Release 2 is live" in utopia("promote")
    assert state(lab, app) == {"": ("2", 1), ".mail": ("2", 1)}
    assert "canary: no verdict, promoted by dev1" in utopia("releases")
    assert "has no canary" in utopia("promote", 3)


def test_the_printed_stop_means_one_canary_at_any_time(lab, app, utopia, old):
    def started(version):
        write(app, version, processes=WORKER)
        Path("utopia.yaml").rename("api.utopia.yaml")
        write("shop/front", 1)
        return re.search(r"utopia (.*?) +stop the canary", utopia("deploy -f api.utopia.yaml --wait 5m"))[1]

    first = started(2)
    [task] = tasks(lab, f"{app}.canary")
    lab.do(lambda: lab.mesos.update(lab.mesos.tasks[task], "TASK_FAILED", message="Container exited with status 1"))
    assert lab.client().follow(app, 2)[1]["status"] == 21
    utopia(first)
    second = started(3)
    assert "Nothing to stop" in utopia(first)
    assert state(lab, app)[".canary"] == ("3", 1)
    assert "utopia releases" in utopia(f"rollback --stop 1 -a {app}", 3)
    assert "has no release 9" in utopia(f"rollback --stop 9 -a {app}", 3)
    utopia(f"{second} 1", 2)
    assert "release 1 stayed live" in utopia(second)
    assert (".canary" in state(lab, app), tasks(lab, app)) == (False, old)


def test_the_end_of_a_canary_counts_old_instances_that_are_unhealthy(lab, app, utopia, old):
    write(app, 2, processes=WORKER)
    utopia("deploy")
    (task,) = old
    lab.do(lambda: lab.mesos.set_healthy(task, healthy=False))
    eventually(lambda: lab.marathon(f"/v2/apps/{app}")["app"]["tasksHealthy"] == 0, 60, lab.logs)
    assert "release 1 stayed live, but with 0 of 1 healthy" in utopia("rollback")


@pytest.mark.nightly
def test_scaling_meanwhile_lasts(lab, app, utopia):
    write(app, 2, processes=WORKER)
    utopia("deploy")
    utopia("scale web=3 mail=2")
    eventually(lambda: state(lab, app) == {"": ("1", 3), ".mail": ("1", 2), ".canary": ("2", 3)}, 60, lab.logs)
    utopia("promote")
    assert state(lab, app) == {"": ("2", 3), ".mail": ("2", 2)}
    assert "Nothing to change" in utopia("deploy")


@pytest.mark.nightly
def test_too_few_requests_are_no_pass_for_any_leader(lab, app, utopia, old):
    write(app, 2, "canary: 10%, compare: 1s")
    assert "has no verdict: too few requests" in utopia("deploy", 23)
    leader = lab.leader()
    leader.end(signal.SIGKILL)
    lab.leader(after=leader)
    leader.start()
    lab.client()
    assert "canary: release 2 with 10% of the requests, too few requests, waiting" in utopia("status")
    assert "Release 2 is a canary" in utopia("why")
    for command in ("restart", "config set A=1", "remove --yes"):
        utopia(command, 15)
    assert "release 1 stayed live" in utopia("rollback")
    assert (state(lab, app), tasks(lab, app)) == ({"": ("1", 1), ".mail": ("1", 1)}, old)


@pytest.mark.nightly
def test_a_canary_that_cannot_start(lab, app, utopia, old):
    lab.mesos.behaviour = failing("TASK_FAILED", MISSING_IMAGE)
    write(app, 2)
    assert "release 2 failed as a canary" in utopia("deploy", 21)
    utopia("deploy --no-rollback", 22)
    assert "release 3 has failed" in utopia("promote", 3)
    utopia("why", 14)
    utopia("rollback")
    assert (".canary" in state(lab, app), tasks(lab, app)) == (False, old)


@pytest.mark.nightly
def test_a_crash_stops_a_waiting_canary_of_config(lab, app, utopia, old):
    utopia("config set A=1")
    [task] = tasks(lab, f"{app}.canary")
    lab.do(lambda: lab.mesos.update(lab.mesos.tasks[task], "TASK_FAILED", message="Container exited with status 1"))
    assert lab.client().follow(app, 2)[1]["status"] == 21
    eventually(lambda: "failed as a canary" in str(lab.client().ask("GET", f"/v1/apps/{app}")), 60, lab.logs)
    assert tasks(lab, app) == old
    assert "Nothing to change" in utopia("deploy")


@pytest.mark.nightly
def test_a_failure_after_the_promotion(lab, app, utopia):
    write(app, 2, processes=WORKER)
    utopia("deploy")
    utopia("scale 2")
    eventually(lambda: lab.marathon(f"/v2/apps/{app}.canary")["app"]["tasksHealthy"] == 2, 60, lab.logs)
    lab.mesos.behaviour = failing("TASK_FAILED", MISSING_IMAGE)
    utopia("promote", 21)
    assert state(lab, app) == {"": ("1", 2), ".mail": ("1", 1)}


@pytest.mark.nightly
def test_a_set_with_a_release_command_stops_at_its_canary(lab, app, utopia):
    usual, runs = lab.mesos.behaviour, []

    def behave(mesos, task):
        usual(mesos, task)
        if ".run-" in task.id:
            runs.append(any(f"{app[5:]}.canary" in other for other in mesos.tasks))
            mesos.later(0.5, lambda: mesos.update(task, "TASK_FINISHED"))

    lab.mesos.behaviour = behave
    write(app, 2, release="migrate")
    assert f"utopia promote 2 -a {app}" in utopia("deploy --all", 23)
    utopia("promote")
    assert (runs, state(lab, app)) == ([False], {"": ("2", 1)}), "the command runs once, before the canary"
