"""What Next needs. It believes the forwarding headers and compresses by itself."""

from __future__ import annotations

import re

from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal


def add(code: Code, proposal: Proposal) -> None:
    """Add its settings."""
    if code.is_site:
        return
    is_strict = proposal.trusts_edge()
    if "server.js" in code.start:
        proposal.config("HOSTNAME", "0.0.0.0", "the standalone server listens there")  # noqa: S104
    if code.uses("next-auth"):
        is_new = re.search(r"^\D?5|beta", code.package.get(str, "dependencies", "next-auth"))
        proposal.secret(
            "AUTH_SECRET" if is_new or any(each.name == "AUTH_SECRET" for each in code.reads) else "NEXTAUTH_SECRET"
        )
        if is_strict:
            proposal.config("AUTH_TRUST_HOST", "true", "logins return to the requested host name")
    if code.uses("better-auth"):
        proposal.secret("BETTER_AUTH_SECRET")
    if "next dev" in code.start:
        proposal.note("the command starts the development server; use `next build` in the image, and `next start`")
