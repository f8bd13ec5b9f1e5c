"""Name the two members of a database with a standby: its own application, and its twin. Either can be the primary.

Both have the label `labels.STANDBY`. The functions take NAME, TEAM/NAME or /TEAM/NAME. Pure.
"""

from __future__ import annotations

SUFFIX = "-twin"
API_PORT = 8008  # of Patroni
MEMBER, STORE = "MEMBER", "STORE"  # variables: the own name, and how to reach the failover store
STORE_PASSWORD = "STORE_PASSWORD"  # noqa: S105 - the name of the secret


def is_twin(member: str) -> bool:
    """Return whether a member is the second one."""
    return member.endswith(SUFFIX)


def first(member: str) -> str:
    """Return the database that a member belongs to."""
    return member.removesuffix(SUFFIX)


def partner(member: str) -> str:
    """Return the other member."""
    return first(member) if is_twin(member) else member + SUFFIX
