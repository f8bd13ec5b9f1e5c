"""Inviting people from a page."""

import logging
import re

from clients.browser import ask, fields, login
from stand_ins.small_console import small_console

INVITE = "/people/invite"


def test_an_invitation(caplog):
    caplog.set_level(logging.INFO, "audit")
    console = small_console()
    token = login(console, "ops1", operator=True)
    form = fields(ask(console, INVITE, token=token)) | {"name": "Dev 2", "teams": "shop, Pay"}
    refused = ask(console, INVITE, form, token=token)
    assert (refused.status, refused.text.count("use a-z"), fields(refused)) == (400, 2, form)

    form |= {"name": "dev2", "teams": "shop, pay"}
    link = re.search(r"/welcome/\S+", ask(console, INVITE, form, token=token).text)[0]
    assert ask(console, INVITE, form | {"teams": "other"}, token=token).status == 409
    assert (ask(console, link).status, caplog.text.count('"audit":"invite"')) == (200, 1)
    assert "dev2 team pay, shop invited until" in ask(console, "/people", token=token).text

    again = fields(ask(console, f"{INVITE}?name=dev2", token=token))
    assert "dev2 is invited to team pay, shop Send" in ask(console, INVITE, again, token=token).text
    assert ask(console, "/people", token=login(console)).status == 403
