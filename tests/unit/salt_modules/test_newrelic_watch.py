"""Test the verdict on New Relic's agent. tests/e2e/providers/test_new_relic.py shows that it writes such lines."""

from __future__ import annotations

import json

import pytest

KEY = "a1" * 20
SENT = 'time="x" level=debug msg="Metrics post succeeded." component=MetricsIngestSender\n'
REFUSED = f'level=error msg="metric sender can\'t process" error="401 {{\\"key\\": \\"{KEY}\\"}}"\n'
READ = 'level=debug msg="Received payload." integration_name=nri-docker\n'
FAILED = 'level=warning msg="integration exited with error state" integration_name=nri-docker stderr="too new"\n'
READ_AS_JSON = json.dumps({"level": "debug", "msg": "Received payload.", "context": {"integration_name": "nri-docker"}})


@pytest.fixture
def watch(load, tmp_path):
    module = load("newrelic-infra/files/newrelic_watch")
    module.NOTES, module.DOCKER = tmp_path, (tmp_path,)
    return module


@pytest.mark.parametrize("lines", [[SENT, READ], [REFUSED, FAILED, SENT, READ], [SENT, "{broken", READ_AS_JSON]])
def test_ready_after_a_success(watch, lines):
    watch.follow(lines, "info")
    assert watch.main([]) == 0


@pytest.mark.parametrize(
    ("lines", "cause"),
    [
        ([READ], "has sent none yet"),
        (['level=warning msg="no connection" error=refused'], "no connection: refused"),
        ([SENT, READ, REFUSED], '401 {"key": "***"}'),
        ([SENT, READ, FAILED], "too new"),
        ([SENT, READ.replace("docker", "flex")], "has not reported yet"),
    ],
)
def test_not_ready(watch, lines, cause):
    watch.follow(lines, "info")
    assert cause in watch.problem()
    assert watch.main([]) == 1


def test_without_docker_a_fresh_sample_is_enough(watch, tmp_path):
    watch.DOCKER = (tmp_path / "none",)
    watch.follow([SENT], "info")
    assert not watch.problem()
    watch.FRESH = -1
    assert "the last success was" in watch.problem()


@pytest.mark.parametrize(("level", "shown"), [("debug", 4), ("info", 3), ("smart", 3), ("error", 2)])
def test_the_journal_gets_the_operators_level_without_the_key(watch, capsys, level, shown):
    lines = [SENT, FAILED, REFUSED, "panic: no memory\n"]
    watch.follow(lines, level)
    assert capsys.readouterr().out == "".join(lines[-shown:]).replace(KEY, "***")


def test_a_quoted_warning_of_the_integration_is_no_failure(watch, capsys):
    quoted = 'level=debug msg="integration log" fields.level=warn fields.msg="no stats" integration_name=nri-docker'
    watch.follow([SENT, READ, quoted], "info")
    assert (watch.problem(), capsys.readouterr().out) == ("", "")
