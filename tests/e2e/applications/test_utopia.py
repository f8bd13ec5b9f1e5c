"""Developers on the cluster, in a real terminal: from an empty folder to a URL, and releases under load."""

from __future__ import annotations

import http.client
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import IMAGE, SERVER
from clients.terminal import Terminal
from harness.waiting import eventually
from labs.lab import say
from labs.next_day import expect_no_alert
from loads.steady_client import SteadyClient

from bootstrap.topology.model import Cluster

pytestmark = pytest.mark.e2e

EDGE = ("127.0.0.1", 10080)  # published by the environment `local`
TEAM = "e2e"


@pytest.fixture
def terminal(local: Cluster, tmp_path: Path) -> Iterator[Callable[[str], Terminal]]:
    """Return a function that opens a terminal in an empty folder. The applications are removed afterwards."""
    opened: list[Terminal] = []

    def make(name: str) -> Terminal:
        folder = tmp_path / name
        folder.mkdir()
        opened.append(Terminal(folder).__enter__())
        return opened[-1]

    yield make
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda each: each.run("utopia remove --yes", seconds=180), opened))
    for each in opened:
        each.__exit__()


def shows(host: str, text: str) -> None:
    """Wait until the page has this text. During a reload, the edge may answer as before for a moment."""
    eventually(lambda: page(host).startswith(text), 60, lambda: f"{host} shows {page(host)!r}, and not {text!r}")


def page(host: str) -> str:
    """Return the page at a host name of the edge, or the status if it is not 200."""
    connection = http.client.HTTPConnection(*EDGE, timeout=60)
    try:
        connection.request("GET", "/", headers={"Host": host})
        answer = connection.getresponse()
        body = answer.read().decode().strip()
        return body if answer.status == 200 else f"HTTP {answer.status}: {body}"
    finally:
        connection.close()


def tour(shell: Terminal, folder: Path) -> None:
    """Go from an empty folder to a URL, and deploy a changed file."""
    program = folder / "app.py"
    began = time.monotonic()
    shown = shell.run(f"utopia init -a {TEAM}/tour", seconds=120)
    assert (shown.status, "Created utopia.yaml" in shown.text) == (0, True), shown.text
    shown = shell.run("utopia deploy", seconds=180)
    assert (shown.status, "http://tour.localhost:10080" in shown.text) == (0, True), shown.text
    shows("tour.localhost", "It works!")
    first = time.monotonic() - began

    program.write_text(program.read_text().replace("It works!", "It changed!"))
    began = time.monotonic()
    shown = shell.run("utopia deploy", seconds=120)
    assert shown.status == 0, shown.text
    shows("tour.localhost", "It changed!")
    say(f"from an empty folder to a URL: {first:.1f} s; a changed file: {time.monotonic() - began:.1f} s")


def test_releases_rollbacks_and_failures_lose_no_request(terminal: Callable[[str], Terminal], tmp_path: Path) -> None:
    """While a release fails slowly, another developer deploys a first application."""
    shell, file = terminal("steady"), tmp_path / "steady" / "utopia.yaml"
    other = terminal("tour")
    settings = {
        "name": "steady",
        "team": TEAM,
        "image": IMAGE,
        "command": ["sh", "-c", SERVER],
        "port": 8080,
        "health": "/",
        "instances": 2,
        "cpu": 0.1,
        "memory": 32,
        "config": {"VERSION": "one"},
        "update": {"watch": 0},
    }

    def deploy(**changes: object) -> str:
        file.write_text(yaml.safe_dump({**settings, **changes}))
        shown = shell.run("utopia deploy", seconds=180)
        return f"{shown.text}[status {shown.status}]"

    began = time.time()
    assert deploy().endswith("[status 0]")
    with SteadyClient(*EDGE, "steady.localhost") as client:
        assert deploy(config={"VERSION": "two"}).endswith("[status 0]")
        shows("steady.localhost", "two ")

        with ThreadPoolExecutor(1) as pool:
            failing = pool.submit(deploy, health={"path": "/missing", "start": "20s"}, update={"patience": "30s"})
            tour(other, tmp_path / "tour")
            failed = failing.result()
        assert failed.endswith("[status 21]"), failed
        assert "GET /missing returned 404" in failed, failed

        back = shell.run("utopia rollback", seconds=180)
        assert back.status == 0, back.text
        shows("steady.localhost", "one ")
    say(client.summary())
    client.expect_no_failure()
    expect_no_alert(began)
