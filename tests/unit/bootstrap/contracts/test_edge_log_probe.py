"""Which edges must have their requests in the index, and how `verify` reports a missing one."""

from __future__ import annotations

from concurrent.futures import Future
from dataclasses import replace
from unittest.mock import Mock

import pytest

from bootstrap.contracts import edge_log_probe, under_way
from bootstrap.contracts import test_logs as contract
from bootstrap.health import log_index, log_probe
from bootstrap.health.net import UnansweredError
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config


@pytest.mark.parametrize(
    ("env", "settings", "checked"),
    [
        ("local", {}, True),
        ("local", {"utopia-router": {"config": {"template": "/own.j2"}}}, False),
        ("originals", {}, True),
        ("originals", {"fluentd": {"aggregators": ["logs.example:24224"]}}, False),
    ],
)
def test_edges(env, settings, checked):
    assert ("edge-1" in edge_log_probe.edges(replace(config.load(env), settings=settings))) == checked


def test_the_check_names_the_edge_and_the_cause(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    Secrets("local").create([log_index.SECRET])
    answers = [{"hits": {"hits": [{}]}}, {"hits": {"hits": []}}, UnansweredError("away")]
    monkeypatch.setattr(log_index.LogIndex, "search", Mock(side_effect=answers))
    monkeypatch.setattr(edge_log_probe, "send", Mock())
    monkeypatch.setattr(log_probe, "FOUND_SECONDS", 0)

    def check(node):
        begun = under_way.UnderWay(Future(), requests=Future())
        begun.requests.set_result(under_way._requests(config.load("local"), {node}))
        contract.test_access_log(begun)

    check("agent-1")
    check("edge-1")
    for cause in ("restart access-log", "cannot be queried: away"):
        with pytest.raises(AssertionError, match=f"edge-1: .*{cause}"):
            check("edge-1")
