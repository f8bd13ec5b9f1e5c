"""Runs on real Mesos and ZooKeeper: exit statuses, and leaders that are killed at the worst moments."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from harness.waiting import eventually
from labs.older_release import COMMITS

from bootstrap.base import paths

APP = "/client/runs"
SMALL = {"id": APP, "cmd": "true", "cpus": 0.05, "mem": 64, "instances": 0}


def start(leader: Any, run_id: str, script: str, app: dict[str, Any] = SMALL, **more: Any) -> None:
    document = {"kind": "release", "app": app, "args": ["/bin/sh", "-c", script], **more}
    answer = leader.ask("PUT", f"/v2/runs{APP}/{run_id}", document, login=leader.team)
    assert answer.status == 201, answer.body


def ended(leader: Any, run_id: str) -> Any:
    path = f"/v2/runs{APP}/{run_id}"
    leader.until(lambda: leader.get(path)["ended"], 180, f"{run_id} has not ended")
    return leader.get(path)


def kill(leader: Any) -> None:
    os.kill(leader.pid, signal.SIGKILL)
    leader.wait()


def lines(path: Path) -> list[str]:
    return path.read_text().split() if path.exists() else []


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return a folder in which tasks may write."""
    tmp_path.chmod(0o777)
    return tmp_path


def test_commands_end_with_their_exit_status(schedulers: Any) -> None:
    leader = schedulers.leader
    start(leader, "good", "true")
    start(leader, "bad", "exit 3")
    start(leader, "slow", "exec sleep 600", timeout=1)
    found = [ended(leader, run_id) for run_id in ("good", "bad", "slow")]
    assert [(run["state"], run["exitStatus"]) for run in found] == [("succeeded", 0), ("failed", 3), ("timed out", 143)]


@pytest.mark.nightly
def test_containers_end_with_their_exit_status(schedulers: Any, image: str) -> None:
    def docker(name: str) -> dict[str, Any]:
        return SMALL | {"container": {"docker": {"image": name}}, "networks": [{"mode": "container/bridge"}]}

    schedulers.restore()
    leader = schedulers.leader
    start(leader, "seven", "exit 7", docker(image))
    start(leader, "hungry", "exec tail /dev/zero", docker(image))
    start(leader, "nothing", "", docker(image), args=["/no/such/program"])
    start(leader, "no-image", "true", docker(f"{leader.address}/missing:1"))
    found = {run_id: ended(leader, run_id) for run_id in ("seven", "hungry", "nothing", "no-image")}
    assert {run["state"] for run in found.values()} == {"failed"}
    assert [run["exitStatus"] for run in found.values()] == [7, 137, 127, None], found
    assert "out of memory" in found["hungry"]["message"]
    assert "missing:1" in found["no-image"]["message"]


@pytest.mark.nightly
def test_the_leader_is_killed_during_runs(schedulers: Any, folder: Path) -> None:
    """One command ends while no scheduler leads, the other under the next leader."""
    schedulers.restore()
    leader = schedulers.leader
    for name, status in (("early", 5), ("late", 0)):
        waits = f"until [ -e {folder}/{name} ]; do sleep 0.1; done"
        start(leader, name, f"echo {name} >> {folder}/starts; {waits}; exit {status}")
    eventually(lambda: len(lines(folder / "starts")) == 2, 120, "both commands run")
    kill(leader)
    (folder / "early").touch()
    leader = schedulers.leader
    assert ended(leader, "early")["exitStatus"] == 5
    assert leader.ask("PUT", f"/v2/runs{APP}/late", {"app": SMALL}).status == 200
    (folder / "late").touch()
    assert ended(leader, "late")["state"] == "succeeded"
    assert sorted(lines(folder / "starts")) == ["early", "late"]


@pytest.mark.nightly
@pytest.mark.parametrize("moment", ["before", "stored"])
def test_the_leader_is_killed_when_jobs_start(schedulers: Any, folder: Path, moment: str) -> None:
    """`stored`: the attempts are in ZooKeeper, but the leader dies before it can send them to Mesos, or just after."""
    schedulers.restore()
    leader, app_id = schedulers.leader, f"/client/{moment}"
    due = (time.time() + 10) // 60 * 60 + 60
    cron = time.strftime("%M %H * * *", time.gmtime(due))
    names = [f"job-{number}" for number in range(4)]
    jobs = {name: {"schedule": cron, "args": ["/bin/sh", "-c", f"echo {name} >> {folder}/starts"]} for name in names}
    leader.deployed(leader.ask("POST", "/v2/apps", SMALL | {"id": app_id, "labels": {"UTOPIA_JOBS": json.dumps(jobs)}}))

    def runs() -> list[Any]:
        return list(leader.get(f"/v2/runs{app_id}")["runs"])

    time.sleep(max(0.0, due - 1 - time.time()))
    while moment == "stored" and not any(run["attempts"] for run in runs()):
        assert time.time() < due + 60, "no job starts"
    kill(leader)
    leader = schedulers.leader
    leader.until(lambda: sum(bool(run["ended"]) for run in runs()) >= len(names), 180, "not all jobs have ended")
    found, starts = runs(), Counter(lines(folder / "starts"))
    assert sorted((run["job"], run["due"], len(run["attempts"])) for run in found) == [(name, due, 1) for name in names]
    allowed = {("succeeded", 1)} | ({("lost", 0)} if moment == "stored" else set())
    assert {(run["state"], starts[run["job"]]) for run in found} <= allowed, found


@pytest.mark.nightly
def test_a_leader_of_the_previous_release_stops_runs_and_keeps_their_data(
    make_scheduler: Callable[..., Any], folder: Path
) -> None:
    """It treats the task as unknown. Afterwards, Mesos knows it no more, like a launch that never arrived."""
    files = subprocess.check_output(["git", "archive", COMMITS["0.2.0"], "services", "utopia"], cwd=paths.CHECKOUT)
    subprocess.run(["tar", "-x"], input=files, cwd=folder, check=True)
    new, old = make_scheduler("new"), make_scheduler("old")
    old.process.command.insert(1, "-P")
    old.process.environment["PYTHONPATH"] = str(folder)
    new.start()
    new.until(lambda: new.answers, 120, "it does not lead")
    start(new, "done", "true")
    start(new, "cut", f"echo cut >> {folder}/starts; exec sleep 600")
    done = ended(new, "done")
    eventually(lambda: lines(folder / "starts"), 120, "the command runs")
    new.process.end()
    old.start()
    old.until(lambda: old.answers, 120, "it does not lead")
    assert old.ask("GET", "/v2/runs").status == 404
    old.until(lambda: "task-killed" in old.ask("GET", "/metrics").body.decode(), 60, "the command still runs")
    old.process.end()
    new.start()
    new.until(lambda: new.answers, 120, "it does not lead")
    assert ended(new, "cut")["state"] in ("lost", "failed")
    assert (ended(new, "done"), lines(folder / "starts")) == (done, ["cut"])
