"""A web server follows five times its requests and back, and a worker follows its CPU."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from contextlib import ExitStack
from functools import partial
from itertools import groupby
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import IMAGE, SERVER
from harness.waiting import eventually
from loads.steady_client import SteadyClient

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

APP, HOST = "/e2e-scale/tide", "tide.e2e-scale.localhost"
SETTINGS = {
    **{"name": "tide", "team": "e2e-scale", "image": IMAGE, "command": ["sh", "-c", SERVER], "memory": 32},
    **{"port": 8080, "health": "/", "routes": [HOST], "update": {"watch": 0, "stop": "2s"}},
    "autoscale": {"min": 1, "max": 6, "requests": "5/s", "down_after": "40s"},
    "processes": {
        "busy": {
            "command": ["sh", "-c", "while :; do :; done"],
            "cpu": 0.05,
            "autoscale": {"max": 2, "cpu": "20%"},
        }
    },
}


def utopia(*words: str) -> str:
    done = subprocess.run(
        [sys.executable, "-m", "utopia.cli", *words], input="", capture_output=True, text=True, timeout=300, check=False
    )
    assert done.returncode == 0 or words[0] in ("status", "why"), done.stdout + done.stderr
    return done.stdout


@pytest.fixture
def deployed(local, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("utopia.yaml").write_text(yaml.safe_dump(SETTINGS))
    utopia("deploy")
    yield str(local.with_role("ingress")[0].address)
    print(utopia("why"))  # noqa: T201 - the decisions
    utopia("remove", "--yes")


def test_five_times_the_load_and_back(deployed, marathon):
    def reach(app_id, *numbers):
        def is_there():
            time.sleep(1)  # the cluster needs the processors
            app = marathon.app(app_id)
            return app["instances"] in numbers and len(app["tasks"]) == app["instances"] and not app.get("deployments")

        eventually(is_there, 180, partial(utopia, "why"))

    releases = utopia("releases")
    usual, *more = clients = [SteadyClient(deployed, 80, HOST, pause=1) for _ in range(5)]  # 4 requests a second each
    with usual:
        eventually(lambda: usual.seen.requests > 100, 120, usual.summary)
        assert marathon.app(APP)["instances"] == 1
        with ExitStack() as peak:
            for client in more:
                peak.enter_context(client)
            reach(APP, 4, 5)
            longer = usual.seen.requests + 200  # than `down_after`
            eventually(lambda: usual.seen.requests > longer, 180, usual.summary)
        reach(APP, 1)
    for client in clients:
        print(client.summary())  # noqa: T201
        client.expect_no_failure()
    assert len({body for client in clients for body in client.seen.bodies}) >= 4, "each instance has served"

    reach(f"{APP}.busy", 2)
    web, busy = json.loads(utopia("status", "--json"))["autoscaling"]
    ways = ["up" if each["after"] > each["before"] else "down" for each in web["decisions"][::-1] if each["decided"]]
    assert [way for way, _ in groupby(ways)] == ["up", "down"], web
    assert (busy["state"], "(target 20%)" in busy["decisions"][0]["why"]) == ("maximum", True), busy
    assert utopia("releases") == releases
