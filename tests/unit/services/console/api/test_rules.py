"""Who may publish rules and decide about exceptions, and what the audit records."""

import asyncio
import json
import logging
import time
from dataclasses import replace

import pytest
from stand_ins import shop_console
from stand_ins.small_console import serving, token_of

from services.console import audit
from services.console.platform.shared import Shared
from utopia.client.screen import rules as screen

PATH = "/v1/apps/shop/cart/exceptions/owner-named"
SOON = {"until": time.strftime("%Y-%m-%d", time.gmtime(time.time() + 3 * 86400)), "why": "the team moves"}


class Api:
    def __init__(self):
        self.console = replace(asyncio.run(shop_console.console()), shared=Shared(0))
        people = {"dev1": (("shop",), False), "dev3": (("pay",), False), "ops": ((), True)}
        self.tokens = {name: asyncio.run(token_of(self.console, name, *rest)) for name, rest in people.items()}

    def __call__(self, who, method, path, body=None):
        async def answer():
            headers = {"Authorization": f"Bearer {self.tokens[who]}"}
            async with serving(self.console) as client, client.request(method, path, json=body, headers=headers) as got:
                return got.status, await got.json()

        return asyncio.run(answer())


@pytest.fixture(name="api")
def _api():
    return Api()


@pytest.fixture
def audited(monkeypatch):
    lines = []
    journal = logging.Logger("audit")
    monkeypatch.setattr(journal, "info", lambda _form, line: lines.append(json.loads(line)))
    monkeypatch.setattr(audit, "_journal", journal)
    return lines


def test_a_push_shows_its_effect_and_is_audited(api, audited):
    rules = {"text": "owner-named: off\nmemory-bounds: {most: 200}\nteam-quota: {teams: {shop: {instances: 2}}}"}
    assert api("dev1", "POST", "/v1/rules", rules)[0] == 403
    _, effect = api("ops", "POST", "/v1/rules", {**rules, "plan": True})
    assert [(each["app"], each["rule"]) for each in effect["violations"]] == [("shop/cart", "memory-bounds")]
    assert [(each["team"], each["text"]) for each in effect["over"]] == [("shop", "3 of 2 instances")]
    assert (effect["checked"], api("dev1", "GET", "/v1/rules")[1]["revision"]) == (3, 0)
    assert [api("ops", "POST", "/v1/rules", rules)[1]["published"] for _ in range(2)] == [True, False]
    assert api("dev1", "GET", "/v1/rules")[1].items() >= {"revision": 1, "by": "ops", **rules}.items()
    api("ops", "POST", "/v1/rules", {"text": rules["text"].replace("200", "300")})
    assert [each["result"][:13] for each in audited] == ["no permission", "ok", "nothing to ch", "ok"]
    assert (audited[-1]["rules"], audited[-1]["revision"]) == (["memory-bounds"], 2)


def test_a_push_shows_what_changes_a_freeze_and_unknown_teams(api):
    text = "no-freeze: {from: 2000-01-01, to: 2999-01-01}\nteam-quota: {teams: {shopp: {cpu: 1}}}\nname-fits: warn"
    answer = api("ops", "POST", "/v1/rules", {"text": text})[1]
    assert answer["differences"]["other settings"] == ["team-quota", "no-freeze"]
    assert len(answer["differences"]["warn -> error"]) == 17
    assert screen.effect(answer)[-3:] == [
        "They keep running. An error stops their next deployment.",
        "warning: a freeze is in force at once: until 2999-01-02 00:00 UTC, no one can deploy or change config",
        "warning: team-quota: team shopp has no applications; did you mean `shop`?",
    ]
    text = "owner-named: warn\nhealth-check: warn\nname-fits: warn\nteam-quota: {default: {instances: 2}}"
    lines = screen.effect(api("ops", "POST", "/v1/rules", {"text": text, "plan": True})[1])
    assert lines[1].split() == ["error", "->", "warn", "health-check,", "owner-named"]
    assert lines[-2:] == ["They keep running.", "A team over its quota can deploy only what needs no more."]


def test_an_exception_for_an_unknown_application_warns(api):
    assert api("ops", "POST", PATH, SOON)[1]["warnings"] == []
    warnings = api("ops", "POST", PATH.replace("cart", "cartt"), SOON)[1]["warnings"]
    assert warnings == ["shop/cartt is not deployed; did you mean `shop/cart`?"]
    api.console.marathon.away = True
    assert api("ops", "POST", PATH, SOON)[0] == 201


def test_the_audit_has_refused_plans_and_the_numbers_of_scale(api, audited):
    api("ops", "POST", "/v1/rules", {"text": "team-quota: {default: {instances: 2}}"})
    assert api("dev1", "POST", "/v1/apps/shop/cart/plan", {"do": "scale", "instances": 5})[0] == 422
    assert api("dev1", "POST", "/v1/apps/shop/cart/deployments", {"do": "scale", "instances": 0})[0] == 201
    refused, passed, started = audited[1:]
    assert (refused["audit"], refused["instances"]) == ("plan scale", "5")
    assert refused["result"].endswith("(team-quota)")
    assert (passed["tolerated"], started["instances"]) == (["owner-named"], "2 -> 0")


def test_a_wrong_file_changes_nothing(api):
    text = "owner: warn\nown:\n  a:\n    why: w\n    schema: {properties: {owner: {pattern: '(?=a)'}}}"
    status, answer = api("ops", "POST", "/v1/rules", {"text": text, "path": "prod.yaml"})
    assert (status, [each["line"] for each in answer["error"]["findings"]]) == (422, [1, 5])
    assert api("dev1", "GET", "/v1/rules")[1]["revision"] == 0


def test_rules_can_be_published_without_marathon(api):
    api.console.marathon.away = True
    _, answer = api("ops", "POST", "/v1/rules", {"text": "{}"})
    assert (answer["published"], answer["problem"]) == (True, "Marathon does not answer")


def test_the_way_of_an_exception(api, audited):
    def states():
        return [(each["state"], each["by"]) for each in api("dev3", "GET", "/v1/exceptions")[1]["exceptions"]]

    assert [api(who, "POST", f"{PATH}/request", SOON)[0] for who in ("dev3", "dev1")] == [403, 201]
    assert states() == [("requested", "dev1")]
    assert [api(who, "POST", PATH, {})[0] for who in ("dev1", "ops")] == [403, 201]
    assert states() == [("valid", "ops")]
    reminders = [f"the exception from owner-named ends on {SOON['until']}"]
    assert api("dev1", "GET", "/v1/apps/shop/cart")[1]["reminders"] == reminders
    assert [each.get("reminders") for each in api("dev1", "GET", "/v1/apps")[1]["apps"]] == [None, reminders, None]
    api("dev1", "POST", f"{PATH}/request", SOON)
    assert [api("ops", "DELETE", f"{PATH}?only=request&why={why}")[0] for why in ("%1b", "no", "no")] == [400, 200, 404]
    assert states() == [("valid", "ops"), ("declined", "ops")]
    assert [api(who, "DELETE", PATH)[0] for who in ("dev1", "ops", "ops")] == [403, 200, 404]
    assert states() == [("declined", "ops"), ("revoked", "ops")]
    declined, revoked = api("dev1", "GET", "/v1/apps/shop/cart")[1]["reminders"]
    assert (declined[:12], declined[-4:]) == ("ops declined", ": no")
    assert revoked.startswith("ops revoked the exception from owner-named on ")
    assert api("ops", "POST", PATH, {})[0] == 400  # no request is left to take the day from
    done = [each for each in audited if each["result"] == "ok"]
    assert [each["audit"].split()[0] for each in done] == ["ask", "grant", "ask", "decline", "revoke"]
    assert done[1].items() >= {"who": "ops", "app": "shop/cart", "rule": "owner-named", **SOON}.items()


def test_all_errors_of_an_exception_at_once(api):
    status, answer = api("ops", "POST", "/v1/apps/shop/cart/exceptions/owner", {"until": "soon", "why": "a\x1b[2J"})
    rule, until, why = answer["error"]["lines"]
    assert (status, until[:7], why[:5]) == (400, "--until", "--why")
    assert "choose from: image-pinned" in rule
