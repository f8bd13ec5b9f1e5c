"""Hooks of MkDocs: add the changelog, which has the upgrade steps and lies outside docs/."""

import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

_PAGE = "CHANGELOG.md"
_LINK_TO_CODE = re.compile(r"\[([^][]+)\]\((?!docs/|#|https?:)[^)]+\)")


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Add the page, as the last of the menu. Its links to files that the site lacks become text."""
    text = (Path(config.docs_dir).parent / _PAGE).read_text(encoding="utf-8")
    content = _LINK_TO_CODE.sub(r"\1", text).replace("](docs/", "](")
    files.append(File.generated(config, _PAGE, content=content))
    config.nav.append({"Changelog": _PAGE})


def on_page_markdown(markdown: str, **_: object) -> str:
    """Point links at the page, which is one folder deeper than in the repository."""
    return markdown.replace(f"../{_PAGE}", _PAGE)
