"""Several processes in one file, with real ZooKeeper, scheduler and router."""

from __future__ import annotations

import asyncio
import signal
from functools import partial

import pytest
from harness.waiting import eventually
from labs.console_lab import HEALTHY, MISSING_IMAGE, AnswerError, ConsoleLab, failing, never_healthy, utopia_yaml


def file(app, version=1, *, names=("mail",), instances=1, **more):
    one = f"{{command: [work], instances: {instances}, health: {{command: [check], start: 5s}}}}"
    processes = "{" + ", ".join(f"{name}: {one}" for name in names) + "}"
    return utopia_yaml(app, version, instances=1, processes=processes, **more)


def done(client, app, plan, status=0):
    texts, end = client.follow(app, plan["release"])
    assert end["status"] == status, (texts, end)
    return texts, end


def state(lab, app):
    """Return the tag and the number of running tasks of each application in Marathon that belongs to this one."""
    found = lab.marathon(f"/v2/apps?id=/{app}")["apps"]
    return {
        each["id"].removeprefix(f"/{app}"): (each["container"]["docker"]["image"][-1], each["tasksRunning"])
        for each in found
    }


def only_for(process, behaviour, version):
    def behave(mesos, task):
        is_meant = f".{process}.instance" in task.id and task.info["container"]["docker"]["image"].endswith(version)
        (behaviour if is_meant else HEALTHY)(mesos, task)

    return behave


def test_a_broken_worker_rolls_back_all(lab, app):
    client = lab.client()
    done(client, app, client.deploy(app, file(app)))
    done(client, app, client.act(app, "scale", process="mail", instances=2))
    assert client.deploy(app, file(app))["changed"] is False

    lab.mesos.behaviour = only_for("sums", failing("TASK_FAILED", MISSING_IMAGE), "2")
    _, end = done(client, app, client.deploy(app, file(app, 2, names=("mail", "sums"))), 21)
    assert end["error"]["cause"].startswith("sums: ")
    assert state(lab, app) == {"": ("1", 1), ".mail": ("1", 2)}
    shown = client.ask("GET", f"/v1/apps/{app}")
    assert [(each["name"], each["healthy"]) for each in shown["processes"]] == [("web", 1), ("mail", 2)]
    with pytest.raises(AnswerError, match=f"is a process of {app}"):
        client.act(f"{app}.mail", "restart")


@pytest.mark.nightly
def test_processes_come_and_go_with_releases(lab, app):
    client = lab.client()
    done(client, app, client.deploy(app, file(app)))
    plan = client.deploy(app, file(app, 2, names=("sums",), instances=2))
    assert [each["text"] for each in plan["changes"] if each["name"] == "processes"] == [
        "mail  removed",
        'sums  ["work"] (new)',
    ]
    done(client, app, plan)
    assert state(lab, app) == {"": ("2", 1), ".sums": ("2", 2)}
    done(client, app, client.act(app, "rollback"))
    assert state(lab, app) == {"": ("1", 1), ".mail": ("1", 1)}

    before = set(lab.mesos.tasks)
    done(client, app, client.act(app, "restart", process="mail"))
    done(client, app, client.act(app, "restart"))
    started = [task.rsplit(".instance", 1)[0].partition(".")[2] for task in set(lab.mesos.tasks) - before]
    assert sorted(started) == ["", "mail"]
    done(client, app, client.act(app, "remove"))
    assert state(lab, app) == {}


@pytest.mark.nightly
def test_the_next_console_rolls_back_the_workers(lab, app):
    client = lab.client()
    done(client, app, client.deploy(app, file(app)))
    lab.mesos.behaviour = only_for("mail", never_healthy, "2")
    plan = client.deploy(app, file(app, 2, update="{watch: 0, patience: 15s}"))
    eventually(lambda: state(lab, app)[".mail"][0] == "2", 60, lab.logs)
    leader = lab.leader()
    leader.end(signal.SIGKILL)
    lab.leader(after=leader)
    leader.start()
    done(lab.client(), app, plan, 21)
    assert state(lab, app) == {"": ("1", 1), ".mail": ("1", 1)}


@pytest.mark.nightly
def test_a_failed_restart_of_a_worker_ends(lab, app):
    client = lab.client()
    done(client, app, client.deploy(app, file(app, update="{watch: 0, patience: 10s}")))
    lab.mesos.behaviour = only_for("mail", never_healthy, "1")
    done(client, app, client.act(app, "restart"), 21)
    assert state(lab, app) == {"": ("1", 1), ".mail": ("1", 1)}


@pytest.mark.nightly
def test_a_crash_of_a_worker_after_live(lab, app):
    client = lab.client()
    done(client, app, client.deploy(app, file(app)))
    done(client, app, client.deploy(app, file(app, 2, update="{watch: 60s}")))
    [task] = [each for each in lab.mesos.tasks.values() if each.id.startswith(f"{app.replace('/', '_')}.mail.")]
    lab.do(lambda: lab.mesos.update(task, "TASK_FAILED", message="Container exited with status 1"))
    verdict = client.verdict(app, 2)
    assert (verdict["status"], verdict["error"]["cause"][:6]) == (21, "mail: ")
    assert state(lab, app) == {"": ("1", 1), ".mail": ("1", 1)}


def test_workers_need_capacity_too(app, tmp_path):
    text = utopia_yaml(app, memory=5000, processes="{mail: {command: [work], instances: 2}}")
    with ConsoleLab(tmp_path, consoles=1) as empty:  # earlier tests fill the hosts of the shared one
        capacity = empty.client().ask("POST", f"/v1/apps/{app}/plan", {"do": "deploy", "file": text})["capacity"]
    assert (capacity["fits"], capacity["text"]) == (False, "INSUFFICIENT: 1 of 2 instances fit (process mail)")


@pytest.mark.nightly
def test_an_old_worker_stays_until_the_new_one_has_run_for_a_while(lab, app):
    client = lab.client()
    done(client, app, client.deploy(app, utopia_yaml(app, instances=1, processes="{mail: [work]}")))
    [old] = [task for task in lab.mesos.tasks if task.startswith(f"{app.replace('/', '_')}.mail.")]

    def crashes(mesos, task):
        mesos.update(task, "TASK_RUNNING")
        ends = partial(mesos.update, task, "TASK_FAILED", message="Container exited with status 1")
        asyncio.get_running_loop().call_later(2, ends)

    lab.mesos.behaviour = only_for("mail", crashes, "2")
    done(client, app, client.deploy(app, utopia_yaml(app, 2, instances=1, processes="{mail: [work]}")), 21)
    assert old in lab.mesos.tasks
    with pytest.raises(AnswerError, match="config belongs to the application"):
        client.ask("GET", f"/v1/apps/{app}.mail/config")


@pytest.mark.nightly
def test_a_restart_with_a_wrong_secret_returns_all_processes_to_the_former_one(lab, app):
    client, secret = lab.client(), {"set": {"PASSWORD": "aHVzaA=="}}
    client.ask("PATCH", f"/v1/apps/{app}/secrets", secret)
    done(client, app, client.deploy(app, file(app, secrets="[PASSWORD]", update="{watch: 0, patience: 10s}")))
    assert client.ask("PATCH", f"/v1/apps/{app}/secrets", secret)["secrets"][0]["older"] == 2
    wrong = only_for("mail", never_healthy, "1")
    lab.mesos.behaviour = lambda mesos, task: (wrong if "PASSWORD=2" in str(task.info) else HEALTHY)(mesos, task)
    _, end = done(client, app, client.act(app, "restart"), 21)
    assert end["text"].endswith("instances keep the former value of PASSWORD")
    for name in (app, f"{app}.mail"):
        assert lab.marathon(f"/v2/apps/{name}")["app"]["labels"]["UTOPIA_SECRETS"] == "PASSWORD=1"
    eventually(lambda: "release 2 failed with it" in str(client.ask("GET", f"/v1/apps/{app}/why")), 60, lab.logs)
