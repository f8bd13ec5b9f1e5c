"""List what can be rotated, and its age. This reads only the state folder."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bootstrap.base import paths
from bootstrap.operations.rotation import table
from bootstrap.state import certificates, rotation
from bootstrap.state.rotation import CA, CERTIFICATES, SALT_KEYS, SSH_KEY
from bootstrap.state.secrets import GIVEN
from bootstrap.topology.plan import Plan

_FILES = {SALT_KEYS: "salt/master.pem", SSH_KEY: "ssh/id_ed25519"}


@dataclass(frozen=True, slots=True)
class Item:
    """Times are Unix times. `since`: None if the folder lacks it. `stage`: of its rotation, if one is under way."""

    name: str
    group: str
    since: float | None
    expires: float | None
    stage: str
    note: str


def of(plan: Plan) -> Iterator[Item]:
    """Yield all items. For the certificates of nodes, the times are those of the oldest."""
    record = rotation.read(plan.env)
    given = tuple(name for name in table.secrets_of(plan) if name.startswith(GIVEN))
    for group, names in {**table.groups(plan), "given": given}.items():
        for name in names:
            since, expires = _times(plan.env, name, record)
            note = "you replace it" if name in given else table.password(name).gap if group == table.PASSWORDS else ""
            yield Item(name, group, since, expires, record.stage if name in record.names else "", note)


def _times(env: str, name: str, record: rotation.Record) -> tuple[float | None, float | None]:
    if name in (CA, CERTIFICATES):
        return min(certificates.lifetimes(env, of_ca=name == CA), default=None) or (None, None)
    if name == rotation.WIREGUARD_KEYS:
        return record.rotated.get(name), None
    path = paths.state_path(env) / _FILES.get(name, f"secrets/{name}")
    if not path.exists():
        return None, None
    # A copy of a file has the time of copying. Keys are also replaced without a record.
    recorded = record.rotated.get(name) if name not in table.ALONE else None
    return recorded or path.stat().st_mtime, None
