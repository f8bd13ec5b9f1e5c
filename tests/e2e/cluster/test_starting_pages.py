"""The commands of docs/start work as they are written. test_laptop.py runs those of own-machines.md."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from samples.starting_pages import blocks

from bootstrap.base import paths

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

SECONDS = 1200  # for one step, which may install Debian's packages
PRINTED = {  # step -> what its output contains
    "Check the file": ["nightly", "02:30"],
    "Set the secrets": ["SECRET_KEY"],
    "Deploy": ["Applying orders.0001_initial... OK", "order 1\n", "worker: 1 of 1 running"],
    "Change a setting, and scale the worker": ["No migrations to apply", "2 of 2 running"],
    "Run commands": ["deleted 0 orders that were older than 90 days", "[X] 0001_initial", "succeeded", "\n90\n"],
    "Go back": ["KEEP_DAYS", "tea: confirmed\n"],
    "Clean up": ["examples/orders was removed", "Deleted examples/orders-postgres"],
}


def run(commands: str, folder: Path) -> str:
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    done = subprocess.run(
        ["bash", "-e", "-o", "pipefail", "-c", commands],
        cwd=folder,
        env={**os.environ, "PATH": path},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=SECONDS,
        check=False,
    )
    print(done.stdout)  # noqa: T201 - pytest shows it for a failed test only
    assert done.returncode == 0, commands
    return done.stdout


@pytest.mark.usefixtures("local")
def test_a_cluster_on_your_computer():
    start, look, repair = blocks("local-cluster")
    assert "http://hello.localhost:10080/" in run(start, paths.CHECKOUT)
    assert "agent-1" in run(look, paths.CHECKOUT)
    assert re.search(r"\b0 changes", run(repair, paths.CHECKOUT))


@pytest.mark.usefixtures("local")
def test_the_first_application(tmp_path):
    printed = run(blocks("first-application")[0], tmp_path)
    try:
        address = re.search(r"is live after .*: (http\S+)", printed)[1]
        assert run(f"curl --fail --silent {address}", tmp_path)
    finally:
        run("utopia remove --yes", tmp_path / "cart")


@pytest.mark.usefixtures("local")
def test_an_application_goes_to_production(tmp_path: Path) -> None:
    page = (paths.CHECKOUT / "docs/start/first-application.md").read_text()
    steps = dict(re.findall(r"^## \d\. (.+?)\n.*?^```sh\n(.*?)^```", page, re.MULTILINE | re.DOTALL))
    assert list(steps) == list(PRINTED)
    folder = shutil.copytree(paths.CHECKOUT / "examples" / "orders", tmp_path / "orders")
    try:
        for step, commands in steps.items():
            printed = run(commands, folder)
            assert [text for text in PRINTED[step] if text not in printed] == [], step
    except BaseException:
        run(f"set +e\n{steps['Clean up']}true", folder)
        raise
