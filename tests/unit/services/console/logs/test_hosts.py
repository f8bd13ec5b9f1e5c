"""Log lines without the log index: the last ones, from the hosts."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import pytest
from stand_ins.shop_console import Answers
from stand_ins.small_console import small_console

from services.console.errors import AwayError
from services.console.logs import stream
from services.console.logs.lines import Wanted
from services.console.platform.service import Answer, Service
from services.console.records.facts import RELEASE

TASK = "shop_cart.instance-{}0000-0000-0000-0000-000000000000._app.1"
TEXTS = {
    "91ac": {"stdout": "one\ntwo\n", "stderr": "12:00:00.123 executor: subscribed\nwarning\n"},
    "5d3e": {"stdout": "three\n", "stderr": ""},
}
NOTE = "The log index is unavailable. Showing the last lines from the hosts, without stopped instances."
TASKS = [
    {"id": TASK.format(name), "host": f"agent-{name}", "state": "TASK_RUNNING", "version": f"v{release}"}
    for release, name in enumerate(TEXTS, 1)
]
MARATHON = {
    "/v2/info": {"frameworkId": "F"},
    "/v2/apps/shop/cart": {"app": {"id": "/shop/cart", "version": "1", "tasks": TASKS}},
    **{f"/v2/apps/shop/cart/versions/v{n}": {"id": "/shop/cart", "labels": {RELEASE: str(n)}} for n in (1, 2)},
}


class Mesos(Service):
    """Two agents. `away`: they do not answer, but the master does."""

    def __init__(self, *away: str) -> None:
        super().__init__("Mesos", ())
        self.away = away

    async def request(self, _method: str, path: str, _body: Any = None, *, at: str = "", **more: Any) -> Answer:
        if path == "/master/slaves":
            return Answer(200, {"slaves": [{"hostname": f"agent-{n}", "pid": f"slave(1)@{n}:5051"} for n in TEXTS]})
        name = at.removeprefix("http://").removesuffix(":5051")
        if name in self.away:
            raise AwayError("Mesos", "no connection")
        *folders, file = more["query"]["path"].split("/")
        assert "/".join(folders) == f"/frameworks/F/executors/{TASK.format(name)}/runs/latest"
        text, offset = TEXTS[name][file], int(more["query"]["offset"])
        return Answer(200, {"offset": len(text)} if offset < 0 else {"data": text[offset:], "offset": offset})


def shown(mesos: Mesos | None, wanted: Wanted) -> list[str]:
    console = replace(small_console(), marathon=Answers(MARATHON), mesos=mesos)

    async def read() -> list[str]:
        found = []
        async for document in stream.documents(console, wanted, 60, follow=False):
            found.append(document.get("note") or f"{document.get('instance')} {document.get('text')}")
        return found

    return asyncio.run(read())[:-1]


CART = Wanted(app_id="/shop/cart")


@pytest.mark.parametrize(
    ("mesos", "wanted", "lines"),
    [
        (Mesos(), CART, ["91ac one", "91ac two", "91ac warning", "5d3e three"]),
        (Mesos(), replace(CART, grep="W"), ["91ac two", "91ac warning"]),
        (Mesos(), replace(CART, instance="5d3e"), ["5d3e three"]),
        (Mesos(), replace(CART, release=2), ["5d3e three"]),
        (Mesos(), replace(CART, release=3), []),
        (Mesos("91ac"), CART, ["5d3e three"]),
    ],
    ids=["all", "text", "instance", "release", "a release without instances", "one host is away"],
)
def test_lines(mesos: Mesos, wanted: Wanted, lines: list[str]) -> None:
    assert shown(mesos, wanted) == [NOTE, *lines]


@pytest.mark.parametrize("mesos", [None, Mesos("91ac", "5d3e")], ids=["no access", "all hosts are away"])
def test_no_lines_at_all_are_an_error(mesos: Mesos | None) -> None:
    with pytest.raises(AwayError, match="The log index does not answer"):
        shown(mesos, CART)
