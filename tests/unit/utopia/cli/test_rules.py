"""`validate`, `rules` and `admin` with saved house rules."""

import json
import shlex
import time
from pathlib import Path

import pytest

from utopia import cli
from utopia.client.console import saved_rules
from utopia.client.console.saved_rules import Saved

FILE = "name: cart\nteam: shop\nimage: a/cart:latest\nport: 80\nhealth: /\nenvironments:\n  prod: {instances: 1}\n"
RULES = {"environment": "prod", "production": True, "revision": 3, "by": "ops", "text": "owner-named: warn"}
WAIVER = {"app": "shop/cart", "rule": "image-pinned", "until": "2999-01-01", "why": "w", "by": "ops", "granted": True}


@pytest.fixture
def utopia(tmp_path, settings, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("utopia.yaml").write_text(FILE)

    def run(command):
        status = cli.main(shlex.split(command))
        return status, "".join(capsys.readouterr())

    return run


def test_without_a_login_rules_only_warn(utopia):
    assert utopia("validate") == (
        0,
        """\
utopia.yaml is valid: shop/cart, with settings for prod
rules         14 of 16 passed, 2 warnings (defaults; `utopia rules` fetches the published ones)
  image-pinned   image: a/cart:latest; fix: image: a/cart:VERSION
  owner-named    owner: not set; fix: for example, owner: you@example.com
  2 more rules are checked when you deploy
""",
    )


def test_saved_rules_need_no_network(utopia):
    saved_rules.save(Saved(url="https://utopia.example.com", fetched=time.time() - 3 * 86400, **RULES))
    status, text = utopia("validate")
    assert status == 3
    assert "rules         2 of 16 FAILED (rules of prod, fetched 3 days ago)" in text
    assert "  image-pinned           utopia.yaml:3 image: a/cart:latest\n" in text
    assert "  two-in-production      utopia.yaml:7 instances: 1\n" in text
    assert utopia("validate -e staging")[0] == 0


def test_rules_are_shown_and_saved_with_their_exceptions(utopia, console, prod):
    quota = [{"kind": kind, "limit": 4, "over": False, "text": "1 of 4"} for kind in ("cpu", "memory", "instances")]
    console.script = [
        {"GET /v1/rules": {**RULES, "at": time.time(), "exceptions": [{**WAIVER, "state": "valid"}], "newer": 1}},
        {"GET /v1/me": {"teams": ["shop"]}},
        {"GET /v1/quotas": {"teams": [{"team": team, "quota": quota} for team in ("pay", "shop")]}},
    ]
    status, text = utopia("rules")
    assert (status, text.splitlines()[0]) == (0, "House rules of prod: revision 3, published by ops just now")
    words = " ".join(text.split())
    assert "owner-named warn `owner` is set" in words
    assert "quota of cpu memory instances shop 1 of 4" in words
    answer = json.loads(utopia("validate --json")[1].partition("\n")[0])
    assert [each["rule"] for each in answer["error"]["findings"]] == ["two-in-production"]


def test_a_refused_plan_saves_the_rules(utopia, console, prod):
    error = {"status": 3, "what": "1 house rule failed; nothing was changed"}
    console.script = [
        {"GET /v1/about": {"environment": "prod"}},
        {"POST /v1/apps/shop/cart/plan": {"http": 422, "error": error, "rules": {"revision": 3}}},
        {"GET /v1/rules": RULES},
    ]
    assert (utopia("plan")[0], utopia("validate")[0]) == (3, 3)


def test_a_damaged_copy_says_what_to_do(utopia, settings):
    saved_rules.save(Saved(url="https://utopia.example.com", **RULES))
    next(settings.glob("rules/*.json")).write_text("{")
    status, text = utopia("validate")
    assert (status, "delete it, then run `utopia rules`" in text) == (3, True)


def test_errors_of_a_push_name_its_file(utopia, console, prod):
    Path("prod.yaml").write_bytes("owner: warn\r\n".encode("utf-16"))
    finding = {"line": 1, "key": "owner", "value": "warn", "needs": "a known setting"}
    console.script = [{"POST /v1/rules": {"http": 422, "error": {"status": 3, "what": "", "findings": [finding]}}}]
    status, text = utopia("admin rules push prod.yaml")
    assert (status, text.split()[0], console.bodies[0]["text"]) == (3, "prod.yaml:1", "owner: warn\n")
    assert utopia("admin rules push missing.yaml")[0] == 2
