"""Let the commands of a Procfile run. They are whole commands, but the image's ENTRYPOINT gets them as arguments."""

from __future__ import annotations

import re

from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal

# In `exec gunicorn app "$@"`, they are only options of the server.
_RUNS_ARGUMENTS = re.compile(
    r"""(?m)(^|[;&|)]|\b(then|else|exec|eval|env|tini|dumb-init|run|-c)|\b(gosu|su-exec|setuidgid) +\S+| --| -c)"""
    r"""[ \t]*["']?\$\{?[@*]"""
)


def passes_on(code: Code) -> bool:
    """Return whether the image certainly runs a command that it gets."""
    entrypoint = code.image.entrypoint
    is_wrapper = re.fullmatch(r"\S*(tini|dumb-init)( --)?", entrypoint)
    return bool(not entrypoint or is_wrapper or _RUNS_ARGUMENTS.search(code.start.replace("\\\n", " ")))


def add(code: Code, proposal: Proposal) -> None:
    """Start workers and the release command without an entry point that would start the server instead."""
    if passes_on(code) or re.search(r"\b(uv|poetry|pipenv|pdm) run$|\bbundle exec$", code.image.entrypoint):
        return
    proposal.skip_entrypoint()
    if proposal.settings.get("command") and code.image.entrypoint.endswith(".sh"):
        proposal.danger(
            f"`command` may have no effect, because the image's ENTRYPOINT {code.image.entrypoint} gets it as "
            "arguments; delete `command`, or add `entrypoint: []` to run it instead"
        )
