"""Remember the newest backup and the last attempt on the admin node, and judge them without asking the destination."""

from __future__ import annotations

import json
import logging
import time
from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

from services.backup import admin_files, lease, store
from services.backup.archive import summaries
from services.backup.damage import record
from services.backup.damage.rounds import Round
from services.backup.own import arrival
from services.backup.settings import Settings, interval
from utopia_lib.backups.catalogue import DRAFT, Catalogue
from utopia_lib.backups.errors import BackupError
from utopia_lib.backups.manifest import PLATFORM, Manifest
from utopia_lib.base import atomic

log = logging.getLogger(__name__)
PAUSE_SECONDS = 900  # before the first backup, while a new environment is set up, and after a failed one
_LEAST_OLD_SECONDS = 3600
_LATE_COPY_SECONDS, _BOUND_SECONDS = 180, 86400
_SECOND_COPY = "second-copy.json"
_SHARED = {"newest": "taken", "round": "tried"}  # record -> its time
_KILLED = BackupError("the backup was interrupted", "take a backup again; earlier ones are unchanged")


def note_start(settings: Settings) -> None:
    """Record an attempt as interrupted. That stands unless the attempt lives to say otherwise."""
    _write(settings, "attempt", {"before": _read(settings, "attempt").get("failure"), "failure": _failure(_KILLED)})


def note_end(settings: Settings, error: BackupError | None) -> None:
    """Record how an attempt ended."""
    failure = _failure(error) if error else None
    _write(settings, "attempt", {"before": failure, "failure": failure})


def note_newest(settings: Settings, backup: Manifest | None, *, is_draft: bool = False) -> None:
    """Record the newest backup of the platform."""
    facts = backup.as_json() if backup else {}
    summary = {key: facts[key] for key in ("name", "taken", "seconds", "bytes") if facts}
    if backup:
        summary["missing"] = [str(gap) for gap in backup.missing]
        summary["without_copy"] = [str(gap) for gap in backup.missing if not backup.stand_ins(gap)]
    _write(settings, "newest", summary | ({"draft": True} if is_draft else {}))


def refresh(settings: Settings, catalogue: Catalogue) -> None:
    """Record the newest backup that the destination has. A restored admin node knows none."""
    entries = catalogue.entries(kind=PLATFORM, lineage=settings.lineage)
    newest = catalogue.manifest(entries[-1]) if entries else None
    note_newest(settings, newest, is_draft=bool(entries) and entries[-1].role == DRAFT)
    if newest and (gone := [each.snapshot for each in newest.streams if each.snapshot not in catalogue.tags]):
        record.note(store.records(settings), record.MAIN, f"backup {newest.name} has lost a snapshot", gone)


def progress(settings: Settings) -> dict[str, Any]:
    """Return the records with which the other service continues."""
    return {name: _read(settings, name) for name in _SHARED}


def adopt(settings: Settings, other: Mapping[str, Any]) -> None:
    """Take those records of the other service that are later than ours."""
    for name, key in _SHARED.items():
        if other[name].get(key, 0) > _read(settings, name).get(key, 0):
            _write(settings, name, other[name])


def forget_attempts(settings: Settings) -> None:
    """Forget our failures. The other service may have succeeded since."""
    for name in ("attempt", "retention", "merge"):
        (store.records(settings) / f"{name}.json").unlink(missing_ok=True)


def note_retention(settings: Settings, removed: list[str], problem: str) -> None:
    """Record the old backups that were removed, or why none was."""
    _write(settings, "retention", {"removed": removed, "retention": problem})


def note_merge(settings: Settings, problem: str) -> None:
    """Record why the recent WAL was not merged, or that it was."""
    _write(settings, "merge", {"problem": problem and f"the recent WAL was not merged: {problem}"})


def note_second_copy(settings: Settings, host: str, problem: str) -> None:
    """Record the agent that has a copy of our own folder, and why it is not up to date."""
    since = second_copy(settings).get("since") or time.time()
    document = {"host": host, "problem": problem, "since": since if problem else 0}
    atomic.write(Path(settings.folder, _SECOND_COPY), json.dumps(document))


def second_copy(settings: Settings) -> dict[str, Any]:
    """Return what `note_second_copy` has recorded, also for an earlier destination."""
    return _document(Path(settings.folder, _SECOND_COPY))


def note_bound(settings: Settings) -> None:
    """Record that backups were removed before their time."""
    _write(settings, "bound", {"at": time.time()})


def note_round(settings: Settings, state: Round) -> None:
    """Record how far the destination was read back."""
    _write(settings, "round", asdict(state))


def last_round(settings: Settings) -> Round:
    """Return how far the destination was read back."""
    return Round(**_read(settings, "round"))


def is_read_due(settings: Settings, now: float) -> bool:
    """Return whether the schedule reads a share of the destination now."""
    is_possible = store.had_repository(settings) and not (store.is_held(settings) or store.is_taking(settings))
    return settings.read_back and is_possible and last_round(settings).is_due(now)


def last_retention(settings: Settings) -> dict[str, Any]:
    """Return `removed` and `retention`, the problem, for the last backup of the platform."""
    return {"removed": [], "retention": "", **_read(settings, "retention")}


def current(settings: Settings, now: float) -> dict[str, Any]:
    """Return the status. `state` is the worst that applies."""
    every, newest = interval(settings.every), _read(settings, "newest") or None
    is_running, is_held = store.is_taking(settings), store.is_held(settings)
    failure = _read(settings, "attempt").get("before" if is_running else "failure")
    since = newest["taken"] if newest else _first_start(settings, now)
    is_old = every is not None and now - since > max(2 * every, _LEAST_OLD_SECONDS)
    if 0 <= now - _first_start(settings, now) < _LEAST_OLD_SECONDS:  # a restored admin node has missed no backup
        is_old = False
    damage, archives, read = store.damage(settings).text, summaries.every(settings, now), last_round(settings)
    states = {
        "held": is_held,
        "failed": failure,
        "damaged": damage,
        "old": is_old,
        "none": not newest,
        "incomplete": newest and newest["missing"],
        "late": any(each["late"] for each in archives.values()),
    }
    found = {
        "state": next((state for state, applies in states.items() if applies), "ok"),
        "writes": True,
        "destination": settings.destination,
        "every": settings.every,
        "every_seconds": every or 0,
        "running": is_running,
        "hold": is_held,
        "old": is_old,
        "newest": newest,
        "failure": failure,
        "retention": last_retention(settings)["retention"] or _read(settings, "merge").get("problem", ""),
        "archives": archives,
        "damage": damage,
        "unread": (read.problem or "it is catching up") if settings.read_back and read.is_late(now) else "",
        "of_own": _of_own(settings, now) if settings.is_own else [],
        "stay": settings.own_folder if arrival.stay(settings) else "",
    }
    return found if lease.term(settings) else found | _of_standby(settings)


def _of_standby(settings: Settings) -> dict[str, Any]:
    """Return what replaces the judgements that only the writer can make."""
    neutral: dict[str, Any] = {"old": False, "failure": None, "retention": "", "archives": {}, "unread": ""}
    is_ready = not settings.is_second or admin_files.exist(settings)
    return {"state": "standby", "writes": False, "next": lease.is_next(settings), "ready": is_ready, **neutral}


def _of_own(settings: Settings, now: float) -> list[str]:
    """Return the problems of backups on the environment's own machines."""
    copy = second_copy(settings)
    problems = [copy["problem"]] if copy.get("problem") and now - copy["since"] > _LATE_COPY_SECONDS else []
    if now - _read(settings, "bound").get("at", 0) < _BOUND_SECONDS:
        problems.append("the backups have reached the bound of their space, so older ones were removed early")
    return problems


def is_due(settings: Settings, now: float) -> bool:
    """Return whether the schedule takes a backup now. A record from the future does not stop it."""
    status = current(settings, now)
    every = status["every_seconds"]
    if not every or status["running"] or status["hold"]:
        return False
    if status["failure"]:
        since, wait = status["failure"]["at"], min(every, PAUSE_SECONDS)
    elif status["newest"]:
        since, wait = status["newest"]["taken"], 0 if status["newest"].get("draft") else every  # its writer is lost
    else:
        since, wait = 0, 0
    is_settled = abs(now - _first_start(settings, now)) >= min(every, PAUSE_SECONDS)
    return is_settled and bool(abs(now - since) >= wait)


def _first_start(settings: Settings, now: float) -> float:
    if not (first := _read(settings, "first")):
        _write(settings, "first", first := {"at": now})
    return float(first["at"])


def _failure(error: BackupError) -> dict[str, Any]:
    return {"at": time.time(), "kind": error.kind, "message": str(error), "next_step": error.next_step}


def _read(settings: Settings, name: str) -> dict[str, Any]:
    return _document(store.records(settings) / f"{name}.json")


def _document(path: Path) -> dict[str, Any]:
    try:
        return dict(json.loads(path.read_bytes()))
    except FileNotFoundError:
        return {}
    except (ValueError, TypeError) as error:  # it must not stop the schedule, which writes it anew
        log.warning("%s is damaged: %s", path, error)
        return {}


def _write(settings: Settings, name: str, document: dict[str, Any]) -> None:
    atomic.write(store.records(settings) / f"{name}.json", json.dumps(document))
