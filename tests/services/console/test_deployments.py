"""Releases through the console's API, with real ZooKeeper, scheduler and router."""

from __future__ import annotations

import signal
import threading
from typing import Any

import pytest
from harness.waiting import eventually
from labs.console_lab import (
    HEALTHY,
    MISSING_IMAGE,
    AnswerError,
    Client,
    ConsoleLab,
    failing,
    never_healthy,
    utopia_yaml,
)

PATIENCE = 10  # s; within them, a busy machine starts an instance


def live(client: Client, app: str, version: int = 1, **more: Any) -> int:
    """Deploy, and wait until the release is live; its number."""
    release = client.deploy(app, utopia_yaml(app, version, **more))["release"]
    texts, end = client.follow(app, release)
    assert end["status"] == 0, (texts, end)
    return int(release)


def both_live(client: Client, apps: tuple[str, str]) -> None:
    """Deploy the first release of two applications at the same time."""
    for app in apps:
        client.deploy(app, utopia_yaml(app))
    for app in apps:
        texts, end = client.follow(app, 1)
        assert end["status"] == 0, (texts, end)


def image(lab: ConsoleLab, app: str) -> str:
    """Return the image that Marathon wants to run."""
    return str(lab.marathon(f"/v2/apps/{app}")["app"]["container"]["docker"]["image"])


def running(lab: ConsoleLab, app: str) -> list[str]:
    """Return the running tasks."""
    return [task["id"] for task in lab.marathon(f"/v2/apps/{app}/tasks")["tasks"] if task["state"] == "TASK_RUNNING"]


def lines(plan: dict[str, Any]) -> list[dict[str, str]]:
    """Return the changes as people see them."""
    return [{"name": each["name"], "text": each["text"]} for each in plan["changes"]]


def test_two_releases(lab: ConsoleLab, app: str) -> None:
    client, (team, name) = lab.client(), app.split("/")
    plan = client.deploy(app, utopia_yaml(app), why="the first one")
    assert (plan["title"], plan["release"]) == ("first release", 1)
    texts, end = client.follow(app, 1)
    assert texts[-2:] == ["2 of 2 healthy", end["text"]]
    assert end["url"] == f"http://{name}.localhost:10080"
    assert lab.rules()[f"/{app}"]["Acl"] == f"hdr(host) -i {name}.localhost {name}.{team}"
    labels = lab.marathon(f"/v2/apps/{app}")["app"]["labels"]
    assert labels.items() >= {"UTOPIA_RELEASE": "1", "UTOPIA_BY": "dev1", "UTOPIA_WHY": "the first one"}.items()

    assert client.deploy(app, utopia_yaml(app))["changed"] is False
    plan = client.deploy(app, utopia_yaml(app, 2))
    assert (plan["title"], lines(plan)) == ("release 1 -> 2", [{"name": "image", "text": "1 -> 2"}])
    texts, end = client.follow(app, 2)
    assert texts[-2] == "2 of 2 healthy, all old instances stopped"
    assert end["undo"] == "utopia rollback 1"


def test_a_missing_image(lab: ConsoleLab, app: str) -> None:
    client = lab.client()
    live(client, app)
    before = running(lab, app)
    lab.mesos.behaviour = failing("TASK_FAILED", MISSING_IMAGE)
    texts, end = client.follow(app, client.deploy(app, utopia_yaml(app, 2))["release"])
    assert len([text for text in texts if "cannot pull the image" in text]) == 1, "it tried again"
    assert texts[-2:] == ["waiting cannot fix this, rolling back", "rolled back, release 1 stayed live"]
    assert end["status"] == 21
    assert end["error"]["cause"] == "the registry does not have this image"
    assert image(lab, app) == "example/cart:1"
    assert running(lab, app) == before


def test_a_first_release_that_fails_leaves_nothing(lab: ConsoleLab, app: str) -> None:
    client = lab.client()
    lab.mesos.behaviour = failing("TASK_FAILED", "Container exited with status 3")
    texts, end = client.follow(app, client.deploy(app, utopia_yaml(app))["release"])
    assert texts[-1] == "rolled back, nothing is left running"
    assert (end["status"], end["error"]["cause"]) == (21, "the application exited with status 3")
    with pytest.raises(AssertionError, match="404"):
        lab.marathon(f"/v2/apps/{app}")
    assert f"/{app}" not in lab.rules()


def test_a_failing_health_check(lab: ConsoleLab, app: str) -> None:
    """One release is rolled back. Another one is kept as it is, and repaired by the next release."""
    client, apps = lab.client(), (f"{app}-back", f"{app}-kept")
    both_live(client, apps)
    lab.mesos.behaviour = never_healthy
    for each in apps:
        file = utopia_yaml(each, 2, update=f"{{patience: {PATIENCE}s}}")
        client.deploy(each, file, rollback=each == apps[0])

    texts, end = client.follow(apps[0], 2)
    assert f"no progress for {PATIENCE} seconds (`update.patience`), rolling back" in texts
    assert end["status"] == 21
    assert end["error"]["cause"] == "the health check failed; this release changed image"
    assert image(lab, apps[0]) == "example/cart:1"

    texts, end = client.follow(apps[1], 2)
    assert end["status"] == 22, texts
    assert end["error"]["what"] == "release 2 failed and was NOT rolled back: you asked for that"
    assert len(running(lab, apps[1])) == 3
    plan = client.ask("POST", f"/v1/apps/{apps[1]}/plan", {"do": "rollback"})
    assert plan["title"].startswith("release 2 -> 3, a copy")
    lab.mesos.behaviour = HEALTHY
    live(client, apps[1], 3)
    assert len(running(lab, apps[1])) == 2


def test_rollback_keeps_the_number_of_instances(lab: ConsoleLab, app: str) -> None:
    client, (team, name) = lab.client(), app.split("/")
    live(client, app, routes="[one.example.com]")
    live(client, app, 2)
    client.act(app, "scale", instances=3)
    assert client.follow(app, 2)[1]["status"] == 0
    plan = client.act(app, "rollback")
    assert plan["title"].startswith("release 2 -> 3, a copy of release 1 (was live for ")
    texts, end = client.follow(app, 3)
    assert (end["status"], end["undo"]) == (0, "utopia rollback 2"), texts
    assert image(lab, app) == "example/cart:1"
    assert len(running(lab, app)) == 3
    assert lab.rules()[f"/{app}"]["Acl"] == f"hdr(host) -i one.example.com {name}.{team}"


def test_the_scaled_number_stays_until_the_file_changes(lab: ConsoleLab, app: str) -> None:
    client = lab.client()
    live(client, app)
    before = running(lab, app)
    client.act(app, "scale", instances=3)
    texts, end = client.follow(app, 1)
    assert (texts[-2], end["undo"]) == ("3 of 3 healthy", "utopia scale 2")
    assert set(before) < set(running(lab, app))
    plan = client.deploy(app, utopia_yaml(app, 2))
    assert {"name": "instances", "text": "3 (scaled by dev1 today; utopia.yaml says 2)"} in lines(plan)
    assert client.follow(app, 2)[1]["status"] == 0
    assert len(running(lab, app)) == 3
    live(client, app, 2, instances=1)
    assert len(running(lab, app)) == 1


def test_all_instances_are_restarted(lab: ConsoleLab, app: str) -> None:
    client = lab.client()
    live(client, app)
    before = set(running(lab, app))
    client.act(app, "restart")
    assert client.follow(app, 1)[1]["status"] == 0
    assert not before & set(running(lab, app))


def test_an_application_is_removed(lab: ConsoleLab, app: str) -> None:
    client, name = lab.client(), app.partition("/")[2]
    live(client, app)
    plan = client.act(app, "remove")
    assert plan["title"] == "removal"
    assert lines(plan) == [
        {"name": "instances", "text": "2 -> 0"},
        {"name": "routes", "text": f"{name}.localhost -> none"},
    ]
    texts, end = client.follow(app, plan["release"])
    assert end["status"] == 0, texts
    with pytest.raises(AssertionError, match="404"):
        lab.marathon(f"/v2/apps/{app}")
    assert f"/{app}" not in lab.rules()
    assert client.deploy(app, utopia_yaml(app))["title"] == "release 2"
    assert client.follow(app, 2)[1]["status"] == 0


def test_two_people_deploy_at_once(lab: ConsoleLab, app: str) -> None:
    clients = [lab.client(0, "dev1"), lab.client(1, "dev2")]
    live(clients[0], app)
    lab.mesos.behaviour = never_healthy
    won, lost = [], []

    def deploy(client: Client, version: int) -> None:
        try:
            won.append(client.deploy(app, utopia_yaml(app, version), why="a race"))
        except AnswerError as error:
            lost.append(error)

    threads = [threading.Thread(target=deploy, args=pair) for pair in zip(clients, (2, 3), strict=True)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(won) == len(lost) == 1
    assert (lost[0].status, lost[0].document["error"]["status"]) == (409, 15)
    assert lost[0].document["running"]["why"] == "a race"
    assert lost[0].document["running"]["by"] in ("dev1", "dev2")

    plan = clients[1].act(app, "rollback")  # stops the one in progress
    assert plan["stops"]
    texts, end = clients[0].follow(app, won[0]["release"])
    assert (end["status"], end["stopped"]) == (21, "dev2"), texts
    assert image(lab, app) == "example/cart:1"


def test_the_leader_is_killed(lab: ConsoleLab, app: str) -> None:
    """Another console finishes one deployment, and rolls the other one back."""
    leader, apps = lab.leader(), (f"{app}-good", f"{app}-bad")
    client = lab.client(1 - lab.consoles.index(leader))
    both_live(client, apps)
    lab.mesos.behaviour = never_healthy
    for each in apps:
        client.deploy(each, utopia_yaml(each, 2))
    eventually(lambda: all(len(running(lab, each)) == 3 for each in apps), 60, "no new instances")
    leader.end(signal.SIGKILL)
    try:
        lab.fail(apps[1])
        lab.heal(apps[0])
        ends = [client.follow(each, 2) for each in apps]
        assert lab.leader(after=leader).runs
    finally:
        leader.start()
    assert [end["status"] for _, end in ends] == [0, 21], ends
    assert [image(lab, each) for each in apps] == ["example/cart:2", "example/cart:1"]


@pytest.mark.nightly
def test_marathon_goes_away_during_a_deployment(lab: ConsoleLab, app: str) -> None:
    """The deployment continues when Marathon is back. Until then, no other one starts."""
    client, apps = lab.client(), (f"{app}-one", f"{app}-other")
    both_live(client, apps)
    lab.mesos.behaviour = never_healthy
    client.deploy(apps[0], utopia_yaml(apps[0], 2))
    eventually(lambda: len(running(lab, apps[0])) == 3, 60, "no new instance")
    lab.scheduler.end(signal.SIGKILL)
    try:
        with pytest.raises(AnswerError) as caught:
            client.deploy(apps[1], utopia_yaml(apps[1], 2))
        assert caught.value.status == 503  # it is 504 after 10 s, when the console gives up any request
        assert caught.value.document["error"]["status"] == 7
        said = next(e["text"] for e in client.events(apps[0], 2) if e["text"].startswith("Marathon does not answer"))
        assert "refused" in said, said
    finally:
        lab.scheduler.start()
    eventually(lab.marathon_leads, 60, lab.logs)
    lab.heal(apps[0])
    texts, end = client.follow(apps[0], 2)
    assert end["status"] == 0, texts
    lab.mesos.behaviour = HEALTHY
    assert image(lab, apps[1]) == "example/cart:1"
    assert live(client, apps[1], 2) == 2
