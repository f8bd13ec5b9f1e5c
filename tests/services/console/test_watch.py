"""A release that crashes after it is live, with real ZooKeeper, scheduler and consoles."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from harness.waiting import eventually
from labs.console_lab import ConsoleLab, utopia_yaml


def test_the_next_leader_rolls_a_crash_back(lab: ConsoleLab, app: str) -> None:
    leader = lab.leader()
    client = lab.client(1 - lab.consoles.index(leader))
    for release in (1, 2):  # the first watch does not block the second deployment
        client.deploy(app, utopia_yaml(app, release, instances=1, update="{watch: 5m}"))
        texts, end = client.follow(app, release)
        assert (end["status"], end["watch"]["seconds"]) == (0, 300), texts
    leader.end()
    try:
        (task,) = lab.marathon(f"/v2/apps/{app}/tasks")["tasks"]
        message = "Container exited with status 1"
        lab.do(lambda: lab.mesos.update(lab.mesos.tasks[task["id"]], "TASK_FAILED", message=message))
    finally:
        leader.start()
    end = client.verdict(app, 2)
    assert (end["status"], end["text"]) == (21, "rolled back, release 1 is live again as release 3"), end
    assert lab.marathon(f"/v2/apps/{app}")["app"]["container"]["docker"]["image"].startswith("example/cart:1")
    releases = client.ask("GET", f"/v1/apps/{app}/releases")["releases"]
    assert [each["result"] for each in releases] == ["live", "rolled back", "live"]


@pytest.mark.nightly
def test_a_worker_that_keeps_exiting_with_0_is_counted_and_stays(lab: ConsoleLab, utopia: Callable[..., str]) -> None:
    app = "shop/loop"
    Path("utopia.yaml").write_text("name: loop\nteam: shop\nimage: example/loop:1\nupdate: {watch: 30s}\n")
    utopia("deploy --no-verdict")

    def running(ended: str = "") -> str:
        tasks = lab.marathon(f"/v2/apps/{app}/tasks")["tasks"]
        return next((each["id"] for each in tasks if each["state"] == "TASK_RUNNING" and each["id"] != ended), "")

    def end(task: str) -> None:
        lab.do(lambda: lab.mesos.update(lab.mesos.tasks[task], "TASK_FINISHED"))
        eventually(lambda: running(task), 60, "the worker is not started again")

    for _ in range(2):
        end(running())
    verdict = lab.client().verdict(app, 1)
    assert (verdict["status"], verdict["result"], verdict["exits"]) == (0, "live", {"web": 2}), verdict
    assert "But it exited 2 times with status 0" in verdict["text"]
    assert "warning: It exited 2 times with status 0 in the last 15 minutes" in utopia("status")
    assert [row["exits"]["count"] for row in lab.client().ask("GET", "/v1/apps")["apps"] if "exits" in row] == [2]
    assert "1 of 1 running, exited 2 times with status 0" in utopia("why")
