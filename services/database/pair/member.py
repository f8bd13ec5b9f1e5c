"""Give Patroni a folder that belongs to the pair, and keep the first member's settings in force.

The record `pair` has the id of the pair. A member starts Patroni only on a folder with this id. It gets one by a copy
from the primary, or because the console has taken its `offer` for the id of a new pair.
"""

from __future__ import annotations

import hmac
import json
import os
import secrets
import select
import socket
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path

from .. import serving, upgrades
from ..archive import recovery
from ..engine import FailedError
from ..folders import Folders, version_of
from ..health.probe import MEMORY
from . import patroni
from .patroni import PRIMARY, STANDBY, STARTING, Patroni
from .promoting import LED, PAIR, write
from .server import SIGNAL, Server
from .store import Access, Records, Store

READY = MEMORY / "database-ready"  # while it exists, the scheduler's check passes
_APPLIED = "applied"  # beside the folders: a digest of the settings that the first member has last put in force
_RELEASE = "MARATHON_APP_LABEL_UTOPIA_RELEASE"  # a restart, a drain and a reboot keep it
_TURN_SECONDS, _LEAVING_SECONDS = 1.0, 180.0
_ABSENT_SECONDS, _STUCK_SECONDS = 30.0, 60.0  # while the store answers


class Member:
    """`names`: of both members. The first is the database's own application, and only it knows the settings."""

    def __init__(self, server: Server, folders: Folders, access: Access, name: str, names: list[str]) -> None:
        self._server, self._folders, self._access, self._store = server, folders, access, Store(access)
        self._name, self._is_first = name, name == names[0]
        [self._other] = set(names) - {name}
        self.patroni: Patroni | None = None
        self.changed = threading.Event()
        self._offer, self._said, self._seen = secrets.token_hex(8), "", Records()
        self._is_settled = False  # this run has been the primary, and has done what a primary must do
        self._request: tuple[Path, bytes, float] | None = None  # of `database use`: folder, client, and its end
        self._result = ""  # of that request, until a primary runs again

    def serve(self, mark: str) -> None:
        """Run until a signal comes. Raise FailedError."""
        folders = self._folders
        with folders.locked("server"), serving.listening() as control:
            recovery.finish(folders, self._server.memory)
            while True:
                folder = self._admitted(mark)
                upgrades.note_use(folders, folder, mark)
                if self._run(folder, control) and self._request:
                    self._result = serving.switched(self._server, folders, self._request[0])

    # -- without a server ----------------------------------------------------------------------------------------

    def _admitted(self, mark: str) -> Path:
        """Wait until the folder in use belongs to the pair, and return it."""
        while True:
            if (seen := self._read()) is not None:
                pair = seen.part("pair", "id")
                if pair == self._offer:
                    self._found(mark)
                is_admitted = bool(pair) and pair == self._pair()
                if self._tell(seen, waits=not is_admitted) and is_admitted:
                    return self._folders.history()[-1]
                if pair and seen.get("leader") == self._other and self._cloned(pair):
                    continue
                self._say("This member waits for the console, or for the primary.")
            time.sleep(_TURN_SECONDS / 2)

    def _found(self, mark: str) -> None:
        """Make the own data that of a new pair."""
        folder = serving.opened(self._server, self._folders, mark)
        self._store.put("initialize", self._server.system_id(folder))
        write(folder / PAIR, self._offer)
        self._offer = secrets.token_hex(8)

    def _cloned(self, pair: str, running: Patroni | None = None) -> bool:
        """Use a copy of the primary from now on, if that works. Only a folder of the same pair is deleted."""
        folders, is_outdated = self._folders, self._pair() == pair
        self._say(f"Copying the data of {self._other}.")
        try:
            with folders.locked("change"), folders.unfinished() as new:
                self._server.clone(self._other, self._password(pair), new)
                if (running and running.role != STARTING) or (new / PAIR).read_text(encoding="ascii") != pair:
                    return False
                if running:
                    running.stop()
                seen = self._store.read()
                if seen.get("leader") != self._other or (running and seen.part("sync", "sync_standby")):
                    return False  # the old folder may have rows that the copy lacks
                old = folders.history()[-1:]
                folders.use(folders.finish(new, self._server.version))
                if is_outdated:
                    old[0].rename(new)
        except (FailedError, OSError) as error:
            print(f"warning: cannot copy the data of {self._other}: {error}", file=sys.stderr, flush=True)
            time.sleep(2 * _TURN_SECONDS)
            return False
        return True

    # -- with a server -------------------------------------------------------------------------------------------

    def _run(self, folder: Path, control: socket.socket) -> bool:
        """Run Patroni while the folder belongs to the pair. Return whether it has ended for `database use`."""
        pair, self._is_settled = self._pair(), False
        self.patroni = running = Patroni(folder, self._note_role)
        try:
            running.start(self._server, self._access, self._name, self._password(pair), trusts_probe=not self._is_first)
            with self._server.archiving(folder):
                return self._follow(running, pair, control)
        finally:
            if running.role == PRIMARY:
                with suppress(FailedError):  # the shutdown writes it, too
                    self._server.checkpoint()
            running.stop()
            if self._seen.part("sync", "leader") == self._name:  # it has all rows, so it may run without Patroni
                (folder / SIGNAL).unlink(missing_ok=True)

    def _follow(self, running: Patroni, pair: str, control: socket.socket) -> bool:
        absent = stuck = 0.0
        folder = self._folders.history()[-1]
        while absent < _ABSENT_SECONDS:  # Patroni never trusts a store that was emptied under it
            running.check()
            if not (folder / PAIR).exists():
                raise FailedError(f"{folder.name} was emptied")
            if running.role == PRIMARY and not self._is_settled:
                self._settle(pair)
            turn = _TURN_SECONDS if self._is_settled or running.role == STANDBY else _TURN_SECONDS / 2
            is_leaving = self._is_requested(control, turn)
            if (seen := self._read()) is None or not self._tell(seen, leaving=is_leaving):
                continue
            if is_leaving and seen.part("pair", "alone") and not seen.part("pair", "id"):
                return True
            if seen.part("pair", "id") not in (None, "", pair):
                break
            follows = seen.get("leader") == self._other and seen.part("pair", "id") == pair
            if follows and running.role == STANDBY and not self._is_applied() and seen.get("failover") in (None, "{}"):
                self._put("failover", {"leader": self._other, "member": self._name})
            absent = absent + turn if seen.part("pair", "id") and f"members/{self._name}" not in seen else 0
            stuck = stuck + turn if follows and running.role == STARTING else 0
            if stuck > _STUCK_SECONDS:  # the primary no longer has the WAL that it needs, or pg_rewind has failed
                self._cloned(pair, running)
                stuck = 0
                if running.is_stopped:
                    break
        return False

    def _settle(self, pair: str) -> None:
        self._server.admit_standby(self._password(pair))
        if self._is_first:
            self._server.apply_settings()
            if not self._is_applied():
                write(self._folders.root / _APPLIED, self._settings())
        self._is_settled = True
        self._note_role()

    def _note_role(self) -> None:
        role = self.patroni.role if self.patroni else STARTING
        if (role == PRIMARY and self._is_settled) or (role == STANDBY and self._is_applied()):
            READY.touch()
        else:
            READY.unlink(missing_ok=True)
        self.changed.set()

    def _is_requested(self, control: socket.socket, seconds: float) -> bool:
        """Wait this long for `database use`. Return whether one waits for the twin to leave."""
        if self._result:
            if self._is_settled:
                self._answer(control, self._result)
        elif self._request and time.monotonic() > self._request[2]:
            self._answer(control, "the standby did not leave in time; see `utopia database list`")
        if select.select([] if self._request else [control], [], [], seconds)[0]:
            name, client = control.recvfrom(256)
            self._request = self._folders.root / name.decode(), client, time.monotonic() + _LEAVING_SECONDS
            if not self._is_first:
                self._answer(control, f"only {self._other} can switch to another folder")
        return bool(self._request) and not self._result

    def _answer(self, control: socket.socket, text: str) -> None:
        if self._request:
            serving.answer(control, self._request[1], text)
        self._request, self._result = None, ""

    # -- facts ---------------------------------------------------------------------------------------------------

    def _pair(self) -> str:
        """Return the id in the folder in use. One of another version needs a new pair."""
        for folder in self._folders.history()[-1:]:
            if version_of(folder) == self._server.version:
                return _text(folder / PAIR)
        return ""

    def _password(self, subject: str) -> str:
        return hmac.digest(self._access.password.encode(), subject.encode(), "sha256").hex()

    def _settings(self) -> str:
        """Return their digest. It includes the release, which the twin must follow as the standby, without a switch."""
        server = self._server
        return self._password(json.dumps([server.password, server.further, server.extensions, os.getenv(_RELEASE)]))

    def _is_applied(self) -> bool:
        """Return whether the pair has this member's settings. Otherwise it must become the primary to apply them."""
        return not self._is_first or _text(self._folders.root / _APPLIED) == self._settings()

    def _read(self) -> Records | None:
        asked = time.time()
        try:
            self._seen = self._store.read()
        except OSError as error:
            self._say(f"warning: {error}", topic="store")
            time.sleep(_TURN_SECONDS / 2)
            return None
        if self._seen.get("leader") == self._name:
            with suppress(OSError):  # with an older time, the archive only claims less
                os.utime(self._folders.root / LED, (asked, asked))
        return self._seen

    def _tell(self, seen: Records, *, waits: bool = False, leaving: bool = False) -> bool:
        """Bring this member's records up to date, and return whether they are."""
        pair, led = self._pair(), _text(self._folders.root / LED).split()
        state = {
            "id": pair,
            "offer": self._offer,
            "led": int(led[1]) if led[:1] == [pair] else 0,
            "has_data": bool(self._folders.history()),
            "has_more": len(self._folders.kept()) > 1,
            "waits": waits,
            "leaving": leaving,
        }
        wanted = {f"states/{self._name}": state} | ({} if "config" in seen else {"config": patroni.SHARED})
        return all(seen.get(key) == json.dumps(value) or self._put(key, value) for key, value in wanted.items())

    def _put(self, key: str, value: object) -> bool:
        try:
            self._store.put(key, json.dumps(value))
        except OSError as error:
            self._say(f"warning: {error}", topic="store")
            return False
        return True

    def _say(self, text: str, topic: str = "") -> None:
        if (topic or text) != self._said:
            self._said = topic or text
            print(text, flush=True)


def _text(file: Path) -> str:
    try:
        return file.read_text(encoding="ascii")
    except FileNotFoundError:
        return ""
