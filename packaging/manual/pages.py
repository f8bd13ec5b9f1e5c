"""Hooks of MkDocs: take the menu from the index, and show the pages as GitHub does."""

import re
from collections.abc import Iterator
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from pymdownx.slugs import slugify

_ITEM = re.compile(r"([-*]|\d+\.) ")


def on_config(config: MkDocsConfig) -> None:
    """Make each heading of the index a part of the menu, with the pages of its folder that it links to."""
    config.nav = [{"Overview": "index.md"}]
    for part in (Path(config.docs_dir) / "index.md").read_text(encoding="utf-8").split("\n## ")[1:]:
        title = part.partition("\n")[0]
        if pages := re.findall(rf"\]\(({re.escape(title.lower())}/[\w-]+\.md)\)", part):
            config.nav.append({title: list(dict.fromkeys(pages))})
    config.mdx_configs["toc"]["slugify"] = slugify(case="lower")


def on_page_markdown(markdown: str, **_: object) -> str:
    """Adapt the lists."""
    return "\n".join(_spaced(markdown))


def on_page_content(html: str, **_: object) -> str:
    """Remove the backslash that a pipe needs in a table. Python-Markdown keeps it in code."""
    return re.sub(r"<td>.*?</td>", lambda cell: cell[0].replace(r"\|", "|"), html)


def _spaced(markdown: str) -> Iterator[str]:
    """Yield the lines as Python-Markdown needs them: an empty one before a list, and four spaces inside an item."""
    fenced, indent = False, 0
    for line in markdown.splitlines():
        if not fenced and line[:1].strip():
            item = _ITEM.match(line)
            if item and not indent:
                yield ""
            indent = item.end() if item else 0
        fenced ^= line.lstrip().startswith("```")
        yield f"    {line[indent:]}" if indent and line.startswith(" " * indent) else line
