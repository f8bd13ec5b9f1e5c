# managed by Salt - edit salt/_modules/hosts_file.py
"""Share the hosts file with the machine's owner and other tools. At boot, this file also runs as a program."""

import re
import socket
import sys
from pathlib import Path

FILE = Path("/etc/hosts")
OURS = Path("/etc/utopia/hosts")
NAME = Path("/etc/hostname")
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
    """Return their lines. One that gives a name of ours another address becomes a comment; its other names stay."""
    domain, registry = __pillar__["domain"], __pillar__["registry"]
    hosts = __salt__["peers.read"]()["hosts"]
    ours = {host["name"] + end: [host["address"]] for host in hosts for end in ("", f".{domain}")}
    if registry:
        ours[registry["host"]] = registry["addresses"]
    return _others(ours, domain)


def _restore(name, domain):
    """Put our names back into the hosts file as a run would, and give the machine its `name` again."""
    if socket.gethostname() != name:
        socket.sethostname(name)
    lines = _lines(OURS)
    if FIRST not in lines or LAST not in lines:
        sys.exit(f"{OURS} is missing or damaged, so {FILE} stays as it is; `bootstrap cluster` writes both")
    rows = [line.split() for line in lines if line.strip() and line not in _FIXED]
    ours = {}
    for address, *names in rows:
        for each in names:
            ours.setdefault(each, []).append(address)
    for file, wanted in ((FILE, [*lines, *_others(ours, domain)]), (NAME, [name])):
        if _lines(file) != wanted:
            # In place, because in a container the file is a mount.
            file.write_text("".join(f"{line}\n" for line in wanted), encoding="utf-8")
            sys.stdout.write(f"restored {file}\n")


def _lines(file):
    return file.read_text(encoding="utf-8", errors="replace").splitlines() if file.exists() else []


def _others(ours, domain):
    # By their form, because owners also write between them, and releases up to 0.3.0 did not mark their end.
    written = re.compile(rf"[0-9.]+ (?:(\S+) \1|registry)\.{re.escape(domain)}")
    kept, inside = [], False
    for line in _lines(FILE):
        inside = line == FIRST or (inside and line != LAST)
        if line not in _FIXED and not (inside and written.fullmatch(line)):
            kept += _without_conflicts(line, ours)
    while kept and not kept[-1].strip():
        kept.pop()
    return kept


def _without_conflicts(line, ours):
    address, *names = line.partition("#")[0].split() or [""]
    rest = [name for name in names if address in ours.get(name.lower(), [address])]
    if rest == names:
        return [line]
    return [f"# replaced by the platform's names: {line}", *([" ".join([address, *rest])] if rest else [])]


if __name__ == "__main__":
    _restore(*sys.argv[1:])
