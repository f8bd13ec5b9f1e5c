"""Read `edge.maintenance_page`, and turn it into the page that the edges serve. Pure."""

from __future__ import annotations

import base64
import html
from pathlib import PurePosixPath

from utopia.model.definition import values
from utopia.model.definition.application import Page
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

HEADER = "Utopia-Maintenance"  # marks the page, whose status is that of an outage
MOST_BYTES = 8 * 1024  # HAProxy answers from one buffer of 16 kB
FILE = f"an HTML file in the application's folder, in UTF-8 and of at most {MOST_BYTES // 1024} KiB"
_MOST_CHARACTERS = 1000  # each takes at most 6 bytes of the page
_TEXT = "This site is down for maintenance. Please try again later."
_PLAIN = (
    '<!doctype html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">'
    '<title>Maintenance</title></head><body style="font-family:sans-serif;max-width:40em;margin:4em auto">'
    '<h1>Maintenance</h1><p style="white-space:pre-line">{}</p></body></html>'
)


def page(section: Section) -> Page:
    """Return the setting, without the content of its file."""
    found = Page(section.take("text", _text, ""), section.take("file", _file, ""))
    section.close()
    if found.text and found.file:
        section.reject("text", WrongError("no `file`", why="the file is the whole page"))
    return found


def checked(content: bytes) -> str:
    """Return the text of a page. Raise ValueError with the reason why the edges cannot serve it."""
    if len(content) > MOST_BYTES:
        raise ValueError("it is larger; load images and fonts from another site")
    if not content.strip():
        raise ValueError("it is empty")
    try:
        if b"\0" not in content:
            return content.decode()
    except UnicodeDecodeError:
        raise ValueError("it has another encoding") from None
    raise ValueError("it is binary, or in UTF-16")


def label(given: Page) -> str:
    """Return the value of `labels.MAINTENANCE`."""
    return base64.b64encode((given.html or _PLAIN.format(html.escape(given.text or _TEXT))).encode()).decode()


def _text(item: Item) -> str:
    given = item.content.strip() if isinstance(item.content, str) else ""
    if not 0 < len(given) <= _MOST_CHARACTERS or not " ".join(given.split()).isprintable():
        raise WrongError(f"a text of 1 to {_MOST_CHARACTERS} characters")
    if given.lower().endswith((".html", ".htm")) and len(given.split()) == 1:
        raise WrongError(f"a text for visitors; for a file, write maintenance_page: {{file: {given}}}")
    return given


def _file(item: Item) -> str:
    source = PurePosixPath(values.text(item))
    if source.is_absolute() or ".." in source.parts:
        raise WrongError("a path inside the folder of this file", why="a release takes nothing else from your machine")
    return str(source)
