"""One list of checks reports everything at once."""

import asyncio

import pytest
from stand_ins.planning_console import APP, Planning

from services.console.errors import ConsoleError
from services.console.records import history, specs

run = asyncio.run


def test_all_refusals_are_in_one_error():
    platform = Planning()
    run(platform.deploy())
    run(platform.do("scale", instances=2))
    platform.answers["/api/services"]["/pay/web"] = {"Acl": "hdr(host) -i pay.example.com"}
    with pytest.raises(ConsoleError, match="4 checks failed; nothing was changed") as caught:
        run(platform.deploy(data="/data", routes=["pay.example.com"], uses=["a", "b"]))
    assert [each["key"] for each in caught.value.more["refusals"]] == ["instances", "routes", "uses", "uses"]
    assert "pay.example.com already leads to pay/web" in caught.value.lines


def test_scaling_needs_neither_the_router_nor_what_the_application_uses():
    platform = Planning()
    run(platform.deploy(uses=["db"]))
    del platform.answers["/v2/apps/shop/db"], platform.answers["/api/services"]
    [warning] = run(platform.do("scale", instances=2))["warnings"]
    assert warning["what"] == "shop/db does not exist on local"


def test_long_settings_are_stored_or_refused(monkeypatch):
    platform = Planning()
    run(platform.do("deploy", file=f"name: cart\nteam: shop\nimage: a:1\nconfig: {{A: {'😀' * 99_000}}}"))
    monkeypatch.setattr(specs, "MOST_BYTES", 4096)
    with pytest.raises(ConsoleError, match="a release can store 4 KiB"):
        run(platform.deploy(config={"A": "x" * 5000}))
    assert run(history.numbers(platform.console.store, APP)) == [1]
