"""Keep a file about each database on the admin node, and judge it without asking the destination.

The lag is computed when the file is read, so it also grows if the work hangs.
"""

from __future__ import annotations

import itertools
import json
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Any

from services.backup import lease, store
from services.backup.damage import record
from services.backup.settings import Settings
from utopia_lib.backups import chains, states
from utopia_lib.backups.manifest import Stream
from utopia_lib.base import atomic

ARCHIVING, WAITING, STOPPED, OLD, NONE = "archiving", "waiting", "stopped", "old", "none"
LATE_SECONDS, GAP_SECONDS = 180, 3600
_EMPTY: dict[str, Any] = {"state": NONE, "periods": [], "saved": None, "problem": "", "since": 0, "gap_at": 0}


def of_saved(found: Sequence[chains.Chain], streams: Sequence[Stream]) -> dict[str, Any]:
    """Return the part of a summary that describes the destination."""
    newest = states.latest(found, streams)
    return {"periods": chains.periods(found), "saved": newest and newest.at}


def note(settings: Settings, app: str, now: float, **changes: Any) -> None:
    """Change the summary of TEAM/NAME. Each has one writer."""
    before = _read(path := _path(settings, app))
    if before["state"] in (STOPPED, OLD) and changes.get("state") in (ARCHIVING, WAITING):
        changes["resumed"] = now
    if (after := {**before, "since": before["since"] or now, **changes}) != before:
        atomic.write(path, json.dumps(after), durable=False)


def keep_only(settings: Settings, apps: Collection[str]) -> None:
    """Forget the databases that were removed."""
    for app in set(_names(settings)) - set(apps):
        _path(settings, app).unlink(missing_ok=True)


def one(settings: Settings, app: str, now: float, **saved: Any) -> dict[str, Any]:
    """Return what the consoles get. `saved` replaces that part. The files of a standby are out of date."""
    found = (_read(_path(settings, app)) if lease.term(settings) else _EMPTY) | saved
    start = max(found["saved"] or found["since"], found.get("resumed", 0))
    lag = max(0, int(now - start)) if found["state"] in (ARCHIVING, WAITING) else None
    pairs = itertools.pairwise(found["periods"])
    return {
        **{key: found[key] for key in ("state", "periods", "saved", "problem")},
        "gaps": [{"from": old["until"], "until": new["from"]} for old, new in pairs if new["from"] > old["until"] + 1],
        "lag": lag,
        "late": (lag or 0) > LATE_SECONDS,
        "gap": now - found["gap_at"] < GAP_SECONDS,
        **({"doubt": record.DOUBT} if store.damage(settings).found else {}),
    }


def every(settings: Settings, now: float) -> dict[str, dict[str, Any]]:
    """Return the state of each PostgreSQL, for operators."""
    found = ((app, one(settings, app, now)) for app in _names(settings))
    keys = ("state", "lag", "late", "gap", "problem")
    return {app: {key: each[key] for key in keys} for app, each in found if each["state"] != NONE}


def _names(settings: Settings) -> list[str]:
    files = store.records(settings).glob("archive-*.json")
    return sorted(each.stem.removeprefix("archive-").replace(":", "/") for each in files)


def _path(settings: Settings, app: str) -> Path:
    return store.records(settings) / f"archive-{app.replace('/', ':')}.json"


def _read(path: Path) -> dict[str, Any]:
    try:
        return {**_EMPTY, **json.loads(path.read_bytes())}
    except (FileNotFoundError, ValueError):  # empty after a power cut; the next visit writes it anew
        return dict(_EMPTY)
