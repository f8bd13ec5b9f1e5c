"""Requests for a session, and the places for sessions on an agent."""

import json
from contextlib import ExitStack

import pytest

from services.agent.exec import request
from services.agent.exec.request import RefusedError

GOOD = {"app": "/shop/cart", "task": "t", "command": ["id"], "term": "", "rows": 0, "columns": 0}


@pytest.mark.parametrize(
    "change",
    [{"user": "root"}, {"command": "id"}, {"command": [1]}, {"command": ["a\0"]}, {"rows": 65536}, {"rows": "1&x"}],
)
def test_wrong_requests(change):
    assert request.parse(json.dumps(GOOD).encode()).command == ["id"]
    with pytest.raises(RefusedError) as raised:
        request.parse(json.dumps(GOOD | change).encode())
    assert raised.value.status == 400


def test_a_place_is_free_again_after_its_session(tmp_path):
    with ExitStack() as sessions:
        for _ in range(request.MOST_SESSIONS - 1):
            sessions.enter_context(request.place(tmp_path))
        with request.place(tmp_path), pytest.raises(RefusedError, match="16 sessions"):
            sessions.enter_context(request.place(tmp_path))
        sessions.enter_context(request.place(tmp_path))
