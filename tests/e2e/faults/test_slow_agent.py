"""One agent has a tenth of a core, while people watch its application."""

import json
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from clients.marathon_api import IMAGE, SERVER
from labs import lab
from labs.applications import Application

from bootstrap.drivers.docker_cli import docker
from utopia_lib.console import connection, environments

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

TEAM = "e2e-slow"
SECONDS, PERIODS = 62, 3  # consoles keep an answer for 30 s
KINDS = 2  # of questions: about written files, and about a lost folder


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
        answer = edge.ask("GET", path, headers={"Authorization": f"Bearer {chosen.token}"})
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


def work_for(people, agent):
    """Return how many questions the agent has answered or lost, and what the people saw."""
    began = time.time()
    with ThreadPoolExecutor(people) as pool:
        watchers = [pool.submit(watch, time.monotonic() + SECONDS) for _ in range(people)]
    period = f"--since=@{began:.0f} --until=@{began + SECONDS:.0f}"
    lines = lab.on_node(agent, f"journalctl --quiet --output=cat --identifier=utopia-data {period}")
    return len(lines.splitlines()), [count for each in watchers for count in each.result()]


def test_ten_watchers_cost_a_slow_agent_as_much_as_one(restored, local, slow):
    """Its CPU time follows the starts of its program, and so the chance of whether the consoles ask together."""
    machine, most = lab.container(lab.NAME, slow), len(local.with_role("console")) * KINDS * PERIODS
    try:
        docker("update", "--cpu-period=100000", "--cpu-quota=10000", machine)
        alone, _ = work_for(1, slow)
        together, seen = work_for(10, slow)
    finally:
        docker("update", "--cpu-quota=-1", machine)
    lab.say(f"questions to the agent: {alone} for one watcher, {together} for ten, who looked {len(seen)} times")
    assert len(seen) > 2 * most and set(seen) == {1}
    assert 0 < alone <= most and 0 < together <= most
