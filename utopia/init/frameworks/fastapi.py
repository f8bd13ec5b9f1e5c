"""What FastAPI and Starlette need."""

from __future__ import annotations

from utopia.init.dockerfiles.project import search
from utopia.init.frameworks.code import Code, Line
from utopia.init.frameworks.proposal import Proposal


def add(code: Code, proposal: Proposal) -> None:
    """Add its settings."""
    if not code.first(r"\bGZipMiddleware\b"):
        proposal.edge("compress", "FastAPI does not compress")
    if "--reload" in code.start or "fastapi dev" in code.start:
        proposal.note("the command starts a development server; use `fastapi run`, or uvicorn without --reload")
    if line := code.first(r"add_middleware\(\s*TrustedHostMiddleware|^[ \t]*TrustedHostMiddleware,"):
        _allow_hosts(code, proposal, line)


def _allow_hosts(code: Code, proposal: Proposal, line: Line) -> None:
    """Allow every host name, if the middleware gets a list from the settings of pydantic."""
    call = " ".join(code.rows(line.file)[line.number - 1 : line.number + 2])
    field = search(r"allowed_hosts *= *[\w.()]+\.(\w+) *[,)]", call)
    places = {(each.file, each.number) for each in code.lines(rf"^[ \t]+{field} *: *[lL]ist\b")}
    name = next((each.name for each in code.reads if (each.file, each.line) in places), "")
    if name and not proposal.is_given(name):
        proposal.config(name, '["*"]', "the edge passes on only the host names of `routes`", over_image=True)
    else:
        proposal.danger(f"{line} limits the host names; allow those of `routes`, or every request gets 400")
