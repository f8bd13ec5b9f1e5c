"""A hook of MkDocs: write a page at each old address in docs/moved.yaml.

The sections of one old page may be on several new ones, which the plugin mkdocs-redirects cannot express.
"""

import json
import logging
from pathlib import Path

import yaml
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.utils import get_relative_url, write_file

_log = logging.getLogger("mkdocs.hooks")  # a warning fails a strict build
_PAGE = """\
<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>This page has moved</title>
<script>location.replace({sections}[location.hash] || "{target}")</script>
<noscript><meta http-equiv="refresh" content="0; url={target}"></noscript>
<a href="{target}">This page has moved.</a>
</html>
"""


def on_post_build(config: MkDocsConfig) -> None:
    """Write the pages, and report targets that do not exist."""
    site = Path(config.site_dir)
    moved: dict[str, dict[str, str]] = {}
    for old, new in yaml.safe_load((Path(config.docs_dir) / "moved.yaml").read_text(encoding="utf-8")).items():
        (page, section), (target, anchor) = _address(old), _address(new)
        built = site / target
        if not built.is_file() or (anchor and f'id="{anchor[1:]}"' not in built.read_text(encoding="utf-8")):
            _log.warning("moved.yaml: %s leads to %s, which is not in the site", old, new)
        moved.setdefault(page, {})[section] = get_relative_url(target, page) + anchor
    for page, sections in moved.items():
        if "" in sections and not (site / page).exists():
            write_file(_PAGE.format(target=sections[""], sections=json.dumps(sections)).encode(), str(site / page))
        else:
            _log.warning("moved.yaml: %s still exists, or has no entry without an anchor", page)


def _address(link: str) -> tuple[str, str]:
    page, mark, anchor = link.partition("#")
    return page.removesuffix(".md") + ".html", mark + anchor
