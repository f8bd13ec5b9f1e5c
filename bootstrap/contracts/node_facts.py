"""Fetch what the checks need to know of a node in one round trip, and look it up.

A question per SSH command would cost seconds on a cluster; one script answers them all.
"""

from __future__ import annotations

import json
import re
import shlex
import subprocess
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from testinfra.host import Host

from bootstrap.base import pace
from bootstrap.ssh import sudo_password
from bootstrap.topology.model import Port

_UP = ("active", "reloading")  # a new route can reload HAProxy at any time
SECONDS = 30.0  # for one question to a service: making an index took more than five on a computer of seven machines

ANY_ADDRESS = ("*", "0.0.0.0", "::")  # noqa: S104 - as ss prints it, nothing is bound here
_MARK = "%%%%"

# Section -> command. A section whose command fails or is not there is empty, and its check fails.
SECTIONS: Mapping[str, str] = {
    "clock": "date +%s.%N",
    # Without --all: a service that is not even loaded does not run, and asking for it too costs three times as much.
    "units": "systemctl show -p Id,ActiveState,UnitFileState,User '*.service' '*.timer'",
    "our-units": "cd /etc/systemd/system && grep -ls '^# managed by Salt' ./*.service ./*.timer",
    "unit-failed": "systemctl list-units --failed --plain --no-legend --all",
    "listening": "ss -Hltun",
    "packages": r"dpkg-query -W -f '${db:Status-Abbrev}\t${Package}\t${Version}\n'",
    "hosts": "cat /etc/hosts",
    "hostname": "hostname",
    "own-address": 'getent ahostsv4 "$(hostname)"',
    "resolvable": "getent -s files hosts $NAMES",
    "sysctl": "sysctl $KEYS",
    "processes": "ps -eo user:32=,pid=,args= -ww",
    "ntp": "chronyc tracking",
    "journal": "journalctl -q -b -o cat -u systemd-journald -g '^System Journal' -n 1",
    "marked": "ls /var/lib/utopia/restart-needed",
    "swap": "cat /proc/swaps",
    "docker": "test -S /run/docker.sock && docker info --format '{{json .}}'",
    "images": "test -S /run/docker.sock && docker image ls --format '{{.Repository}}:{{.Tag}}'",
    "packet-filter": "/usr/lib/utopia/firewall check && echo in force",
    "new-relic": "/usr/lib/utopia/newrelic-watch && echo ready",
    "salt": "cd /opt/saltstack/salt/lib/python3*/site-packages && ls -d salt-[0-9]*.dist-info",
    "salt-keys": "cd /etc/salt/pki/master && ls -1d minions*/*",
}

# Where configuration, what Salt keeps, and leftovers lie. Not the tasks' and databases' own data.
FOLDERS = (
    "/etc /root /tmp /opt/utopia /srv/utopia/pillar /srv/utopia/salt "
    "/var/log /var/spool /var/lib/utopia /var/cache/salt"
)
# The patterns come on standard input and stay in a shell variable; `printf` is the shell's own, so that
# no secret is ever an argument. Prints the files below $FOLDERS that hold one, with mode and owner, then how
# many of the newest lines of the journal do, and of the arguments and environments of processes.
_HUNT = r"""
patterns=$(cat)
feed() { printf '%s\n' "$patterns"; }
feed | grep -rlF --exclude-dir=journal --exclude-dir=site-packages -f - $FOLDERS 2>/dev/null \
    | while read -r file; do stat -c 'file %a %U:%G %n' "$file"; done
feed | (exec 3<&0; journalctl --no-pager -q -o cat -b -n 50000 | grep -cF -f /dev/fd/3 | sed 's/^/journal /')
feed | (exec 3<&0; ps -eo args -ww | grep -cF -f /dev/fd/3 | sed 's/^/argv /')
feed | (exec 3<&0; cat /proc/[0-9]*/environ 2>/dev/null | tr '\0' '\n' | grep -caF -f /dev/fd/3 \
    | sed 's/^/environment /')
"""


@dataclass(frozen=True)
class Leaks:
    """The places on a node that hold a secret: files with mode and owner, and the number of lines elsewhere."""

    files: tuple[tuple[str, str, str], ...]  # path, mode, user:group
    lines: Mapping[str, int]  # journal, argv, environment


class Facts:
    """The answers of one node. Failed assertions do not print them: a process may have a secret in its arguments."""

    def __init__(self, node: str, text: str, asked_at: float, answered_at: float) -> None:
        self.node = node
        self.asked_at, self.answered_at = asked_at, answered_at
        parts = re.split(rf"^{_MARK} (\S+)$", text, flags=re.MULTILINE)
        texts = (part.strip("\n") for part in parts[2::2])
        self._sections: dict[str, str] = dict(zip(parts[1::2], texts, strict=True))

    def __repr__(self) -> str:
        return f"Facts({self.node})"

    def text(self, section: str) -> str:
        return self._sections[section]

    def lines(self, section: str) -> list[str]:
        return [line for line in self.text(section).splitlines() if line.strip()]

    @cached_property
    def units(self) -> dict[str, dict[str, str]]:
        """Return the loaded services by name without `.service`, and the timers."""
        blocks = (dict(line.split("=", 1) for line in block.splitlines()) for block in self.text("units").split("\n\n"))
        return {block["Id"].removesuffix(".service"): block for block in blocks if "Id" in block}

    @cached_property
    def packages(self) -> dict[str, str]:
        """Return the installed packages and their versions."""
        rows = (line.split("\t") for line in self.lines("packages"))
        return {name: version for state, name, version in rows if state.startswith("ii")}

    @cached_property
    def listening(self) -> set[tuple[str, str, int]]:
        """Return (protocol, address, port) of every listening socket; address "" means any."""
        found = set()
        for line in self.lines("listening"):
            protocol, _state, _receive, _send, local = line.split()[:5]
            address, _, port = local.rpartition(":")
            address = address.strip("[]").partition("%")[0].removeprefix("::ffff:")
            found.add((protocol, "" if address in ANY_ADDRESS else address, int(port)))
        return found

    @cached_property
    def docker(self) -> dict[str, Any]:
        return dict(json.loads(self.text("docker") or "{}"))

    def processes(self, pattern: str) -> list[str]:
        """Return the users of the processes whose command line matches."""
        return [line.split()[0] for line in self.lines("processes") if re.search(pattern, line.split(None, 2)[2])]


def left(facts: Facts, components: Iterable[str], salt: Path) -> list[str]:
    """Return our units that run but belong to none of these components. `salt`: the folder of the states."""
    homes = {path.name: path.parts[-3] for kind in ("service", "timer") for path in salt.glob(f"*/files/*.{kind}")}
    ours, wanted = {line.removeprefix("./") for line in facts.lines("our-units")}, set(components)
    strange = sorted(name for name, component in homes.items() if component not in wanted and name in ours)
    return [name for name in strange if facts.units.get(name.removesuffix(".service"), {}).get("ActiveState") in _UP]


def not_running(facts: Facts, units: Iterable[str]) -> list[str]:
    """Return which of these services do not run, or do not start at the next boot."""
    wrong = []
    for unit in units:
        found = facts.units.get(unit, {"ActiveState": "stopped or not installed", "UnitFileState": ""})
        if found["ActiveState"] not in _UP:
            wrong.append(f"{unit} is {found['ActiveState']}")
        elif found["UnitFileState"] != "enabled":
            wrong.append(f"{unit} is not enabled, so it does not come back after a boot")
    return wrong


def run_by_root(facts: Facts, units: Iterable[str]) -> list[str]:
    """Return which of these services run as root. The facts lack stopped ones, which `not_running` reports."""
    users = {unit: facts.units[unit].get("User", "") for unit in units if unit in facts.units}
    return [f"{unit} runs as root" for unit, user in users.items() if user in ("", "root")]


def closed(facts: Facts, address: str, ports: Iterable[Port]) -> list[str]:
    """Return the ports on which nothing listens for other nodes."""
    reachable = {(protocol, port) for protocol, on, port in facts.listening if on in ("", address)}
    return [
        f"nothing listens on {port.number}/{port.protocol} ({port.name})"
        for port in ports
        if (port.protocol, port.number) not in reachable
    ]


def missing(facts: Facts, packages: Iterable[str]) -> list[str]:
    """Return which of these packages are not installed."""
    return [f"package {name} is not installed" for name in packages if name not in facts.packages]


def script(names: Sequence[str], sysctl: Iterable[str]) -> str:
    """Return the one command that fetches all sections."""
    head = f"NAMES={shlex.quote(' '.join(names))}; KEYS={shlex.quote(' '.join(sysctl))}; export LC_ALL=C;"
    parts = [f"echo; echo '{_MARK} {name}'; {{ {command}; }} 2>/dev/null;" for name, command in SECTIONS.items()]
    return head + " ".join(parts) + " true"


def gather(host: Host, node: str, command: str) -> Facts:
    """Run the command of `script` on a node and return its facts."""
    asked = time.time()
    result = host.run(f"sh -c {shlex.quote(command)}")
    assert result.rc == 0, f"{node}: the facts could not be gathered: {result.stderr.strip()[-300:]}"
    return Facts(node, result.stdout, asked, time.time())


def as_root(sudo: str | None) -> tuple[tuple[str, ...], bytes]:
    """Return the words before a command that needs root, and what it reads before its own input."""
    if sudo:
        return sudo_password.AS_ROOT, sudo_password.before_input(sudo)
    return (() if sudo is None else ("sudo", "-n")), b""


def hunt(node: str, ssh_config: Path, secrets: Iterable[str], *, sudo: str | None) -> Leaks:
    """Find these secrets on a node. They are sent over standard input, which Testinfra does not offer.

    `sudo`: None = not needed, "" = it asks for no password, else where its password comes from.
    """
    hunt_script = f"FOLDERS='{FOLDERS}'\n{_HUNT}"
    words, before = as_root(sudo)
    command = ["ssh", "-F", str(ssh_config), node, shlex.join([*words, "sh", "-c", hunt_script])]
    given = before.decode() + "\n".join(secrets)
    seconds = 60 * pace.slowness(node)
    result = subprocess.run(command, input=given, capture_output=True, text=True, timeout=seconds, check=False)
    assert result.returncode == 0, f"{node}: the hunt for secrets failed: {result.stderr.strip()[-300:]}"
    rows = [line.split(" ", 3) for line in result.stdout.splitlines()]
    files = tuple((row[3], row[1], row[2]) for row in rows if row[0] == "file")
    lines = {row[0]: int(row[1]) for row in rows if row[0] != "file"}
    assert set(lines) == {"journal", "argv", "environment"}, f"{node}: the hunt for secrets did not end"
    return Leaks(files, lines)
