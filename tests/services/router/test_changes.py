"""Changes under load: no request is lost, by slots, by reloads, by draining."""

from __future__ import annotations

import threading
import time

import pytest
from router_lab import START_SECONDS, app, free_port, listens, load, task, until, vhost

from services.router.settings import Settings

pytestmark = pytest.mark.services

SECONDS_PER_RELOAD = Settings.reload_seconds


def test_no_client_sees_an_error_during_slot_changes_and_reloads(make_edge, marathon, tasks):
    """Neither who reads nor who writes: HAProxy may repeat only a GET that failed."""
    edge = make_edge(reload_seconds=0.3).start()
    opened = []
    ports = {f"z.{number}": tasks.start(f"z.{number}") for number in range(6)}
    members = [task(name, port) for name, port in ports.items()]
    marathon.put(vhost("/z", "z.example", members[:3]))
    edge.serves("z.example")
    edge.settled()
    with (
        load(edge.http, "z.example", clients=2, pause=0) as read,
        load(edge.http, "z.example", clients=2, method="POST", pause=0) as written,
    ):
        for number in range(30):
            first = number % 6
            marathon.put(vhost("/z", "z.example", [members[(first + offset) % 6] for offset in range(3)]))
            if number % 6 == 5:  # another port is another frontend: only a reload brings it
                until(lambda: all(map(listens, opened)), "the last reload is not over")  # or two changes are one reload
                opened.append(free_port())
                labels = {"HAPROXY_0_MODE": "tcp", "HAPROXY_0_PORT": str(opened[-1])}
                marathon.put(app(f"/tcp-{number}", [members[0]], labels=labels))
            until(lambda number=number: min(read.requests, written.requests) > 5 * number, "no load")
            time.sleep(0.1)  # the pace of the changes
        until(lambda: listens(opened[-1]), "the last port does not open")  # an edge that has not heard of it is settled
        health = edge.settled()
    assert read.failures + written.failures == []
    assert health["reloads"] >= len(opened)
    assert health["failed_reloads"] == 0


def test_a_rolling_update_with_tasks_that_stop_after_their_drain(make_edge, marathon, tasks):
    """As the scheduler does it: the new one is healthy, the old one is announced, drained, and then it ends."""
    edge = make_edge().start()
    running = {f"v1.{number}": tasks.start(f"v1.{number}") for number in range(3)}

    def report(killing: str = "") -> None:
        states = {name: "TASK_KILLING" if name == killing else "TASK_RUNNING" for name in running}
        marathon.put(
            vhost("/roll", "roll.example", [task(name, running[name], state=states[name]) for name in running])
        )

    report()
    edge.serves("roll.example")
    edge.settled()
    with load(edge.http, "roll.example", pause=0) as seen:
        for number in range(3):
            running[f"v2.{number}"] = tasks.start(f"v2.{number}")
            report()
            old = f"v1.{number}"
            report(killing=old)
            until(lambda name=old: name not in str(edge.ask("/api/routes").json()), "the old task is still routed")
            edge.settled()
            tasks.stop(running.pop(old))
            report()
            until(lambda number=number: seen.requests > 30 * number, "no load")
    assert seen.failures == []
    edge.served_by("roll.example", {f"v2.{number}" for number in range(3)})


def test_requests_under_way_are_finished(edge, marathon, tasks):
    old, new = task("old", tasks.start("old")), task("new", tasks.start("new"))
    marathon.put(vhost("/d", "d.example", [old]))
    edge.serves("d.example")
    answers: list[str | None] = []
    client = threading.Thread(target=lambda: answers.append(edge.name("d.example", "/slow")))
    client.start()
    try:
        until(lambda: tasks.waiting, "the old task does not have the request")
        marathon.put(vhost("/d", "d.example", [{**old, "state": "TASK_KILLING"}, new]))
        edge.served_by("d.example", {"new"}, requests=4)
        until(lambda: edge.health()["draining"] == 1, edge.health)  # clients can see a change before the router does
    finally:
        tasks.finish()
        client.join(START_SECONDS)
    assert answers == ["old"]
    edge.settled()


def test_more_instances_than_slots(edge, marathon, tasks):
    names = {f"m.{number}" for number in range(12)}
    members = [task(name, tasks.start(name)) for name in sorted(names)]
    marathon.put(vhost("/m", "m.example", members[:1]))
    edge.serves("m.example")
    before = edge.settled()["reloads"]
    with load(edge.http, "m.example", clients=2, pause=0) as seen:
        marathon.put(vhost("/m", "m.example", members))
        edge.served_by("m.example", names)
    assert seen.failures == []
    assert edge.settled()["reloads"] == before + 1


@pytest.mark.nightly
def test_many_applications_at_once_are_few_reloads(make_edge, marathon, tasks):
    edge = make_edge(reload_seconds=SECONDS_PER_RELOAD).start()
    port = tasks.start("shared")
    before, began = edge.settled()["reloads"], time.monotonic()
    for number in range(60):
        marathon.put(vhost(f"/n-{number}", f"n-{number}.example", [task(f"n-{number}.1", port)]))
    for number in range(60):
        edge.serves(f"n-{number}.example")
    reloads = edge.settled()["reloads"] - before
    assert reloads <= 2 + (time.monotonic() - began) / SECONDS_PER_RELOAD


def colour(name, version, members):
    """Return an application of a deployment with marathon-lb's labels."""
    labels = {"HAPROXY_DEPLOYMENT_GROUP": "shop", "HAPROXY_DEPLOYMENT_ALT_PORT": "10999"}
    return vhost(f"/shop-{name}", "shop.example", members, **labels) | {"version": version}


@pytest.mark.parametrize(("old", "new"), [("green", "blue"), ("blue", "green")])
def test_a_blue_green_deployment_loses_no_request(edge, marathon, tasks, old, new):
    first, second = task("old", tasks.start("old")), task("new", tasks.start("new"))
    marathon.put(colour(old, "2026-01-01", [first]))
    edge.serves("shop.example")
    before = edge.settled()["reloads"]
    with load(edge.http, "shop.example", pause=0) as seen:
        marathon.put(colour(new, "2026-01-02", []))
        marathon.put(colour(new, "2026-01-02", [{**second, "healthCheckResults": [{"alive": False}]}]))
        until(lambda: f"/shop-{new}" in edge.ask("/api/state").text, "the new application is not seen")
        edge.settled()
        assert {edge.name("shop.example") for _ in range(5)} == {"old"}
        marathon.put(colour(new, "2026-01-02", [second]))
        edge.served_by("shop.example", {"new"}, requests=5)
        until(lambda: seen.requests > 50, "no load")
        edge.settled()  # the old task has finished its requests
        marathon.put(colour(old, "2026-01-01", [{**first, "state": "TASK_KILLING"}]))
        marathon.remove(f"/shop-{old}")
        until(lambda: f"/shop-{old}" not in edge.ask("/api/state").text, "the old application is still seen")
        health = edge.settled()
    assert seen.failures == []
    assert (health["reloads"], edge.problems()) == (before, [])
