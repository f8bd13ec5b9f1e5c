"""Add the keys that Teams and Discord need to a body. Their hosts vary, so the path shows the service. Pure."""

from __future__ import annotations

import html
import re

from services.console.records.documents import Json

_TEAMS = re.compile(r".*/workflows/[^/]+/triggers/[^/]+/paths/invoke/?")
_DISCORD = re.compile(r"/api(/v\d+)?/webhooks/\d+/[^/]+/?")  # with /slack after it, Discord reads `text`
_DISCORDS_MARKUP = re.compile(r"[\\|<]")  # what `text` still has of it
_MOST_CONTENT = 2000
_NO_PREVIEWS = 4  # Discord's flag SUPPRESS_EMBEDS


def completed(body: Json, path: str) -> Json:
    """Return the body for the path of a webhook. All its keys stay, because a team's own workflow may read them."""
    if _TEAMS.fullmatch(path):  # a workflow answers 202 also without a card, and then shows nothing
        card = {"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": None, "content": _card(body)}
        return {**body, "type": "message", "attachments": [card]}
    if _DISCORD.fullmatch(path):
        content = _DISCORDS_MARKUP.sub(r"\\\g<0>", html.unescape(body["text"]))[:_MOST_CONTENT]
        return {**body, "content": content, "allowed_mentions": {"parse": []}, "flags": _NO_PREVIEWS}
    return body


def _card(body: Json) -> Json:
    text = {"type": "TextRun", "text": html.unescape(body["text"])}  # unlike a TextBlock, it has no Markdown
    return {
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": [{"type": "RichTextBlock", "inlines": [text]}],
        "actions": [{"type": "Action.OpenUrl", "title": "Open the dashboard", "url": body["link"]}],
    }
