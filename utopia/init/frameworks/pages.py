"""Find pages that call localhost. That is the visitor's own computer, so they load but do not work."""

from __future__ import annotations

import re
from functools import cache

from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal
from utopia.init.frameworks.result import Change

_ADDRESS = re.compile(r"""(?<=["'`])http://(?:localhost|127\.0\.0\.1):([0-9]{2,5})(?=[/"'`])""")
_FOR_BROWSERS = re.compile(r"(.*/)?(public|static|templates|views)/.*(?<!\.min)\.(js|html|ejs)")
_IS_CALL = re.compile(r"(?i)fetch|axios|url|api|action=|ajax|\bio\(")
_MUST_STAY = re.compile(r"\benv\b|new URL\(|^\s*(//|\*|<!--)|\?\s|^\s*:")
_USUAL_PORTS = {"Django": "8000", "FastAPI": "8000", "Flask": "5000", "Next": "3000"}
_LONGEST_LINE = 300


def add(code: Code, proposal: Proposal) -> None:
    """Ask for a plain path where a page calls its own server. Name the first call of another one."""
    is_site = code.is_site or (code.uses("vite", "react-scripts") and not code.uses("express"))
    files = [name for name in code.project.below("*.*", 4) if _FOR_BROWSERS.fullmatch(name)]
    files += [
        name
        for name, text in code.files.items()
        if (is_site and name.startswith("src/")) or re.match(r"""\s*["']use client""", text)
    ]
    own = cache(lambda: _own_ports(code, proposal, set(files), is_site=is_site))
    others = []
    for file in dict.fromkeys(files):
        page = code.project.text(file)
        for number, text in enumerate(page.splitlines() if "//localhost" in page or "//127." in page else (), 1):
            found = _ADDRESS.search(text) if len(text) <= _LONGEST_LINE else None
            if found and _IS_CALL.search(text) and not _MUST_STAY.search(text):
                if found[1] in own():
                    why = "because localhost is the visitor's own computer"
                    proposal.change(Change(file, why, (text.replace(found[0], ""),), number, replaces=True))
                else:
                    others.append(f"{file}:{number} calls {found[0]}")
    if others:
        proposal.note(
            f"{others[0]}, which is the visitor's own computer. Write the public address of that server there; "
            "it must not be `private`"
        )


def _own_ports(code: Code, proposal: Proposal, pages: set[str], *, is_site: bool) -> set[str]:
    lines = () if is_site else code.lines(r"(?i)(?:port\b.*?|\blisten\w*\(\W*|\.Run\(\W*)\b([0-9]{4})\b")
    usual = {_USUAL_PORTS[each] for each in proposal.found if each in _USUAL_PORTS}
    return usual | {line.match[1] for line in lines if line.file not in pages}
