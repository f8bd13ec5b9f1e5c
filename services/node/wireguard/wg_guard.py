# managed by bootstrap - edit services/node/wireguard/wg_guard.py
"""Keep the packet rules that drop what passes between nodes outside the tunnel, and that lead containers into it."""

import hashlib
from collections.abc import Iterable, Iterator
from functools import partial

from wg_config import MARK, PREFIX, RECEIVES, REQUIRES, RUN, SENDS, Config, run, write
from wg_tunnels import Fault

HOLDER = RUN / "holder"  # has the own address of the edge with the common one
_LOADED = RUN / "rules"  # a hash of what was loaded, and of how nft listed it then
_TABLE = "table ip utopia-wireguard"
_DELETE = f"add {_TABLE}\ndelete {_TABLE}\n"
_TUNNEL = f'"{PREFIX}*"'
_VRRP = "meta l4proto 112"


def faults(config: Config) -> Iterator[Fault]:
    """Yield a fault unless exactly our rules are in force."""
    rules = _rules(config)
    if not _LOADED.exists() or _LOADED.read_text() != _digest(rules):
        yield f"the nftables {_TABLE} is missing or was changed", partial(_load, rules)


def remove() -> None:
    """Delete the rules."""
    run("nft", "-f", "-", stdin=_DELETE)


def _load(rules: str) -> None:
    run("nft", "-f", "-", stdin=_DELETE + rules)  # one transaction
    write(_LOADED, _digest(rules))


def _digest(rules: str) -> str:
    return hashlib.sha256((rules + run("nft", f"list {_TABLE}", check=False)).encode()).hexdigest()


def _rules(config: Config) -> str:
    own = config.own.address
    # SSH repairs a broken tunnel, also from a node. VRRP must test the link on which the edges share their address.
    outside = ("tcp dport @ssh", "tcp sport @ssh tcp flags & (syn | ack) != syn", _VRRP)
    parts = [
        _set("peers", "ipv4_addr", config.addresses(RECEIVES)),
        _set("required", "ipv4_addr", config.addresses(REQUIRES)),
        _set("ssh", "inet_service", {member.ssh for member in config.members.values()}),
        _chain(
            "outside",
            "route hook output priority mangle",
            *(f"ip daddr @peers {match} meta mark set {MARK}" for match in outside),
        ),
        _chain(
            "arriving",
            "filter hook prerouting priority raw",
            "ip saddr != @required accept",
            f"iifname {_TUNNEL} accept",
            *(f"udp dport {port} accept" for port in config.ports),
            *(f"{match} accept" for match in outside),
            "ip frag-off & 0x1fff != 0 accept",  # the first fragment decides
            "fib daddr type local drop",
        ),
        _chain(
            "leaving",
            "filter hook postrouting priority srcnat + 1",
            "ip daddr != @required accept",
            f"oifname {_TUNNEL} accept",
            f"meta mark {MARK} accept",
            f"ip saddr {config.network} fib saddr type != local accept",  # this node is a bridge for other machines
            "drop",
        ),
        # Docker would choose any address of the node, because the tunnel has no usable one.
        _chain(
            "source",
            "nat hook postrouting priority srcnat - 1",
            f"oifname {_TUNNEL} ip saddr != {own} snat to {own}",
            f"ip daddr @peers ip saddr != {config.network} fib saddr type != local snat to {own}",
        ),
        # Containers keep the MTU of their bridge.
        _chain(
            "segments",
            "filter hook forward priority mangle",
            *(f"{way} {_TUNNEL} tcp flags syn tcp option maxseg size set rt mtu" for way in ("iifname", "oifname")),
        ),
        *(_common_address(config) if config.common else ()),
    ]
    return f"{_TABLE} {{\n{''.join(parts)}}}\n"


def _common_address(config: Config) -> Iterator[str]:
    """Lead connections for the edges' common address to the holder's own one: WireGuard binds an address to a key."""
    match = f"ip daddr {config.common} ip saddr != @peers fib daddr type != local meta l4proto tcp"
    holder = HOLDER.read_text() if HOLDER.exists() else ""
    for hook in ("prerouting", "output"):
        rules = [f"{match} dnat to {holder}"] if holder else []
        yield _chain(f"holder-{hook}", f"nat hook {hook} priority -101", *rules)
    if set(config.edges) <= {config.own.address, *config.addresses(SENDS)}:
        # Connections from before the tunnel get no answers any more. New ones wait until the holder is known.
        closed = (f"{match} tcp flags syn drop", f"{match} reject with tcp reset")
        # With an empty connection, an edge checks whether a strange machine has the address.
        probe = [f"{match} tcp flags & psh == 0 ip length <= 60 accept"] if config.own.address in config.edges else []
        yield _chain("common-forward", "filter hook forward priority filter", *closed)
        yield _chain("common-output", "filter hook output priority filter", *probe, *closed)


def _set(name: str, kind: str, values: Iterable[object]) -> str:
    listed = ", ".join(sorted(map(str, values)))
    elements = f"elements = {{ {listed} }};" if listed else ""
    return f"set {name} {{ type {kind}; {elements} }}\n"


def _chain(name: str, kind: str, *rules: str) -> str:
    return "\n".join([f"chain {name} {{", f"type {kind}; policy accept;", *rules, "}\n"])
