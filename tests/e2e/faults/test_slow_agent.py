"""One agent has a tenth of a core, while people watch its application."""

import json
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

import pytest
from clients.control_group import cgroup_of
from clients.marathon_api import IMAGE, SERVER
from labs import lab
from labs.applications import Application

from bootstrap.drivers.docker_cli import docker
from utopia.client.console import connection, environments

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

TEAM = "e2e-slow"
SECONDS = 62  # consoles keep an answer for 30 s, so each period has two new ones


@pytest.fixture
def slow(local, tmp_path):
    """Yield the agent of the application `watched`, which has data. The application `other` runs elsewhere."""
    watched, other = (Application(lab.NAME, tmp_path / name) for name in ("watched", "other"))
    for app in (watched, other):
        app.write(name=app.folder.name, team=TEAM, image=IMAGE, command=["sh", "-c", SERVER], port=8080, health="/")
        app.write(cpu=0.05, memory=32, update={"watch": 0, "stop": "1s"})
    try:
        watched.write(data="/data").utopia("deploy")
        (host,) = (each["host"] for each in watched.document("data list")["folders"])
        fast = next(node.name for node in local.with_role("mesos-agent") if node.name != host)
        other.write(place={"only": {"host": fast}}).utopia("deploy")
        yield host
    finally:
        for app in (watched, other):
            app.utopia("remove --yes", status=None)
        for node in local.with_role("mesos-agent"):
            watched.utopia(f"data remove --host {node.name} --yes", status=None)


def get(path):
    chosen = environments.chosen(lab.NAME)
    with closing(connection.opened(chosen.url, chosen.ca, 60)) as edge:
        edge.request("GET", path, headers={"Authorization": f"Bearer {chosen.token}"})
        answer = edge.getresponse()
        document = json.load(answer)
    assert answer.status == 200, document
    return document


def watch(until):
    """Ask like `utopia status` in a loop. Return the healthy instances of the other application in each answer."""
    seen = []
    while time.monotonic() < until:
        get(f"/v1/apps/{TEAM}/watched")
        seen += [app["healthy"] for app in get(f"/v1/apps?team={TEAM}&files=any")["apps"] if app["name"] == "other"]
        time.sleep(1)  # the pace of a person
    return seen


def work_for(people, file):
    """Return the CPU seconds of the agent's answers, and what the people saw."""
    spent, last = 0.0, None
    with ThreadPoolExecutor(people) as pool:
        watchers = [pool.submit(watch, time.monotonic() + SECONDS) for _ in range(people)]
        while not all(each.done() for each in watchers):
            now = 0.0  # the program ends when no one asks, and its counter with it
            with suppress(OSError):
                now = int(file.read_text().split()[1]) / 1e6
            spent, last = spent + (0 if last is None else max(0, now - last)), now
            time.sleep(0.05)
    return spent, [count for each in watchers for count in each.result()]


def test_ten_watchers_cost_a_slow_agent_as_much_as_one(restored, slow):
    machine = lab.container(lab.NAME, slow)
    file = cgroup_of(machine) / "system.slice/utopia-data.service/cpu.stat"
    try:
        docker("update", "--cpu-period=100000", "--cpu-quota=10000", machine)
        alone, _ = work_for(1, file)
        together, seen = work_for(10, file)
    finally:
        docker("update", "--cpu-quota=-1", machine)
    lab.say(f"CPU seconds of the agent's answers: {alone:.2f} for one watcher, {together:.2f} for ten")
    assert len(seen) >= 20 and set(seen) == {1}
    assert 0 < together < 2 * alone  # one more start of the program can fall into either period
