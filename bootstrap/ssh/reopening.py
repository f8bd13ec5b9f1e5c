"""Let a run reach Salt on an admin node whose packet filter has lost its files. Only Salt can write them again."""

from __future__ import annotations

from collections.abc import Iterable

_ADMITTED = "/var/lib/utopia/firewall/admitted.nft"


def script(port: int, operator: str, nodes: Iterable[str]) -> str:
    """Return shell commands that admit the nodes, and this computer at `port`. A whole filter does not change.

    `operator`: the address of this computer, or "" if it comes through SSH.
    """
    shut = f"nft add element inet utopia nodes {{ {', '.join(nodes)} }}"
    lost = ":"
    if operator:
        shut += f"; nft insert rule inet utopia input tcp dport {port} ip saddr {operator} accept"
        line = f"add element inet utopia operator {{ {operator} }}"
        # Also in the file, because the run loads the rules before its phase `firewall` admits anyone.
        lost = (
            f"grep -qsaxF '{line}' {_ADMITTED} || {{ (umask 022; mkdir -p \"$(dirname {_ADMITTED})\"; "
            f"printf '\\n%s\\n' '{line}' >>{_ADMITTED}); case $rules in *'goto ports'*) nft '{line}' ;; esac; }}"
        )
    return (
        "if rules=$(nft list chain inet utopia input 2>/dev/null); then\n"
        f"  case $rules in *'goto ports'*) ;; *'goto closed'*) {shut} ;; esac\n"
        f"  {lost}\n"
        "fi\n"
    )
