"""With `--wait`, a command waits for its turn, and tries again if another one was faster."""

from types import SimpleNamespace

import pytest

from utopia import cli
from utopia.cli.deploy import deployment

APP = "/v1/apps/shop/cart"
FITS = {"fits": True, "text": "", "lines": []}
TEXTS = dict.fromkeys(("app", "environment", "title", "base", "production"), "")
PLAN = {f"POST {APP}/plan": {**TEXTS, "changes": [], "changed": True, "running": None, "capacity": FITS}}
FIRST, SECOND = ({f"POST {APP}/turns/TICKET": {"ahead": ahead}} for ahead in ([], ["dev2"]))
MOVED_UP, STAYED = ({f"POST {APP}/turns/TICKET?behind=1&wait=5": {"ahead": ahead}} for ahead in ([], ["dev2"]))
STARTED = {f"POST {APP}/deployments": {"release": 3}}
END = {f"GET {APP}/deployments/3/events": [{"end": {"status": 0, "text": "live"}}]}
BUSY, OUTDATED = (
    {f"POST {APP}/deployments": {"http": 409, "error": {"status": status, "what": what}}}
    for status, what in ((15, "another deployment is in progress"), (3, "it was changed since this plan was made"))
)


@pytest.fixture(autouse=True)
def _quick(prod, monkeypatch):
    monkeypatch.setattr(deployment, "ASK_SECONDS", 0)


@pytest.mark.parametrize("command", ["scale 2", "rollback 1", "restart", "remove --yes", "data move --yes"])
def test_a_refusal_between_plan_and_start_is_tried_again(command, console, capsys):
    console.script = [SECOND, SECOND, MOVED_UP, PLAN, BUSY, FIRST, PLAN, OUTDATED, FIRST, PLAN, STARTED, FIRST, END]
    assert cli.main([*command.split(), "-a", "shop/cart", "--wait", "5m"]) == 0
    assert "Waiting behind 1 earlier deployment by dev2." in capsys.readouterr().out
    assert console.bodies[-2]["leave"]


@pytest.mark.parametrize("unchanged", [0, 2])
def test_it_only_pauses_after_an_answer_without_news(unchanged, console, monkeypatch):
    pauses = []
    monkeypatch.setattr(deployment, "ASK_SECONDS", 1)
    monkeypatch.setattr(deployment, "time", SimpleNamespace(monotonic=lambda: 0, sleep=pauses.append))
    console.script = [SECOND, SECOND, *[STAYED] * unchanged, MOVED_UP, PLAN, STARTED, FIRST, END]
    assert cli.main(["scale", "2", "-a", "shop/cart", "--wait", "5m"]) == 0
    assert pauses == [1] * unchanged


def test_without_the_option_a_refusal_is_final(console):
    console.script = [PLAN, BUSY]
    assert cli.main(["scale", "2", "-a", "shop/cart"]) == 15


def test_when_the_time_is_over_the_place_is_given_up(console, capsys, monkeypatch):
    monkeypatch.setattr(deployment.Deployment, "_may_wait", lambda _self: False)
    console.script = [SECOND, SECOND, FIRST]
    assert cli.main(["scale", "2", "-a", "shop/cart", "--wait", "1s"]) == 15
    assert "the time of --wait is over" in capsys.readouterr().err
