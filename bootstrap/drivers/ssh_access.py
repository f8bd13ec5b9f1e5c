"""Derive how to reach each existing host: address, user, port, key, jump hosts. No I/O except `look_up`.

`driver.hosts` comes first, then the operator's ssh_config if one is named, then the rest of `driver`.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bootstrap.topology import ranges
from bootstrap.topology.model import Cluster, Machine, Node

SSH_PORT = 22
JUMP = "jump."  # prefix of an address; node names have no dot


@dataclass(frozen=True, slots=True)
class Found:
    """The values of an ssh_config for a name; empty if it has none."""

    address: str = ""
    port: int = 0
    user: str = ""
    key: str = ""
    jump: tuple[Mapping[str, Any], ...] = ()
    more_keys: tuple[str, ...] = ()


LookUp = Callable[[str], Found]


def nothing(_name: str) -> Found:
    """Return no values, for topologies without an ssh_config."""
    return Found()


def own(cluster: Cluster) -> Mapping[str, Mapping[str, Any]]:
    """Return node -> its settings in `driver.hosts`, with expanded ranges."""
    hosts: Mapping[str, Mapping[str, Any]] = cluster.driver_settings.get("hosts") or {}
    return {name: entry for pattern, entry in hosts.items() for name in ranges.expand(pattern)}


def machines(cluster: Cluster, look_up: LookUp = nothing) -> tuple[Machine, ...]:
    """Return every node's machine, without host keys."""
    settings, entries = cluster.driver_settings, own(cluster)

    def path(text: object) -> str:
        return str(cluster.path.parent / Path(str(text)).expanduser()) if text else ""

    @functools.cache
    def hop(address: str, user: str, port: int, keys: tuple[str, ...], before: Machine | None) -> Machine:
        return Machine(f"{JUMP}{address}", address, port, user, (), keys[0], not keys[0], "", before, keys[1:])

    def through(hops: Sequence[Mapping[str, Any]], user: str, key: str) -> Machine | None:
        last: Machine | None = None
        for each in hops:
            seen = look_up(str(each["address"]))
            last = hop(
                seen.address or str(each["address"]),
                str(each.get("user") or seen.user or user),
                int(each.get("port") or seen.port or SSH_PORT),
                (path(each["key"]),) if each.get("key") else (seen.key or key, *seen.more_keys),
                last,
            )
        return last

    def machine(node: Node) -> Machine:
        entry, seen = entries.get(node.name, {}), look_up(node.name)
        user = str(entry.get("user") or seen.user or settings.get("user") or "root")
        key = path(entry.get("key")) or seen.key or path(settings.get("key"))
        jump = entry["jump"] if "jump" in entry else (seen.jump or settings.get("jump") or ())
        password = str(entry.get("sudo_password") or settings.get("sudo_password") or "") if user != "root" else ""
        return Machine(
            node=node.name,
            address=str(entry.get("address") or seen.address or node.host_name or node.address),
            port=int(entry.get("port") or seen.port or settings.get("port") or SSH_PORT),
            user=user,
            host_keys=(),
            key=key,
            agent=bool(settings.get("agent", not key)),
            sudo_password=password if password in ("", "ask") else path(password),
            through=through(jump, str(settings.get("user") or "root"), path(settings.get("key"))),
            more_keys=() if entry.get("key") else seen.more_keys,
        )

    return tuple(machine(node) for node in cluster.nodes)


def given_keys(cluster: Cluster) -> Mapping[str, tuple[str, ...]]:
    """Return node or jump host -> its host keys in the topology: fingerprints, or whole keys."""
    entries = {name: entry for name, entry in own(cluster).items() if entry.get("host_key")}
    given = {name: _texts(entry["host_key"]) for name, entry in entries.items()}
    lists = [cluster.driver_settings.get("jump") or (), *(entry.get("jump") or () for entry in own(cluster).values())]
    for hops in lists:
        for each in hops:
            if each.get("host_key"):
                given[f"{JUMP}{each['address']}"] = _texts(each["host_key"])
    return given


def _texts(value: str | Sequence[str]) -> tuple[str, ...]:
    return (value,) if isinstance(value, str) else tuple(value)
