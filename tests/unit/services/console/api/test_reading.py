"""What `utopia` reads: applications, one of them, why it waits, its releases and logs."""

from __future__ import annotations

import asyncio
from collections import Counter
from dataclasses import replace
from typing import Any

import pytest
from stand_ins import stored_changes
from stand_ins.shop_console import console, with_variables
from stand_ins.small_console import serving, token_of

from services.console.platform.context import Console
from services.console.records import history
from services.console.records.documents import FAILED, Release


def ask(path: str, made: Console | None = None) -> tuple[int, Any]:
    async def answer() -> tuple[int, Any]:
        used = made or await console()
        headers = {"Authorization": f"Bearer {await token_of(used)}"}
        async with serving(used) as client, client.get(path, headers=headers) as response:
            if response.content_type == "application/x-ndjson":
                return response.status, (await response.text()).splitlines()
            return response.status, await response.json()

    return asyncio.run(answer())


def test_all_applications() -> None:
    _, answer = ask("/v1/apps")
    backup, cart, mail = answer["apps"]
    assert cart == {
        "team": "shop",
        "name": "cart",
        "healthy": 1,
        "instances": 2,
        "release": 2,
        "by": "dev2",
        "why": "fix rounding",
        "age": "2 h",
        "deploying": False,
        "problem": "1 of 2 not healthy",
        "failing": "",
    }
    assert (mail["healthy"], mail["release"], mail["problem"]) == (1, None, "")
    assert (backup["healthy"], backup["deploying"], backup["problem"]) == (0, True, "")


def test_a_failed_release_that_was_not_rolled_back_is_a_problem() -> None:
    made = asyncio.run(console())
    left = Release(release=1, id="", by="dev2", result=FAILED, left="d")  # the deployment that Marathon continues
    asyncio.run(stored_changes.add_release(made.store, "ops/backup", left))
    backup = ask("/v1/apps", made)[1]["apps"][0]
    assert (backup["deploying"], backup["problem"]) == (False, "1 of 1 not running")


def test_the_applications_of_a_team() -> None:
    assert [app["name"] for app in ask("/v1/apps?team=ops")[1]["apps"]] == ["backup"]


def test_one_application() -> None:
    _, answer = ask("/v1/apps/shop/cart")
    assert answer["url"] == "http://cart.localhost:10080"
    assert answer["image"] == "r/shop/cart:1.5.0"
    assert answer["metrics"] == {
        "requests": "3, 1 failed",
        "cpu": "0.54 of 1.0 cores",
        "memory": "54% of the limit (highest instance)",
    }
    rows = [
        (each["id"], each["host"], each["age"], each["state"], each["release"]) for each in answer["instances_list"]
    ]
    assert rows == [
        ("5d3e", "agent-1", "2 h", "healthy", 2),
        ("b2f0", "agent-1", "2 h", "not healthy: GET /health returned 500", 2),
    ]


def test_without_index_and_metrics_the_rest_is_shown() -> None:
    made = replace(asyncio.run(console()), index=None, metrics=None)
    status, answer = ask("/v1/apps/shop/cart", made)
    assert (status, answer["metrics"], answer["healthy"]) == (200, None, 1)


def test_why() -> None:
    _, answer = ask("/v1/apps/shop/cart/why")
    assert answer["title"] == "1 of 2 healthy"
    (problem,) = answer["problems"]
    assert problem["text"] == "b2f0 runs, but its health check fails: GET /health returned 500"
    assert problem["facts"] == [{"name": "changed", "text": "release 2 changed image; release 1 worked"}]


def test_releases() -> None:
    _, answer = ask("/v1/apps/shop/cart/releases")
    assert [(each["release"], each["result"]) for each in answer["releases"]] == [(2, "live"), (1, "live")]
    assert [each["current"] for each in answer["releases"]] == [True, False]


def test_a_release_keeps_its_age_after_a_restart() -> None:
    made = asyncio.run(console())
    at = asyncio.run(history.latest(made.store, "shop/cart"))[0].at
    asyncio.run(history.change(made.store, "shop/cart", 2, at=at - 3 * 3600))
    _, answer = ask("/v1/apps/shop/cart", made)
    assert (answer["age"], answer["release_age"]) == ("2 h", "5 h")


def test_a_plan_confirms_no_value_to_another_team() -> None:
    made = with_variables(asyncio.run(console()), "old", "new")

    async def plan(guess: str) -> tuple[int, str]:
        headers = {"Authorization": f"Bearer {token}"}
        file = f"name: cart\nteam: shop\nimage: r/shop/cart:1.5.0\nconfig: {{KEY: {guess}}}"
        async with serving(made) as client:
            answer = await client.post("/v1/apps/shop/cart/plan", json={"do": "deploy", "file": file}, headers=headers)
            return answer.status, await answer.text()

    token = asyncio.run(token_of(made, teams=("bank",)))
    right, wrong = asyncio.run(plan("new")), asyncio.run(plan("wrong"))
    assert (right[0], right) == (403, wrong)


def test_the_difference_between_two_releases() -> None:
    _, answer = ask("/v1/apps/shop/cart/releases?diff=1,2")
    values = {"key": "image", "old": "r/shop/cart:1.4.2", "new": "r/shop/cart:1.5.0"}
    assert answer == {"changes": [{"name": "image", "text": "1.4.2 -> 1.5.0", **values}]}


@pytest.mark.parametrize(("team", "text"), [("shop", "KEY  old -> new"), ("bank", "KEY  changed")])
def test_values_of_variables_are_for_the_team(team: str, text: str) -> None:
    made = with_variables(asyncio.run(console()), "old", "new")

    async def play() -> tuple[Any, Any, Any]:
        headers = {"Authorization": f"Bearer {await token_of(made, teams=(team,))}"}
        async with serving(made) as client:
            app = await client.get("/v1/apps/shop/cart", headers=headers)
            read = await client.get("/v1/apps/shop/cart/releases?diff=1,2", headers=headers)
            wanted = {"do": "rollback", "release": 1}
            planned = await client.post("/v1/apps/shop/cart/plan", json=wanted, headers=headers)
            return await app.json(), await read.json(), await planned.json()

    app, read, planned = asyncio.run(play())
    assert app["definition"]["env"] == {"KEY": "new" if team == "shop" else "(hidden)"}
    values = {"old": "old", "new": "new"} if team == "shop" else {"old": None, "new": None}
    assert {"name": "config", "text": text, "key": "config.KEY", **values} in read["changes"]
    shown = {change["text"] for change in planned["changes"] if change["name"] == "config"}
    assert shown == {"KEY  new -> old" if team == "shop" else text}


def test_logs() -> None:
    status, lines = ask("/v1/apps/shop/cart/logs?since=60")
    assert status == 200
    assert '"instance":"5d3e","release":2,"newest":false,"text":"listening"' in lines[0]
    assert lines[1:] == ['{"end":true}']


@pytest.mark.parametrize(
    ("path", "status", "what"),
    [
        ("/v1/apps/shop/none", 404, "shop/none does not exist on local"),
        ("/v1/apps/shop/none/why", 404, "shop/none does not exist on local"),
        ("/v1/apps/shop/cart/releases?diff=1", 400, "diff: expected two releases, for example 41,42, found 1"),
        ("/v1/apps/shop/cart/releases?diff=²,2", 400, "diff: expected two releases, for example 41,42, found ²,2"),
        ("/v1/apps/shop/cart/releases?diff=1,9", 404, "shop/cart has no release 9"),
        ("/v1/apps/shop/cart/logs?since=1h", 400, "since: expected a number, found 1h"),
    ],
)
def test_errors(path: str, status: int, what: str) -> None:
    found, answer = ask(path)
    assert (found, answer["error"]["what"]) == (status, what)


@pytest.mark.parametrize("path", ["/v1/apps", "/v1/apps/shop/cart", "/v1/apps/shop/cart/why"])
def test_marathon_is_away(path: str) -> None:
    made = asyncio.run(console())
    made.marathon.away = True  # type: ignore[attr-defined]
    status, answer = ask(path, made)
    assert (status, answer["error"]["status"]) == (503, 7)
    assert answer["error"]["what"].startswith("Marathon does not answer")


def test_many_viewers_cost_as_much_as_one() -> None:
    async def watch() -> Counter[str]:
        made = await console()
        headers = {"Authorization": f"Bearer {await token_of(made)}"}
        async with serving(made) as client:
            for path in ("/v1/apps", "/v1/apps/shop/cart"):
                answers = await asyncio.gather(*(client.get(path, headers=headers) for _ in range(20)))
                assert [answer.status for answer in answers] == [200] * 20
        asked = made.marathon.asked  # type: ignore[attr-defined]
        assert isinstance(asked, Counter)
        return asked

    asked = asyncio.run(watch())
    assert asked["/v2/apps"] <= 3
    assert asked["/v2/apps/shop/cart"] <= 3


def test_a_small_cpu_limit_is_not_rounded(monkeypatch) -> None:
    monkeypatch.setattr("services.console.explain.usage.cpu_limit", lambda *_: 3 * 0.05)
    assert ask("/v1/apps/shop/cart")[1]["metrics"]["cpu"] == "0.54 of 0.15 cores"
