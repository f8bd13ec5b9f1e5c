"""What Teams, Discord and other receivers get."""

import asyncio
from dataclasses import replace

import pytest
from samples.release_documents import SETTINGS
from stand_ins.webhook_receiver import Receiver

from services.console.webhooks import messages, sending

BODY = {"text": messages.plain("a & <#1> ||b|| &lt;"), "link": SETTINGS.url, "ok": True}


@pytest.fixture
def received(tmp_path, monkeypatch):
    monkeypatch.setattr(sending, "SECONDS", 60)

    async def send(path, body):
        settings = replace(SETTINGS, webhooks=(chat.url,), webhooks_ca=chat.ca)
        async with sending.session() as client:
            assert await sending.send(client, settings, chat.url + path, body) is None
        assert body.items() <= chat.calls[-1][1].items()
        return chat.calls[-1][1]

    with Receiver(tmp_path).serving() as chat:
        yield lambda path, body=BODY: asyncio.run(send(path, body))


@pytest.mark.parametrize("start", ["", "/powerautomate/automations/direct"])
def test_teams_gets_a_card(received, start):
    (attachment,) = received(f"{start}/workflows/0a/triggers/manual/paths/invoke?sp=%2Frun&sig=x")["attachments"]
    assert attachment["content"]["body"][0]["inlines"] == [{"type": "TextRun", "text": "a & <#1> ||b|| &lt;"}]
    assert attachment["content"]["actions"][0]["url"] == SETTINGS.url


def test_discord_gets_content_without_markup_or_mentions(received):
    body = received("/api/webhooks/12/T0KEN?thread_id=3")
    assert (body["content"], body["allowed_mentions"]) == (r"a & \<#1> \|\|b\|\| &lt;", {"parse": []})
    assert len(received("/api/v10/webhooks/12/T0KEN", {"text": "|" * 1100})["content"]) == 2000


def test_others_get_nothing_more(received):
    assert received("/api/webhooks/12/T0KEN/slack") == received("/hooks/T0KEN") == BODY
