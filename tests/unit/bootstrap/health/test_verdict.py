"""The last line, the exit status and the JSON of `bootstrap status` agree with its rows, in each layout."""

import argparse
import json
import random
from typing import get_args

import pytest

from bootstrap.base.report import Report
from bootstrap.cli import status as command
from bootstrap.health import backup, status
from bootstrap.health.model import Health, State, View
from bootstrap.health.notices import Notice
from bootstrap.topology import config


@pytest.fixture
def run(monkeypatch, capsys):
    cluster = config.load("small")
    monkeypatch.setattr(config, "load", lambda _: cluster)
    for name in (
        "health.older.without_login.log_in_or_go_direct",
        "operations.address.follow",
        "cli.shared.fresh.ensure",
    ):
        monkeypatch.setattr(f"bootstrap.{name}", lambda *_: None)

    def shown(found, *, as_json=False, every=False):
        monkeypatch.setattr(status, "ask", lambda _: found)
        return command.run(argparse.Namespace(env="small", all=every), Report(as_json=as_json)), capsys.readouterr().out

    return shown


def row(chance):
    state = chance.choice(["ok"] * 8 + ["firing", *get_args(State)])
    severity = chance.choice(["warning", "critical"]) if state == "firing" else ""
    role, node = chance.choice(["base", "backup", "alerts"]), chance.choice(["", "a-1", "a-2"])
    return Health(role, node, state, "word " * chance.randrange(1, 40), chance.choice(["", "repair"]), severity)


def test_nothing_contradicts_the_rows(run):
    for seed in range(300):
        chance = random.Random(seed)
        notices = tuple(Notice(kind, "", "text", "step") for kind in ("unhealthy", "drain") if chance.random() < 0.3)
        found = status.Status("small", tuple(row(chance) for _ in range(chance.choice([1, 3, 30]))), 0, notices=notices)
        code, text = run(found, as_json=True)
        document = json.loads(text)
        labels = [each.get("severity", each["state"]) for each in document["found"]]
        problems = sum(label not in ("ok", "unasked", "warning", "affected") for label in labels)
        warnings = labels.count("warning") + sum(each["kind"] == "unhealthy" for each in document["notices"])
        assert (code, document["healthy"]) == (14 if problems else 0, not problems), seed
        assert document["verdict"].startswith(f"{problems} problem" if problems else "healthy"), seed
        assert (f", {warnings} warning" in document["verdict"]) == bool(warnings), seed
        last = f"small: {document['verdict']} (0.0 s)"
        assert command.screen(found, chance.randrange(200), chance.randrange(60))[-1] == last, seed
        for every in (False, True):
            other, text = run(found, every=every)
            assert (other, text.splitlines()[-1]) == (code, last), seed


def test_a_lagging_archive_is_a_problem_without_the_role_alerts(run):
    archive = {"state": "archiving", "lag": 300, "late": True, "gap": False, "problem": "cannot reach it"}
    answer = dict.fromkeys(("newest", "hold", "failure", "old", "running", "retention", "every_seconds"))
    rows = backup.judged(View(config.load("small")), "admin-1", answer | {"archives": {"shop/db": archive}}, 0)
    code, text = run(found := status.Status("small", tuple(rows), 0))
    assert (code, text.splitlines()[-1]) == (14, "small: 1 problem (0.0 s)")
    assert "ok" not in " ".join(command.screen(found, 100, 40)).replace(":", " ").split()
