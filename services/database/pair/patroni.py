"""Configure, run and watch Patroni."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

from ..engine import LIVE, FailedError, ending
from ..health.probe import MEMORY
from . import promoting
from .server import ROLE, Server
from .store import Access

PRIMARY, STANDBY, BEHIND, STARTING = "primary", "standby", "behind", "starting"  # STANDBY has each confirmed row
PORT = 8008
# For the store, from which both members take it.
SHARED = {
    "ttl": 20,  # the least that Patroni allows
    "loop_wait": 2,
    "retry_timeout": 9,
    "synchronous_mode": True,  # not strict: the primary drops a lost standby, which then cannot be promoted
    "failsafe_mode": True,
    "maximum_lag_on_failover": 1 << 62,  # a synchronous standby lacks only what no client was promised
    "primary_start_timeout": 15,
    "max_timelines_history": 3,  # each read of the records counts against the store's budget
    "postgresql": {"use_slots": False, "use_pg_rewind": True, "parameters": {"wal_keep_size": "256MB"}},
}
_FOLDER = MEMORY / "patroni"  # has passwords, and is writable while the disk is full
_SILENT_SECONDS = 12.0  # less than `ttl`, counted from Patroni's last turn


class Patroni:
    """One run on one folder. `changed` is called from another thread after each new `role`."""

    def __init__(self, folder: Path, changed: Callable[[], None]) -> None:
        self.role, self.timeline = STARTING, 0
        self._folder, self._changed, self._ended = folder, changed, threading.Event()
        self._process: subprocess.Popen[bytes] | None = None
        self._is_silent = False

    def start(self, server: Server, access: Access, name: str, password: str, *, trusts_probe: bool) -> None:
        """Start it. `password`: of this pair. `trusts_probe`: this member does not know the applications' password."""
        _FOLDER.mkdir(exist_ok=True)
        login = {"username": ROLE, "password": password}
        store = {"hosts": access.hosts, "protocol": "https", "cacert": str(_FOLDER / "ca.crt")}
        settings = {
            "name": name,
            "namespace": access.namespace,
            "scope": access.scope,
            "log": {"level": "WARNING", "traceback_level": "DEBUG", "format": "Patroni: %(levelname)s: %(message)s"},
            "etcd3": {**store, "username": access.user, "password": access.password},
            "restapi": {"listen": f"0.0.0.0:{PORT}", "connect_address": f"{name}:{PORT}", "authentication": login},
            "watchdog": {"mode": "off"},
            "postgresql": {
                "listen": "0.0.0.0:5432",
                "connect_address": f"{name}:5432",
                "bin_dir": str(server.programs),
                "data_dir": str(self._folder),
                "config_dir": str(_FOLDER),
                "custom_conf": str(_FOLDER / "ours.conf"),
                "pgpass": str(_FOLDER / "pgpass"),
                "use_unix_socket": True,
                "use_unix_socket_repl": True,
                "parameters": {"unix_socket_directories": str(LIVE)},
                "authentication": {"superuser": {"username": "postgres"}, "replication": login, "rewind": login},
                "pg_hba": [
                    *(f"local {database} all trust" for database in ("all", "replication")),
                    *(["host app app 127.0.0.1/32 trust"] if trusts_probe else []),
                    f"host replication {ROLE} all scram-sha-256",
                    "host all all all scram-sha-256",
                ],
                "create_replica_methods": ["false"],  # and no `bootstrap`: Patroni never fills or empties a folder
                "pre_promote": shlex.join([sys.executable, "-IS", promoting.__file__]),
            },
        }
        files = {"patroni.yml": json.dumps(settings), "ca.crt": access.ca, "ours.conf": server.settings(self._folder)}
        # The recovery from a crash reads these before Patroni writes them.
        files |= {"postgresql.conf": "include 'ours.conf'\n", "pg_hba.conf": "", "pg_ident.conf": ""}
        for file, text in files.items():
            (_FOLDER / file).write_text(text, encoding="utf-8")
        for stale in (self._folder / "postmaster.pid", LIVE / ".s.PGSQL.5432.lock"):  # as for a single server
            stale.unlink(missing_ok=True)
        self._process = subprocess.Popen(
            ["patroni", _FOLDER / "patroni.yml"], stdin=subprocess.DEVNULL, cwd=self._folder, start_new_session=True
        )
        threading.Thread(target=self._watch, args=(self._process,), daemon=True).start()

    @property
    def is_stopped(self) -> bool:
        """Return whether `stop` was called."""
        return self._ended.is_set()

    def check(self) -> None:
        """Raise FailedError if it has exited."""
        if self._process and (status := self._process.poll()) is not None:
            raise FailedError("Patroni did not answer" if self._is_silent else f"Patroni {ending(status)}")

    def stop(self) -> None:
        """Stop it and its server. A primary hands over to its standby."""
        self._ended.set()
        if process := self._process:
            process.terminate()
            process.wait()
            self._process = None
            self._end_server()
        self._take(STARTING)

    def _watch(self, process: subprocess.Popen[bytes]) -> None:
        """Be the liveness probe that Patroni needs where it has no watchdog: no server may outlast its lease."""
        heard = None  # before its first answer, it waits for the store, and runs no server
        while not self._ended.wait(0.5 if self.role in (STARTING, BEHIND) else 1.0):
            if _get("/liveness") is not None:
                heard = time.monotonic()
                self._read(json.loads(_get("/patroni") or "{}"))
            elif self._ended.is_set():
                return
            elif process.poll() is not None or (heard and time.monotonic() - heard > _SILENT_SECONDS):
                print("Patroni does not work, so its server is stopped.", flush=True)
                self._is_silent = process.poll() is None
                process.kill()
                self._end_server()
                return

    def _read(self, status: dict[str, Any]) -> None:
        if not status or self._ended.is_set():
            return
        self.timeline = status.get("timeline") or 0
        if status["state"] == "running" and status["role"] == PRIMARY:
            self._take(PRIMARY)
        elif status.get("replication_state") == "streaming":
            self._take(STANDBY if status.get("sync_standby") else BEHIND)
        else:
            self._take(STARTING)

    def _take(self, role: str) -> None:
        if role != self.role:
            self.role = role
            print(f"Role: {role}", flush=True)
            self._changed()

    def _end_server(self) -> None:
        """End all sessions at once. Each confirmed commit is on the disk already."""
        with suppress(FileNotFoundError, ProcessLookupError, IndexError):  # it does not run
            os.kill(abs(int((self._folder / "postmaster.pid").read_bytes().split()[0])), signal.SIGQUIT)


def _get(path: str) -> bytes | None:
    connection = HTTPConnection("127.0.0.1", PORT, timeout=2)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.read() if answer.status == 200 else None
    except (OSError, HTTPException):
        return None
    finally:
        connection.close()
