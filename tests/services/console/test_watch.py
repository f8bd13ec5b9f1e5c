"""A release that crashes after it is live, with real ZooKeeper, scheduler and consoles."""

from __future__ import annotations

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
