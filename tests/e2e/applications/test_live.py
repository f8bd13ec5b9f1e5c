"""A release that users cannot use does not stay: it listens on loopback, crashes early, or fails requests."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from clients.marathon_api import IMAGE, SERVER
from clients.terminal import Terminal
from harness.waiting import eventually
from loads.steady_client import SteadyClient

from bootstrap.topology.model import Cluster

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

EDGE = ("127.0.0.1", 10080)  # published by the environment `local`
GOOD = f"mkdir -p /www && echo ok > /www/health\n{SERVER}"
LOOPBACK = GOOD.replace("-p 8080", "-p 127.0.0.1:8080")
CRASHES = GOOD.replace("wait $child", "sleep 40 & wait $!; exit 1")
ERRORS = GOOD.replace("printf 'Content", "printf 'HTTP/1.0 500 Broken\\r\\nContent")  # each POST


class Developer:
    """Deploys e2e/NAME, where NAME is that of the folder."""

    def __init__(self, shell: Terminal, folder: Path) -> None:
        self.shell, self._folder, self.host = shell, folder, f"{folder.name}.localhost"

    def deploy(self, script: str, status: int, watch: str = "90s") -> str:
        """Deploy without a terminal, as CI does. Check the status, and return the output."""
        settings = {
            "name": self._folder.name,
            "team": "e2e",
            "image": IMAGE,
            "command": ["sh", "-c", script],
            "port": 8080,
            "memory": 32,
            "health": {"path": "/health", "start": "20s"},
            "update": {"patience": "40s", "watch": watch},
        }
        (self._folder / "utopia.yaml").write_text(yaml.safe_dump(settings))
        shown = self.shell.run("utopia deploy < /dev/null", seconds=300)
        assert shown.status == status, shown.text
        return shown.text

    def results(self) -> list[str]:
        """Return the results of the releases, the newest first."""
        assert self.shell.run("utopia releases --json > releases.json").status == 0
        return [each["result"] for each in json.loads((self._folder / "releases.json").read_text())["releases"]]

    def expect_healthy(self) -> None:
        eventually(lambda: self.shell.run("utopia status").status == 0, 30, lambda: self.shell.run("utopia why").text)


@pytest.fixture
def developer(local: Cluster, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Developer]:
    """Yield a developer whose good release has passed its watch."""
    folder = tmp_path / request.node.name.removeprefix("test_").replace("_", "-")
    folder.mkdir()
    with Terminal(folder) as shell:
        made = Developer(shell, folder)
        try:
            assert "no crash" in made.deploy(GOOD, 0, watch="5s")
            yield made
        finally:
            shell.run("utopia remove --yes", seconds=180)


def test_loopback_release(developer: Developer) -> None:
    with SteadyClient(*EDGE, developer.host) as client:
        shown = developer.deploy(LOOPBACK, 21)
    assert "127.0.0.1" in shown, shown
    assert "is live after" not in shown, shown
    client.expect_no_failure()
    assert developer.results()[:2] == ["rolled back", "live"]


def test_early_crash(developer: Developer) -> None:
    shown = developer.deploy(CRASHES, 21)
    assert "failed after it was live and was rolled back" in shown, shown
    assert "the application exited with status 1" in shown, shown
    assert developer.results()[:3] == ["live", "rolled back", "live"]
    developer.expect_healthy()


def test_jump_in_errors(developer: Developer) -> None:
    with SteadyClient(*EDGE, developer.host):
        shown = developer.deploy(ERRORS, 21)
    assert "failed after it was live and was rolled back" in shown, shown
    assert "requests failed" in shown, shown
    assert developer.results()[:3] == ["live", "rolled back", "live"]
    developer.expect_healthy()
