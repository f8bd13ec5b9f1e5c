"""Ask each framework of a project what it needs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from utopia._frameworks.code import Code
from utopia._frameworks.proposal import Proposal
from utopia._frameworks.result import Needs
from utopia.dockerfiles import languages
from utopia.dockerfiles.project import Project


def of(project: Project, dockerfile: str, given: Mapping[str, Any], *, original: bool = False) -> Needs:
    """Return the needs. `dockerfile` has each instruction on one line, and `given` has settings of utopia.yaml."""
    if next(iter(languages.found(project)), "") != "Python":
        return Needs(settings=given)
    code = Code(project, "Python", dockerfile)
    proposal = Proposal(given, code.image.variables, original=original)
    if (code.uses("gunicorn", "uvicorn") or "corn" in code.start) and proposal.trusts_edge():
        proposal.config("FORWARDED_ALLOW_IPS", "*", "the server believes the edge about HTTPS and the client")
    return proposal.result()
