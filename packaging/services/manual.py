"""Render the developers' part of the manual for the console: pages.json, and the files that the pages link to.

The site of `make docs` cannot serve here: it needs MkDocs, and inline scripts that the console's policy forbids.
"""

import json
import posixpath
import re
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Any

from markdown_it import MarkdownIt
from markdown_it.token import Token

from bootstrap.artifacts import builders

INDEX = "index.md"
MARKDOWN = MarkdownIt("commonmark", {"html": False}).enable("table")


def files(docs: Path) -> dict[str, bytes]:
    """Return name -> content. The pages have the order of the index."""
    found = {path.relative_to(docs).as_posix(): path.read_bytes() for path in builders.manual_files(docs)}
    index = found.pop(INDEX, b"").decode()
    names = sorted((name for name in found if name.endswith(".md")), key=lambda name: index.find(f"({name})"))
    pages = {name.removesuffix(".md"): _page(name, found[name].decode(), found) for name in names}
    others = {name: content for name, content in found.items() if name not in names}
    return {**others, "pages.json": json.dumps(pages).encode()}


def _page(name: str, text: str, served: Collection[str]) -> dict[str, Any]:
    """Return the HTML of a page, and its sections as plain text for the search."""
    tokens = MARKDOWN.parse(re.sub(r"(?m)^<!--.*-->$", "", text))
    sections: list[dict[str, Any]] = []
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            title = _plain(tokens[index + 1])
            token.attrs["id"] = _anchor(title, [each["anchor"] for each in sections])
            sections.append({"title": title, "anchor": token.attrs["id"], "level": int(token.tag[1]), "text": ""})
        elif token.content and sections and tokens[index - 1].type != "heading_open":
            sections[-1]["text"] += f"{_plain(token)} "
        token.attrs.pop("style", None)  # the alignment of a column; the policy forbids inline styles
        _link(token.children or (), name, served)
    html = MARKDOWN.renderer.render(tokens, MARKDOWN.options, {})
    html = re.sub("<(pre|table)>", r'<\1 tabindex="0">', html)  # so that the keyboard can scroll them
    return {"title": sections[0]["title"] if sections else name, "html": html, "sections": sections}


def _plain(token: Token) -> str:
    parts = (" " if each.type == "softbreak" else each.content for each in token.children or [token])
    return " ".join("".join(parts).split())


def _anchor(title: str, taken: Collection[str]) -> str:
    """Return the anchor that GitHub gives a heading."""
    anchor = first = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
    number = 0
    while anchor in taken:
        number += 1
        anchor = f"{first}-{number}"
    return anchor


def _link(tokens: Sequence[Token], page: str, served: Collection[str]) -> None:
    """Point links at the console. One to a file that it does not serve becomes text with that file's path."""
    for index, token in enumerate(tokens):
        path, mark, anchor = str(token.attrs.get("href", "")).partition("#")
        if not path or ":" in path:
            continue
        target = posixpath.normpath(posixpath.join(posixpath.dirname(page), path))
        if target in served:
            token.attrs["href"] = f"/docs/{target.removesuffix('.md')}{mark}{anchor}"
        else:
            closing = next(each for each in tokens[index:] if each.type == "link_close")
            token.tag = closing.tag = "span"
            token.attrs = {"title": f"In Utopia's repository: {posixpath.normpath(f'docs/{target}')}"}
