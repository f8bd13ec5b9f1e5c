"""Describe the nodes that have a tunnel. Each node knows its own entry; the record speaks for those that are down."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field

from bootstrap.state import node_records

# Two nodes use the lower of their levels. They understand each other while their views differ by at most one.
RECEIVES, SENDS, REQUIRES = 1, 2, 3


@dataclass(frozen=True, slots=True)
class Member:
    """`ssh`: the port of its sshd. `keys`: generation -> public key. It sends with `generation`."""

    address: str = ""
    ssh: int = 0
    level: int = RECEIVES
    generation: int = 0
    keys: Mapping[str, str] = field(default_factory=dict)


def read(env: str) -> dict[str, Member]:
    """Return the recorded members. An environment without encryption has none."""
    return {name: Member(**facts) for name, facts in node_records.read(env, node_records.TUNNELS).items()}


def keep(env: str, members: Mapping[str, Member]) -> None:
    """Record exactly these members."""
    gone = dict.fromkeys(read(env))
    node_records.update(env, node_records.TUNNELS, gone | {name: asdict(each) for name, each in members.items()})
