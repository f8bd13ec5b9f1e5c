"""A hook of Hatch: give the wheel a short page at each old path in docs/moved.yaml.

Messages and alerts of earlier releases name these paths. redirects.py does the same for the site.
"""

import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class Pointers(BuildHookInterface[Any]):
    """Write the pages into a temporary folder, so that the checkout stays as it is."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Add the pages to the wheel."""
        self._scratch = tempfile.TemporaryDirectory(prefix="utopia-pointers-")
        if version == "editable":  # it reads the checkout
            return
        docs = Path(self.root) / "docs"
        for page, text in _pages(docs / "moved.yaml").items():
            if not (docs / page).exists():  # an installation has them already when it builds its own wheel
                (file := Path(self._scratch.name) / page).write_text(text, encoding="utf-8")
                build_data["force_include"][str(file)] = f"bootstrap/_shipped/docs/{page}"

    def finalize(self, *_: object) -> None:
        """Delete the temporary folder."""
        self._scratch.cleanup()


def _pages(moved: Path) -> dict[str, str]:
    """Return the text for each old page. A build has no PyYAML, so read the lines as `paths.doc()` does."""
    pages: dict[str, str] = {}
    for old, new in sorted(line.split(": ") for line in moved.read_text("utf-8").splitlines() if line[:1].isalpha()):
        page, _, section = old.partition("#")
        if section:
            pages[page] += f"\n- `#{section}` is now [{new}]({new}).\n"
        else:
            pages[page] = f"This page has moved to [{new}]({new}).\n"
    return pages
