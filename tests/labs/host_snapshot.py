"""Record all that an owner could notice on a host, and compare two such records."""

from __future__ import annotations

import re
from collections.abc import Callable

Snapshot = dict[str, set[str]]

_STORES = ("'/var/lib/docker/*'", "'/var/lib/containerd/*'")  # only Docker can say what they have
_SKIPPED = " -o ".join(f"-path {folder}" for folder in ("/dev", "/proc", "/run", "/sys", "/tmp", *_STORES))
_FIND = rf"find / \( {_SKIPPED} -o -name __pycache__ -o -name 'systemd-private-*' \) -prune -o"
_PARTS = {
    "files": rf"{_FIND} -printf '%p\t%y %m %u:%g %l\n'; "
    rf"{_FIND} -type f -print0 | xargs -0 md5sum | sed -E 's/(\S+)  (.*)/\2\t\1/'",
    "packages": "dpkg-query --show --showformat='${Package} ${db:Status-Status}\n' | grep -v ' not-installed$'",
    "accounts": "cat /etc/passwd /etc/group",
    "units": "systemctl list-unit-files --no-legend --type=service,socket,timer,path | awk '{print $1, $2}'; "
    "systemctl list-units --plain --no-legend --state=running,failed --type=service | awk '{print $1, $4}'",
    # Docker's resolver for containers and containerd take new ports on loopback at each start.
    "ports": "ss -Hlntup | grep -vF '((\"containerd\",' | awk '{print $1, $5}' | grep -v 127.0.0.11:",
    "rules": "nft --stateless list ruleset 2>/dev/null | grep -v 127.0.0.11; "
    "ip -4 -oneline address | awk '{print $2, $4}'",
}
# docs/operate/nodes.md states these differences: its words -> the paths.
STATED = {
    "logs": r"/var/log/(journal/.*|apt(/.*)?|(alternatives|dpkg|fontconfig)\.log|[bw]tmp|lastlog|faillog)",
    "apt's and dpkg's records and caches": r"/var/(lib/(apt|dpkg|ucf)|cache/(apt|debconf|ldconfig|man))/.*"
    r"|/etc/ld\.so\.cache",
    "the backup copies of the account files": r"/etc/(passwd|group|shadow|gshadow|subuid|subgid)-",
    "systemd's own state": r"/var/lib/systemd/.*",
    "data and backups": r"/var/lib/utopia-(data|kept)(/.*)?",
}


def take(shell: Callable[[str], str]) -> Snapshot:
    """Return the lines of each part. `shell` runs a script as root."""
    return {name: set(shell(f"{script}; true").splitlines()) for name, script in _PARTS.items()}


def differences(before: Snapshot, after: Snapshot) -> list[str]:
    """Return the differences that the manual does not state."""
    stated = re.compile("|".join(STATED.values()))
    return [
        f"{part} {sign} {line}"
        for part in _PARTS
        for sign, lines in (("-", before[part] - after[part]), ("+", after[part] - before[part]))
        for line in sorted(lines)
        if not (part == "files" and stated.fullmatch(line.partition("\t")[0]))
    ]
