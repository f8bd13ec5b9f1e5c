"""Let Gunicorn and Uvicorn believe the edge. By default they believe only loopback, and take HTTPS for HTTP."""

from __future__ import annotations

import re

from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal


def trust_edge(code: Code, proposal: Proposal) -> bool:
    """Return whether the server tells the application about HTTPS."""
    is_known = re.search(r"gunicorn|uvicorn|fastapi (run|dev)", code.start) or code.first(r"\buvicorn\.run\(")
    if not (is_known and proposal.trusts_edge()):
        return False
    proposal.config("FORWARDED_ALLOW_IPS", "*", "the server believes the edge about HTTPS")
    return True
