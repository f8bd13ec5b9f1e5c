"""A secret reaches the scheduler, and no page or log."""

import base64
import logging
from unittest import mock

import pytest
from clients.browser import ask, fields, login
from stand_ins.planning_console import APP, Planning

SET = f"/apps/{APP}/secrets/set"


@pytest.mark.parametrize(
    ("key", "typed", "stored"),
    [
        ("S", " hunter2\r\n", b" hunter2"),
        ("S", "hunter2\r\nmore\r\n", b"hunter2\nmore\n"),
        ("S=hunter2", "hunter2", None),
        pytest.param("S", "hunter2" * 10_000, None, id="too long"),
        ("S", "\r\n", None),
    ],
)
def test_the_value_is_never_shown(key, typed, stored, caplog):
    caplog.set_level(logging.DEBUG)
    console = Planning().console
    token = login(console)
    form = fields(ask(console, SET, token=token)) | {"secret": key, "value": typed}
    with mock.patch.object(console.marathon, "request", wraps=console.marathon.request) as asked:
        page = ask(console, SET, form, token=token)
    sent = [base64.b64decode(call.args[2]["set"]["S"]) for call in asked.call_args_list if call.args[0] == "PATCH"]
    assert (page.status, sent) == ((303, [stored]) if stored else (422, []))
    assert "hunter2" not in f"{page} {caplog.text}"
    assert '"audit":"secret"' in caplog.text
    if stored:
        assert "S is set (revision 1). To use it, list it" in ask(console, page.headers["Location"], token=token).text
    else:
        assert fields(page)["secret"] == ("S" if key == "S" else "")


def test_a_value_for_previews_stays_apart_also_after_an_error():
    platform, path = Planning(), f"/v2/secrets/{APP}/previews"
    platform.answers[path] = platform.answers[f"/v2/secrets/{APP}"]
    console, token = platform.console, login(platform.console)
    refused = ask(console, SET, fields(ask(console, SET, token=token)) | {"secret": "S", "previews": "on"}, token=token)
    with mock.patch.object(console.marathon, "request", wraps=console.marathon.request) as asked:
        page = ask(console, SET, fields(refused) | {"value": "x"}, token=token)
    assert [call.args[1] for call in asked.call_args_list if call.args[0] == "PATCH"] == [path]
    assert "S is set for previews" in ask(console, page.headers["Location"], token=token).text
