"""Find the scripts and style sheets that a browser loads for a page. Pure."""

from __future__ import annotations

import contextlib
from html.parser import HTMLParser

from yarl import URL

from services.console.explain.visit.places import joined

MOST_BYTES = 256 * 1024  # that are searched: the leader's loop waits for the parser
_MOST_LINKS = 500
_SCRIPT_TYPES = ("", "module", "text/javascript", "application/javascript")
_INERT = ("template", "noscript", "textarea")


def files(url: URL, html: bytes) -> list[URL]:
    """Return their addresses, each once."""
    parser = _Parser()
    with contextlib.suppress(AssertionError, ValueError):  # for `<![x` and huge numbers; the links before them count
        parser.feed(html[:MOST_BYTES].decode(errors="replace"))
    base = joined(url, parser.base or "") or url
    return list(dict.fromkeys(filter(None, (joined(base, link) for link in parser.links[:_MOST_LINKS]))))


class _Parser(HTMLParser):
    def __init__(self) -> None:
        super().__init__()
        self.links: list[str] = []
        self.base: str | None = None
        self._inert = 0

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: (value or "").strip() for name, value in reversed(attrs)}
        self._inert += tag in _INERT
        if self._inert:
            return
        link = None
        if tag == "base" and self.base is None:
            self.base = given.get("href")
        elif tag == "script" and given.get("type", "").lower() in _SCRIPT_TYPES and "nomodule" not in given:
            link = given.get("src")
        elif tag == "link" and {"stylesheet", "modulepreload"} & set(given.get("rel", "").lower().split()):
            link = given.get("href")
        if link:
            self.links.append(link)

    def handle_endtag(self, tag: str) -> None:
        if tag in _INERT and self._inert:
            self._inert -= 1
