"""Probe PostgreSQL, and stop its writes before it has no space for its WAL: that would end all sessions."""

from __future__ import annotations

import os
import signal
import time
from contextlib import suppress
from pathlib import Path
from typing import ClassVar

from ..engine import LIVE
from . import blocking, queries
from .postgres_session import Session, opened
from .probe import MEMORY, SLOW, Cause, Probe, RefusedError, Sample

PROTECTION = MEMORY / "database-full.conf"  # outside the data, so that no backup or move keeps it
_SETTING = "default_transaction_read_only"
_READ_ONLY, _STARTING = "25006", "57P03"
_CLIENTS = "FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
_SAMPLE = f"""SELECT count(*), current_setting('config_file'),
current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int {_CLIENTS};
SELECT query, extract(epoch FROM now() - query_start) {_CLIENTS}
AND usename <> 'postgres' AND state = 'active' AND query_start < now() - interval '{SLOW} s'"""  # noqa: S608 - constants
# Programs wait for advisory locks on purpose, and CREATE INDEX CONCURRENTLY waits for `virtualxid` without harm.
_WAITING = "FROM pg_locks WHERE NOT granted AND locktype NOT IN ('advisory', 'virtualxid')"
_LONG = f"SELECT pid {_WAITING} AND waitstart < now() - interval '{blocking.LONG} s'"
_WAITS = f"SELECT pid, unnest(pg_blocking_pids(pid)) {_WAITING}"
_SESSION = """SELECT coalesce(extract(epoch FROM now() - xact_start), 0), query, state, usename
FROM pg_stat_activity WHERE pid = {:d}"""
_STATE = """SELECT pg_is_in_recovery(), current_setting('transaction_read_only'), pg_conf_load_time(),
pg_snapshot_xmax(pg_current_snapshot()), EXISTS (SELECT FROM pg_stat_activity WHERE backend_xid IS NOT NULL)"""
_COMMIT = "SELECT pg_current_xact_id(), pg_logical_emit_message(true, 'utopia-health', '')"  # WAL, but no table
_RESETS = """SELECT format('ALTER ROLE %s %s RESET default_transaction_read_only',
coalesce(nullif(setrole, 0)::regrole::text, 'ALL'), 'IN DATABASE ' || quote_ident(datname))
FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase WHERE setrole IN (0, 'app'::regrole)"""


class PostgresProbe(Probe):
    """See Probe."""

    causes: ClassVar = {
        "53100": Cause.DISK_FULL,
        "53300": Cause.CONNECTIONS,
        "28P01": Cause.PASSWORD,
        _READ_ONLY: Cause.READ_ONLY,
        **dict.fromkeys(("57P01", "57P02", _STARTING), Cause.RECOVERY),
    }
    reserve = 64 << 20  # four segments of WAL
    _committed = ("", 0)  # when the settings were loaded, and the transaction that follows the probe's last one

    def sample(self) -> Sample:
        with opened() as session:
            (used, settings, most), *slow = session.rows(_SAMPLE)
            blocker = _blocker(session)
        self._include_protection(Path(settings))
        found = [(queries.without_values(sql, queries.POSTGRES), float(took), time.time()) for sql, took in slow]
        return Sample(int(used), int(most), found, blocker)

    def connect(self) -> None:
        with opened(self._password) as session:
            session.rows("SELECT 1")

    def commit(self) -> None:
        """Write no WAL while nothing has changed since the last commit: each minute would add to the archive."""
        with opened(self._password) as session:
            [[recovers, read_only, loaded, following, writes]] = session.rows(_STATE)
            if recovers == "t" or read_only == "on":
                raise RefusedError(_STARTING if recovers == "t" else _READ_ONLY)
            if writes == "t" or (loaded, int(following)) != self._committed:
                self._committed = (loaded, int(session.rows(_COMMIT)[0][0]) + 1)

    def disconnect(self) -> int:
        with opened() as session:
            return len(session.rows(f"SELECT pg_terminate_backend(pid) {_CLIENTS} AND usename <> 'postgres'"))

    def allow_writes(self) -> None:
        with opened() as session:
            for [sql] in (*session.rows(_RESETS), [f"ALTER SYSTEM RESET {_SETTING}"], ["SELECT pg_reload_conf()"]):
                session.rows(sql)

    def protect(self, *, full: bool) -> None:
        is_change = PROTECTION.exists()
        PROTECTION.write_text(f"{_SETTING} = on\n" if full else "", encoding="ascii")
        if is_change:
            _reload()

    def _include_protection(self, settings: Path, /) -> None:
        line, text = f"\ninclude_if_exists = '{PROTECTION}'\n".encode(), settings.read_bytes()
        if line not in text:
            with (draft := settings.with_name("pgsql_tmp.conf")).open("wb") as file:  # backups skip this name
                file.write(text + line)
                file.flush()
                os.fsync(file.fileno())
            draft.replace(settings)
            _reload()


def _blocker(session: Session) -> blocking.Blocker | None:
    long = {pid for [pid] in session.rows(_LONG)}
    found = blocking.head(((waiter, holder) for waiter, holder in session.rows(_WAITS)), long) if long else None
    if found is None:
        return None
    pid, waiting = int(found[0]), found[1]
    for took, sql, state, user in session.rows(_SESSION.format(pid)):
        query, is_idle = queries.without_values(sql, queries.POSTGRES), state.startswith("idle")
        return blocking.Blocker(waiting, pid, max(0.0, float(took)), query, is_idle, user != "app")
    return None  # it has just ended


def _reload() -> None:
    with suppress(FileNotFoundError, ProcessLookupError, IndexError):  # the next server reads the file at its start
        os.kill(int((LIVE / ".s.PGSQL.5432.lock").read_bytes().split()[0]), signal.SIGHUP)
