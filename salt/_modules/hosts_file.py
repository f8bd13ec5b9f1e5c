"""Read the lines of the hosts file that belong to the machine's owner or to other tools."""

import re
from pathlib import Path

FILE = Path("/etc/hosts")
FIRST = "# managed by Salt - edit salt/base/files/hosts"
LAST = "# End of the platform's names. Lines below stay as they are."
_FIXED = (
    FIRST,
    LAST,
    "# No 127.0.1.1: services register with the address of their own host name.",
    "127.0.0.1 localhost",
    "::1 localhost ip6-localhost ip6-loopback",
)


def others():
    """Return these lines. One that gives a name of ours another address becomes a comment; its other names stay."""
    lines = FILE.read_text(encoding="utf-8", errors="replace").splitlines() if FILE.exists() else []
    domain, registry = __pillar__["domain"], __pillar__["registry"]
    ours = {host["name"] + end: host["address"] for host in __pillar__["hosts"] for end in ("", f".{domain}")}
    if registry:
        ours[registry["host"]] = registry["address"]
    # By their form, because owners also write between them, and releases up to 0.3.0 did not mark their end.
    written = re.compile(rf"[0-9.]+ (?:(\S+) \1|registry)\.{re.escape(domain)}")
    kept, inside = [], False
    for line in lines:
        inside = line == FIRST or (inside and line != LAST)
        if line not in _FIXED and not (inside and written.fullmatch(line)):
            kept += _without_conflicts(line, ours)
    while kept and not kept[-1].strip():
        kept.pop()
    return kept


def _without_conflicts(line, ours):
    address, *names = line.partition("#")[0].split() or [""]
    rest = [name for name in names if ours.get(name.lower(), address) == address]
    if rest == names:
        return [line]
    return [f"# replaced by the platform's names: {line}", *([" ".join([address, *rest])] if rest else [])]
