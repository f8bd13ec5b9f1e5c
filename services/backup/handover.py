"""Keep each of two services ready to replace the other. Each requests what the other knows, every few seconds."""

from __future__ import annotations

import contextlib
import hmac
import json
import logging
import socket
import threading
from collections.abc import Callable, Iterator
from dataclasses import asdict
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any

from services.backup import admin_files, lease, removals, restic_locks, status, store
from services.backup.archive import places, summaries
from services.backup.damage import copies, record
from services.backup.own import arrival
from services.backup.settings import Settings
from utopia_lib.backups import states
from utopia_lib.backups.batches import Batches
from utopia_lib.backups.errors import BackupError, BusyError, NoRepositoryError
from utopia_lib.http import trust
from utopia_lib.http.blocking import Connection

log = logging.getLogger(__name__)
PATH = "/v1/handover"
ASK_SECONDS = 5.0
_CONNECT_SECONDS, _SILENT_SECONDS = 5.0, 30.0
_LIST_SECONDS = 300.0


def proof(settings: Settings) -> str:
    """Return the header that only a service of this destination can compute. Other programs have the node's key too."""
    password = Path(settings.password_file).read_bytes().strip()
    return f"Bearer {hmac.new(password, store.records(settings).name.encode(), 'sha256').hexdigest()}"


def offer(settings: Settings, known_files: str) -> dict[str, Any]:
    """Return what the other service needs. `known_files`: the digest of its copy. Raise BackupError or OSError."""
    found = {
        "writes": bool(lease.term(settings)),
        "host": socket.gethostname(),
        "rests": _rests(settings),
        "damage": asdict(store.damage(settings)),
        **status.progress(settings),
    }
    if settings.is_second:
        return found
    if arrival.is_due(settings):  # the other would start a new repository there
        raise BusyError("the earlier backups are not at the destination yet")
    files = admin_files.packed(settings)
    return found | {"hold": store.is_held(settings), "files": "" if admin_files.digest(files) == known_files else files}


def _rests(settings: Settings) -> bool:
    """Return whether we run no restic, and may start none. Each that writes has one of these locks to its end."""
    if lease.term(settings):
        return False
    try:
        with store.lock(settings, store.USE, seconds=0), store.lock(settings, places.RECENT, seconds=0):
            return True
    except BusyError:
        return False


def ask(settings: Settings) -> None:
    """Take over what the other service knows. Raise OSError."""
    term = lease.term(settings)  # before the request: an older answer may be from before the other's last term
    tls = trust.with_login(settings.ca, settings.certificate, settings.key)
    path = f"{PATH}?files={admin_files.digest(admin_files.read(settings))}"
    with Connection(f"https://{settings.peer}", _CONNECT_SECONDS, silence=_SILENT_SECONDS, tls=tls) as other:
        answer = other.ask("GET", path, headers={"Authorization": proof(settings)})
        content = answer.read()
    if answer.status != HTTPStatus.OK:
        if answer.status in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):  # it may write without an election
            admin_files.keep(settings, "")
        raise OSError(f"it answers {answer.status} {content[:300].decode(errors='replace')}")
    found = json.loads(content)
    restic_locks.note_peer(settings, found["host"], term, rests=found["rests"])
    if settings.is_second:
        store.set_hold(settings, is_wanted=found["hold"])
    if not lease.term(settings):
        status.adopt(settings, found)
        # The admin node's service learns our findings before it writes, so its record is the whole one.
        record.adopt(
            store.records(settings), record.Damage(**found["damage"]), is_whole=settings.is_second and found["writes"]
        )
    if found.get("files"):  # last, because it lets us stand for election
        admin_files.keep(settings, found["files"])


def begin_term(settings: Settings) -> None:
    """Distrust each record that another writer may have outdated."""
    copies.expect_none(store.records(settings), but=store.damage(settings).lost)
    summaries.keep_only(settings, ())
    removals.note_absence(settings)
    status.forget_attempts(settings)
    store.note_change(settings)


@contextlib.contextmanager
def following(settings: Settings) -> Iterator[None]:
    """Follow the other service and the destination meanwhile. The threads may be cut off anywhere."""
    stop = threading.Event()
    for what, work, seconds in (
        (f"the backup service at {settings.peer}", partial(ask, settings), ASK_SECONDS),
        ("the destination", partial(_fill_caches, settings), _LIST_SECONDS),
    ):
        threading.Thread(target=_repeat, args=(what, work, seconds, stop), daemon=True).start()
    try:
        yield
    finally:
        stop.set()


def _repeat(what: str, work: Callable[[], None], seconds: float, stop: threading.Event) -> None:
    pause, logged = 0.0, ""
    while not stop.wait(pause):
        pause, problem = seconds, ""
        try:
            work()
        except (BackupError, OSError) as error:
            if (problem := str(error)) != logged:
                log.warning("cannot follow %s: %s", what, problem)
        except Exception:  # the thread must go on
            log.exception("cannot follow %s", what)
        logged = problem


def _fill_caches(settings: Settings) -> None:
    """Copy the new manifests. Each costs a run of restic, for which a restore after a loss must not wait."""
    if lease.term(settings):
        return
    with contextlib.suppress(NoRepositoryError):  # the writer creates it, or reports its loss
        catalogue = store.glance(settings)
        states.streams(catalogue, settings.lineage)
        Batches(catalogue, settings.lineage)
        store.keep_manifests(settings, catalogue.tags)
