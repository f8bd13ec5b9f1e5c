"""What a site that Vite builds needs."""

from __future__ import annotations

import re

from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal


def add(code: Code, proposal: Proposal) -> None:
    """Add its settings."""
    if not code.is_site and not re.search(r"\bvite\b", code.start):
        return
    if re.search(r"(?m)\bvite( (preview|dev|serve|-.*))?\s*$", code.start):
        proposal.danger(
            "the command starts Vite's development server, which rejects unknown host names; "
            "delete the Dockerfile and utopia.yaml, and run `utopia init` again"
        )
    proposal.edge("sticky", "a page and its scripts come from the same release")
    line = next((each for each in code.lines(r"\bproxy *:") if "vite.config" in each.file), None)
    if line:
        proposal.note(
            f"the proxy in {line} works only in development; give your API a route with a path, such as HOST/api"
        )
