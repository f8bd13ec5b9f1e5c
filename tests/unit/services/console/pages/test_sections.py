"""A missing answer becomes no statement: each section of each page stays away in turn."""

import asyncio
import re
from collections import Counter
from dataclasses import replace

import pytest
from clients.browser import ask, login
from stand_ins.shop_console import NOW, Answers, console, task

from services.console.errors import AwayError
from services.console.pages.sections import Section, Sections
from services.console.platform import drains
from services.console.records import history
from services.console.releases import stream

CART = "/apps/shop/cart"
PAGES = [
    *("/", "/alerts", "/audit", "/calls", "/deployments", "/hosts", "/hosts/agent-1", "/logs?app=shop/cart"),
    *("/people", "/previews", "/routes", "/teams"),
    *(CART + each for each in ("", "/changes?from=1&to=2", "/config", "/deployments/2", "/jobs")),
]
# The last three are true, and come from the sections that did answer.
NO_CLAIM = re.compile(r"(?i).*(unknown|does not answer).*|was live|in contact|of not healthy")


@pytest.fixture
def shop(monkeypatch):
    """Return a console where what is true differs from each default: a drained host, and a failed verdict."""
    made = asyncio.run(console())
    made.marathon.documents = {
        **made.marathon.documents,
        "/v2/tasks": {"tasks": [task("5d3e", appId="/shop/cart")]},
        drains.PATH: {"drains": [{"host": "agent-1", "state": "drained", "by": "anna", "tasks": []}]},
    }
    verdict = {"text": "", "log": [], "error": {"what": "release 2 crashed", "cause": "", "next": []}}
    asyncio.run(history.change(made.store, "shop/cart", 2, verdict=verdict))

    async def ended(*_, **__):
        end = {"text": "Release 2 is live", "error": None, "undo": "", "log": [], "watch": {"text": "It is watched"}}
        return stream.Events(2, [{"n": 1, "at": 1, "end": end}], True, "j")

    monkeypatch.setattr(stream, "known", ended)
    room = {"mem": 1024, "cpus": 2}
    slaves = [{"id": "a", "hostname": "agent-1", "active": True, "resources": room, "used_resources": room}]
    routes = {"/api/services": {"/shop/cart": {"Acl": "hdr(host) -i cart.example"}}, "/api/problems": {"problems": []}}
    return replace(made, mesos=Answers({"/master/slaves": {"slaves": slaves}}), router=Answers(routes))


def statements(page):
    """Count the texts of the page, without titles and buttons, and without numbers: clocks go on."""
    assert page.status == 200, page.text
    assert "has a defect" not in page.text
    html = re.sub(
        r"<title>.*</title>|<a class=.button.*?</a>|<h[23] id=[^>]*>(\S+|Last 5 minutes)</h[23]>|\d", "", page.html
    )
    return Counter(" ".join(each.split()) for each in re.split(r"<[^>]*>|, ", html) if each.strip())


@pytest.mark.parametrize("path", PAGES)
def test_a_missing_section_adds_no_statement(shop, path, monkeypatch):
    token, get, keys, missing = login(shop, operator=True), Sections.get, set(), None

    async def partly(self, key, query, **_):
        keys.add(key)
        return Section(None, NOW, "It does not answer") if key == missing else await get(self, key, query, seconds=60)

    monkeypatch.setattr(Sections, "get", partly)
    true = statements(ask(shop, path, token=token))
    assert keys
    for missing in list(keys):
        added = statements(ask(shop, path, token=token)) - true
        assert [each for each in added if not NO_CLAIM.fullmatch(each)] == [], missing


@pytest.mark.parametrize(("path", "text"), [("/", "Memory reserved unknown"), ("/hosts", "drain unknown")])
def test_unknown_drains_make_no_host_usable(shop, monkeypatch, path, text):
    async def away(_):
        raise AwayError("Marathon", "no endpoint answers")

    monkeypatch.setattr(drains, "read", away)
    assert text in ask(shop, path, token=login(shop)).text
