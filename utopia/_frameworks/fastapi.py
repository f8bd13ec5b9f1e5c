"""What FastAPI and Starlette need."""

from __future__ import annotations

from utopia._frameworks import python_servers
from utopia._frameworks.code import Code
from utopia._frameworks.proposal import Proposal


def add(code: Code, proposal: Proposal) -> None:
    """Add its settings."""
    python_servers.trust_edge(code, proposal)
    if not code.first(r"\bGZipMiddleware\b"):
        proposal.edge("compress", "FastAPI does not compress")
    if "--reload" in code.start or "fastapi dev" in code.start:
        proposal.note("the command starts a development server; use `fastapi run`, or uvicorn without --reload")
    if line := code.first(r"add_middleware\(\s*TrustedHostMiddleware|^[ \t]*TrustedHostMiddleware,"):
        proposal.note(f"{line} limits the host names; allow those of `routes`, or every request gets 400")
