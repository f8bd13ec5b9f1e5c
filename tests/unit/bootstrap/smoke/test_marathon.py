"""A run does not wait for a scheduler whose store is lost."""

from __future__ import annotations

import pytest

from bootstrap.base.errors import RefusedError
from bootstrap.health.net import Answer, Login
from bootstrap.smoke import marathon


def client(monkeypatch: pytest.MonkeyPatch, *answers: Answer) -> marathon.Marathon:
    waiting = list(answers)
    monkeypatch.setattr(marathon, "send", lambda *_args, **_more: waiting.pop(0))
    return marathon.Marathon(["http://127.0.0.1:8080"], Login("operator", "secret"))


@pytest.mark.parametrize("state", [b"lost", b"loading"])
def test_a_lost_store_ends_the_run_with_the_way_out(monkeypatch: pytest.MonkeyPatch, state: bytes) -> None:
    with pytest.raises(RefusedError, match="has lost its data") as caught:
        client(monkeypatch, Answer(503, {}, b'{"store": "%s"}' % state)).ask("GET", "/v2/apps")
    assert "bootstrap restore --part zookeeper" in caught.value.next_step


@pytest.mark.parametrize("body", [b'{"store": "adopting"}', b'{"message": "no leader"}', b"no leader"])
def test_it_waits_for_other_outages(monkeypatch: pytest.MonkeyPatch, body: bytes) -> None:
    assert client(monkeypatch, Answer(503, {}, body), Answer(200, {}, b"[]")).ask("GET", "/v2/deployments") == []
