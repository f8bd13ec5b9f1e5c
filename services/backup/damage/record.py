"""Remember damage on the admin node, and judge backups by it without asking the destination."""

from __future__ import annotations

import contextlib
import fcntl
import json
from collections.abc import Collection, Iterable, Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from utopia_lib.backups.manifest import Manifest
from utopia_lib.backups.restic import Restic
from utopia_lib.base import atomic

MAIN, WAL = "main", "wal"
DAMAGED, UNCERTAIN = "damaged", "uncertain"
DOUBT = "the destination is damaged; ask an operator to run `bootstrap backup --repair`"  # for developers
FILE = "damage.json"


@dataclass(slots=True)
class Damage:
    """What is known since the last repair. The lists have ids of snapshots."""

    found: dict[str, str] = field(default_factory=dict)  # MAIN or WAL -> the first finding
    lost: list[str] = field(default_factory=list)  # a read has failed
    proven: list[str] = field(default_factory=list)  # a read has succeeded since the last new finding
    spared: dict[str, str] = field(default_factory=dict)  # remains -> the backup that their repair took

    @property
    def text(self) -> str:
        """Return the findings, or ""."""
        return "; ".join(self.found.values())

    def of(self, snapshots: Iterable[str], there: Collection[str] | None = None) -> str:
        """Return DAMAGED, UNCERTAIN or "". Backups share files, so any damage puts all unread ones in doubt."""
        needed = set(snapshots)
        if needed.intersection(self.lost) or (there is not None and any(each not in there for each in needed)):
            return DAMAGED
        return UNCERTAIN if MAIN in self.found and needed.difference(self.proven) else ""

    def judged(self, backup: Manifest, *more: str, there: Collection[str] | None = None) -> dict[str, Any]:
        """Return a backup as JSON, with the key `damage` if it has any. `more`: its manifest's snapshot."""
        damage = self.of([*more, *(each.snapshot for each in backup.streams)], there)
        return backup.as_json() | ({"damage": damage, "complete": False} if damage else {})


def place_of(restic: Restic) -> str:
    """Return which repository of a destination this is."""
    return WAL if restic.access.derived_password else MAIN


def read(records: Path) -> Damage:
    """Return what is known. An unreadable record is no proof of health."""
    try:
        return Damage(**json.loads((records / FILE).read_bytes()))
    except FileNotFoundError:
        return Damage()
    except (ValueError, TypeError):
        return Damage({MAIN: f"the record of damage, {records / FILE}, is unreadable"})


@contextlib.contextmanager
def changing(records: Path) -> Iterator[Damage]:
    """Give the record, and store its changes. Several processes write it."""
    with (records / "damage.lock").open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        before = asdict(damage := read(records))
        yield damage
        if asdict(damage) != before:
            atomic.write(records / FILE, json.dumps(asdict(damage)))


def note(records: Path, place: str, text: str, lost: Collection[str] = ()) -> None:
    """Record a finding."""
    with changing(records) as damage:
        if place == MAIN and (not lost or set(lost) & set(damage.proven)):  # the damage may have grown
            damage.proven = []
        damage.found.setdefault(place, text)
        damage.lost = sorted({*damage.lost, *lost})


def adopt(records: Path, other: Damage, *, is_whole: bool) -> None:
    """Add what the other service knows. If that `is_whole`, also forget what it has repaired."""
    with changing(records) as damage:
        own = Damage() if is_whole else damage
        damage.proven = (
            [each for each in other.proven if not own.found or each in own.proven] if other.found else own.proven
        )
        damage.found, damage.spared = other.found | own.found, other.spared | own.spared
        damage.lost = sorted({*own.lost, *other.lost})


def note_read(records: Path, snapshots: Collection[str]) -> None:
    """Record that these snapshots were read from the destination, and were right."""
    with changing(records) as damage:
        if damage.found:
            damage.lost = sorted(set(damage.lost).difference(snapshots))
            damage.proven = sorted({*damage.proven, *snapshots})
