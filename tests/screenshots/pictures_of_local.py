"""Take the manual's first picture of the dashboard on the running cluster `local`. Nothing in it is simulated.

    .venv/bin/python tests/screenshots/pictures_of_local.py [--seconds 75] [FOLDER]

It deploys copies of examples/web, sends requests to them, starts a canary, and runs a job that fails. Then it removes
them. The graphs span an hour, so more seconds fill more of them. FOLDER also gets the pages of the canary and the run.
"""

from __future__ import annotations

import argparse
import http.client
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from clients.real_browser import chromium
from labs.lab import SPEC, say

from bootstrap.cli.shared import login as shared_login
from bootstrap.topology import config
from bootstrap.topology.model import Cluster
from screenshots.pictures import DOCS, logged_in, picture
from utopia_lib.console import environments
from utopia_lib.console.client import Console

TEAM = "store"
USUAL = {"team": TEAM, "port": 8080, "health": "/health", "memory": 48, "cpu": 0.1, "update": {"watch": 0}}
EXPORT = {"command": "echo reading the orders; cat /data/orders.csv", "schedule": "30 2 * * *"}
APPS: dict[str, dict[str, Any]] = {
    "checkout": {"instances": 2, "update": {"watch": 0, "canary": "20%", "promote": "manual", "compare": "1m"}},
    "catalog": {"instances": 2},
    "invoices": {"instances": 1, "jobs": {"export": EXPORT}},
}
REQUESTS = Counter(checkout=12, catalog=5, invoices=1)  # in about a second


def utopia(env: str, folder: Path, *words: str) -> None:
    """Run a command in the folder of an application."""
    command = [str(Path(sys.executable).with_name("utopia")), *words, "-e", env]
    subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, timeout=300, check=True)


def send_requests(cluster: Cluster, seconds: float) -> Counter[int]:
    """Be the users of the applications. Return the statuses of the answers."""
    edge, domain = str(cluster.with_role("ingress")[0].address), cluster.domain
    end, statuses = time.monotonic() + seconds, Counter[int]()
    while time.monotonic() < end:
        for name in REQUESTS.elements():
            with closing(http.client.HTTPConnection(edge, timeout=30)) as connection:
                connection.request("GET", "/", headers={"Host": f"{name}.{domain}"})
                response = connection.getresponse()
                response.read()
                statuses[response.status] += 1
            time.sleep(1 / REQUESTS.total())
    return statuses


def work(page: Any, url: str) -> dict[str, str]:
    """Start the canary and the job with the dashboard's forms. Return the addresses of their pages."""
    page.goto(f"{url}/apps/{TEAM}/checkout/config/edit")
    page.get_by_label("Variables").fill(f"CAMPAIGN={int(time.time())}")  # config outlives a removal
    page.get_by_label("Reason").fill("new campaign")
    page.get_by_role("button", name="Review the change").click()
    page.get_by_role("button", name="Deploy").click()
    page.get_by_role("link", name="Stop the canary").wait_for()
    page.goto(f"{url}/apps/{TEAM}/invoices/jobs/run?job=export")
    page.get_by_role("button", name="Run it").click()
    page.get_by_role("status").get_by_text("exited with status 1").wait_for()
    page.locator("#stderr").get_by_text("orders.csv").wait_for()
    return {"canary": f"{url}/apps/{TEAM}/checkout", "run": page.url}


def remove(login: environments.Environment, folder: Path) -> None:
    """Remove an application, if it was created. A canary must end first."""
    for row in Console(login).get("/v1/apps")["apps"]:
        if (row["team"], row["name"]) == (TEAM, folder.name):
            if row.get("canary") or row["deploying"]:
                utopia(login.name, folder, "rollback")
            utopia(login.name, folder, "remove", "--yes")


def main() -> None:
    """Deploy, take the pictures, and clean up."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=75, help="of requests before the picture")
    parser.add_argument("folder", type=Path, nargs="?")
    args, cluster = parser.parse_args(), config.load(SPEC)
    if problem := shared_login.ensure(cluster) if cluster.lab else "it is not a local cluster":
        sys.exit(f"Cannot use {cluster.env}: {problem}. Run `make cluster` first.")
    login = environments.saved()[cluster.env]
    if any(row["team"] == TEAM for row in Console(login).get("/v1/apps")["apps"]):
        sys.exit(f"The team {TEAM} has applications, which this command could replace. Remove them first.")
    with tempfile.TemporaryDirectory() as root, ThreadPoolExecutor() as pool, ExitStack() as stack:
        folders = [shutil.copytree(DOCS.with_name("examples") / "web", Path(root, name)) for name in APPS]
        for each in folders:
            (each / "utopia.yaml").write_text(yaml.safe_dump({"name": each.name, **USUAL, **APPS[each.name]}))
        stack.callback(lambda: list(pool.map(lambda each: remove(login, each), folders)))
        with ThreadPoolExecutor() as first:  # after a failure, the others end before the removal
            list(first.map(lambda each: utopia(login.name, each, "deploy", "--why", "first version"), folders))
        users = pool.submit(send_requests, cluster, args.seconds)
        page = logged_in(stack.enter_context(chromium()), login.url, login.token).new_page()
        page.set_default_timeout(90_000)
        more = work(page, login.url)
        say(f"answers by status: {dict(users.result())}")
        picture(page, DOCS / "dashboard.png", f"{login.url}/?team={TEAM}", "light", (1200, 880))
        for name, url in more.items() if args.folder else ():
            picture(page, args.folder / f"{name}.png", url, "light", (1200, 880))


if __name__ == "__main__":
    main()
