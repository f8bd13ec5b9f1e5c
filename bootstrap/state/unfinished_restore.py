"""Record a whole restore until it is complete. Operators share the record, so no run starts services on empty data."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, replace

from bootstrap.base import paths
from bootstrap.base.errors import RefusedError, UsageError
from bootstrap.state import shared_files

FILE = "shared/restore.json"


@dataclass(frozen=True, slots=True)
class Record:
    """`mark`: a random text that the machines of this restore have. `done`: parts that must not be written again."""

    backup: str
    mark: str
    done: tuple[str, ...] = ()
    newest: bool = False  # databases get their newest saved state


def read(env: str) -> Record | None:
    """Return the record, or None if no restore is under way. Raise UsageError if it is damaged."""
    path = paths.state_path(env) / FILE
    try:
        found = json.loads(path.read_text(encoding="utf-8"))
        return Record(str(found["backup"]), str(found["mark"]), tuple(found["done"]), bool(found.get("newest")))
    except FileNotFoundError:
        return None
    except (ValueError, TypeError, KeyError):
        raise UsageError(
            "the record of an unfinished restore is damaged",
            where=str(path),
            next_step="bootstrap state fetch; or remove the file, and restore onto bare machines again",
        ) from None


def keep(env: str, record: Record) -> None:
    """Write the record."""
    shared_files.put(paths.state_dir(env), FILE, f"{json.dumps(asdict(record), indent=1)}\n".encode())


def is_done(env: str, part: str) -> bool:
    """Return whether the restore that is under way has written a part."""
    record = read(env)
    return record is not None and part in record.done


def note(env: str, part: str) -> None:
    """Record that a part is written, if a whole restore is under way. Callers must take turns."""
    if record := read(env):
        keep(env, replace(record, done=(*record.done, part)))


def forget(env: str) -> None:
    """Delete the record."""
    (paths.state_path(env) / FILE).unlink(missing_ok=True)


def refuse(env: str) -> None:
    """Raise RefusedError while a restore is under way."""
    if record := read(env):
        raise RefusedError(
            f"the restore of backup {record.backup} is not complete; no node was changed",
            where=f"environment {env}",
            cause="another run would start services before they have their data",
            next_step=f"repeat its command, which continues it: bootstrap restore {record.backup}"
            + (" --newest" if record.newest else ""),
        )
