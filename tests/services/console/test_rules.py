"""Quotas with real ZooKeeper and scheduler, and two consoles."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from labs.console_lab import AnswerError, Client, ConsoleLab, utopia_yaml

pytestmark = pytest.mark.nightly
RULES = "owner-named: off\nteam-quota: {teams: {shop: {instances: 5}}}"


@pytest.fixture
def own_lab(tmp_path: Path) -> Iterator[ConsoleLab]:
    """Yield a platform of its own: published rules would change the other tests."""
    with ConsoleLab(tmp_path) as lab:
        yield lab


def started(client: Client, app: str) -> str:
    try:
        client.deploy(app, utopia_yaml(app, instances=1, processes="{mail: ./mail}"))
    except AnswerError as error:
        return str(error.document["error"]["cause"])
    return "started"


def test_deployments_at_two_consoles_share_one_quota(own_lab: ConsoleLab) -> None:
    operator, clients = own_lab.client(name="ops", operator=True), [own_lab.client(n, f"dev{n}") for n in (0, 1)]
    operator.ask("POST", "/v1/rules", {"text": RULES})
    apps = [f"shop/app-{number}" for number in range(6)]
    with ThreadPoolExecutor(len(apps)) as pool:
        results = list(pool.map(started, clients * 3, apps))
    assert sorted(results) == ["started"] * 2 + ["team-quota"] * 4
    first, second = (app for app, result in zip(apps, results, strict=True) if result == "started")
    assert [clients[0].follow(app, 1)[1]["status"] for app in (first, second)] == [0, 0]
    with pytest.raises(AnswerError, match="would use 6 instances; it uses 4 now"):
        clients[1].act(first, "scale", process="mail", instances=3)
    clients[1].act(second, "remove")
    assert clients[1].follow(second, 1)[1]["status"] == 0
    assert clients[1].act(first, "scale", process="mail", instances=3)["changed"]
