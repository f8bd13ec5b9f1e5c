"""Run PostgreSQL. The role `app` owns the database `app`; the superuser can connect only inside the container."""

from __future__ import annotations

import re
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import BinaryIO

from .archive import flushing, recovery
from .archive.spool import SEGMENT_BYTES
from .content import Content
from .engine import LIVE, Engine, FailedError, Words, answers, ending, reply, run
from .folders import UNFINISHED, delete
from .health.disk import LEAST
from .imports import postgres_archive, postgres_folder
from .imports.postgres_sql import PostgresSql, check_end

_ACCESS = "local all all trust\nlocal replication all trust\nhost all all all scram-sha-256\n"
_STRICT = ("--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1")
_DATABASES = "SELECT datname FROM pg_database WHERE datname <> 'postgres' AND NOT datistemplate"
_TABLES = """SELECT oid::regclass FROM pg_class c WHERE relkind = 'r' AND relpersistence <> 't'
AND relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema')
AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')"""
# Only a superuser may get these, and `app` is one during an import.
_OF_SUPERUSERS = """SELECT 1 FROM pg_shdepend JOIN pg_roles r ON r.oid = refobjid WHERE rolname = 'app' AND NOT rolsuper
AND deptype = 'o' AND classid IN ('pg_event_trigger'::regclass, 'pg_foreign_data_wrapper'::regclass)"""
# A replica fires no event trigger, whose function `app` could change.
_OWN_SETTINGS = "-cdefault_transaction_read_only=off -cstatement_timeout=0 -csession_replication_role=replica"
# Without these, a statement and its locks outlast its client. A client whose host has died closes no connection.
_WATCH_CLIENTS = (
    "--client_connection_check_interval=2s",
    *("--tcp_keepalives_idle=60", "--tcp_keepalives_interval=10", "--tcp_keepalives_count=6"),
)


class Postgres(Engine):
    """See Engine."""

    stop_signal = signal.SIGINT  # SIGTERM would wait for all clients

    def create(self, folder: Path) -> None:
        self._empty(folder)
        self._alone(folder, "CREATE USER app\n" + ("" if self.sort else "CREATE DATABASE app OWNER app\n"))
        if self.sort:
            with self.private(folder) as place:
                self._add_databases(place)

    def server(self, folder: Path, place: Path) -> Words:
        # After a kill, these name a process id that another program may have now. Our own lock guards the folder.
        for stale in (folder / "postmaster.pid", place / ".s.PGSQL.5432.lock"):
            stale.unlink(missing_ok=True)
        words: Words = [self._program("postgres"), "-D", folder, "-k", place, "--jit=off", _archive_mode(folder)]
        if place != LIVE:
            return [
                *words,
                "--listen_addresses=",
                "--shared_buffers=16MB",
                "--autovacuum=off",
                "--synchronous_commit=off",
            ]
        self._alone(folder, f"ALTER USER app PASSWORD '{self.password}'\n")
        if self.further or self.extensions:
            with self.private(folder) as own:
                self._add_databases(own)
                self._offer_extensions(own)
        return [*words, "--listen_addresses=*", *self._live_options()]

    def _live_options(self) -> list[str]:
        # Docker's /dev/shm has 64 MiB, which is too little for parallel queries.
        memory = [f"--shared_buffers={self.memory // 4}MB", "--dynamic_shared_memory_type=sysv"]
        return [*_WATCH_CLIENTS, *memory, f"--archive_command={recovery.command('spool', '%p')}"]

    @contextmanager
    def running(self, folder: Path, place: Path, log: BinaryIO | None = None) -> Iterator[subprocess.Popen[bytes]]:
        archive = flushing.answering(folder, partial(self._ask, place), self._program("pg_waldump"))
        with super().running(folder, place, log) as server, archive if place == LIVE else nullcontext():
            yield server

    def is_ready(self, place: Path) -> bool:
        return answers(self._as("postgres", "pg_isready", place), b"accepting")

    def client(self, place: Path = LIVE) -> Words:
        return self._as("app", "psql", place)

    def export(self) -> None:
        form = "--create" if self.further else "--format=custom"  # an archive holds only one database
        for name in self.databases:
            run([*self._as("postgres", "pg_dump", LIVE), form, "--no-acl", name], shown=True)

    def load(self, dump: BinaryIO, folder: Path) -> Content:
        self.create(folder)
        archive = self._archive(dump, folder / "dump")
        sql = self._schema(archive) if archive else PostgresSql(dump, self.databases, self.version)
        with self.private(folder) as place:
            self._add_databases(place)
            self._check_extensions(place, sql.extensions)
            self._add_extensions(place, set(self.extensions) - sql.extensions)  # a dump may choose their schema
            self._ask(place, "ALTER USER app SUPERUSER")  # for extensions
            run([*self.client(place), *_STRICT], sql.preparation(for_archive=bool(archive)))
            if archive:
                self._restore(archive, place)
                delete(folder / "dump")
            else:
                self._execute(sql, place)
            self._ask(place, "ALTER USER app NOSUPERUSER")
            if others := set(self._ask(place, _DATABASES)) - set(self.databases):
                raise FailedError(f"the dump fills {min(others)} instead of `app`: write it with `pg_dump -Fc`")
            self._add_extensions(place, self.extensions)
            rows = {name: self._rows(name, place) for name in self.databases}
            return Content(rows, sql.notes(self.sort), sql.is_whole)

    def tables(self, database: str, place: Path, /) -> list[str]:
        return self._ask(place, _TABLES, database)

    def copy(self, folder: Path) -> None:
        _check_room(Path(self._ask(LIVE, "SHOW data_directory")[0]))
        with flushing.as_base(folder, partial(self._ask, LIVE)):
            run([*self._as("postgres", "pg_basebackup", LIVE), "--checkpoint=fast", "--no-sync", "-D", folder])

    def upgrade(self, old: Path, version: str, folder: Path, /) -> None:
        """Load a dump. Unlike pg_upgrade, this builds each index with the new system's order of texts."""
        former = replace(self, version=version)
        if not former._program("postgres").exists():
            raise FailedError(f"the data is of PostgreSQL {version}, which this image cannot read")
        self._empty(folder)
        with former.private(old) as source, self.private(folder) as target:
            promotes = bool(self._ask(source, _OF_SUPERUSERS))
            settings = _OWN_SETTINGS + (" -cevent_triggers=off" if int(self.version) >= 17 else "")  # also ALWAYS
            client = [*self._as("postgres", "psql", target), *_STRICT, f"--dbname=options='{settings}'"]
            with subprocess.Popen(self._as("postgres", "pg_dumpall", source), stdout=subprocess.PIPE) as dump:
                run(client, _with_own_roles(dump.stdout or (), promotes=promotes))
            if dump.returncode:
                raise FailedError(f"pg_dumpall {ending(dump.returncode)}")
            if promotes:
                self._ask(target, "ALTER USER app NOSUPERUSER")
            run([*self._as("postgres", "vacuumdb", target), "--all", "--analyze-only"])
        (folder / "postgresql.auto.conf").write_bytes((old / "postgresql.auto.conf").read_bytes())  # ALTER SYSTEM

    def _archive(self, dump: BinaryIO, unpacked: Path) -> BinaryIO | Path | None:
        """Return the file or folder for pg_restore, or None for SQL."""
        if not postgres_folder.is_folder(dump):
            return dump if postgres_archive.is_archive(dump) else None
        postgres_folder.unpack(dump, unpacked)
        postgres_archive.check_folder(unpacked, self.version)
        return unpacked

    def _reading(self, archive: BinaryIO | Path, *options: str) -> tuple[Words, Iterable[bytes]]:
        """Return the command and the input of pg_restore."""
        words: Words = [self._program("pg_restore"), "--no-owner", "--no-acl", "--no-tablespaces", *options]
        if isinstance(archive, Path):
            return [*words, archive], ()
        return words, postgres_archive.pieces(archive, self.version)

    def _schema(self, archive: BinaryIO | Path) -> PostgresSql:
        with tempfile.TemporaryFile() as schema, tempfile.TemporaryFile() as database:
            run(*self._reading(archive, "--schema-only", "--file=-"), into=schema)
            run(*self._reading(archive, "--create", "--use-list=/dev/null", "--file=-"), into=database)
            sql = PostgresSql(schema, self.databases, self.version)
            sql.describe(database)
            return sql

    def _restore(self, archive: BinaryIO | Path, place: Path) -> None:
        (place / "list").write_bytes(postgres_archive.wanted(reply(*self._reading(archive, "--list"))))
        login = (f"--host={place}", "--username=app", "--dbname=app")
        run(*self._reading(archive, *login, "--exit-on-error", f"--use-list={place}/list"))

    def _execute(self, sql: PostgresSql, place: Path) -> None:
        with tempfile.TemporaryFile() as output:  # with --file, errors name their line
            run([*self.client(place), *_STRICT, "--output=/dev/null", "--file=-"], sql.pieces(), into=output)
            check_end(output)

    def _rows(self, database: str, place: Path) -> dict[str, int]:
        tables = self.tables(database, place)
        sql = "".join(f"SELECT count(*) FROM ONLY {name};\n" for name in tables)  # noqa: S608 - the server quotes them
        return dict(zip(tables, map(int, self._ask(place, f"ANALYZE; {sql}", database)), strict=True))

    def _add_databases(self, place: Path) -> None:
        order = f"TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE '{self.sort}'" if self.sort else ""
        for name in sorted(set(self.databases) - set(self._ask(place, "SELECT datname FROM pg_database"))):
            if self.sort and f"{self.sort}-x-icu" not in self._ask(place, "SELECT collname FROM pg_collation"):
                raise FailedError(f"`sort: {self.sort}` is no language that PostgreSQL knows; examples: en, de-AT, sv")
            self._ask(place, f'CREATE DATABASE "{name}" OWNER app {order}')

    def _add_extensions(self, place: Path, extensions: Collection[str]) -> None:
        for database in self.databases:
            for name in extensions:
                self._ask(place, f'CREATE EXTENSION IF NOT EXISTS "{name}"', database)

    def _offer_extensions(self, place: Path) -> None:
        """Add them where that works. `app` can prevent it, and needs a running server to repair that."""
        for name in self.extensions:
            if name not in self._ask(place, "SELECT name FROM pg_available_extensions"):
                raise FailedError(f"this image lacks the extension {name}")
            for database in self.databases:
                try:
                    self._ask(place, f'CREATE EXTENSION IF NOT EXISTS "{name}"', database)
                except FailedError as error:
                    what = f"cannot add the extension {name} to {database}; the next start tries again"
                    print(f"warning: {what}: {error}", file=sys.stderr, flush=True)

    def _check_extensions(self, place: Path, needed: set[str]) -> None:
        if missing := sorted(needed - set(self._ask(place, "SELECT name FROM pg_available_extensions"))):
            advice = "`extensions` in utopia.yaml offers postgis and vector; leave others out of the dump"
            raise FailedError(f"the dump needs extensions that this server lacks: {', '.join(missing)}. {advice}")

    def _ask(self, place: Path, sql: str, database: str = "postgres") -> list[str]:
        """Return one column, as the superuser. The application's settings of the database do not apply."""
        settings = f"{_OWN_SETTINGS} -cclient_min_messages=warning -cclient_encoding=UTF8"
        login = f"--dbname=dbname={database} options='{settings} -csearch_path=public'"
        rows = reply([*self._as("postgres", "psql", place), *_STRICT, "-At0", login], [sql.encode()])
        return rows.decode().split("\0")[:-1]

    def _empty(self, folder: Path) -> None:
        options = ["--username=postgres", "--auth=trust", "--locale=C.UTF-8", "--data-checksums", "--no-sync"]
        run([self._program("initdb"), *options, folder])
        (folder / "pg_hba.conf").write_text(_ACCESS, encoding="ascii")

    def _alone(self, folder: Path, statements: str) -> None:
        """Run one statement per line without a server. None is logged."""
        quiet = ["--log_min_messages=fatal", "--log_min_error_statement=panic"]
        options = ["--exit_on_error=on", "--default_transaction_read_only=off", "--shared_buffers=16MB", *quiet]
        options.append(_archive_mode(folder))
        run([self._program("postgres"), "--single", "-D", folder, *options, "postgres"], [statements.encode()])

    def _as(self, user: str, name: str, place: Path) -> Words:
        return [self._program(name), "-h", place, "-U", user]

    def _program(self, name: str) -> Path:
        return Path("/usr/lib/postgresql", self.version, "bin", name)


def _check_room(live: Path) -> None:
    """Raise FailedError if a copy would fill the disk. The archive asks for its base again and again."""
    needed = LEAST + SEGMENT_BYTES
    for file in live.glob("base/[0-9]*/[0-9]*"):
        is_unlogged = file.with_name(f"{re.split('[._]', file.name)[0]}_init").exists()  # no copy has its rows
        with suppress(FileNotFoundError):  # dropped meanwhile
            needed += 0 if is_unlogged else file.stat().st_blocks * 512
    if (free := shutil.disk_usage(live).free) < needed:
        what = f"a copy needs at least {needed >> 20} MiB, but the disk has {free >> 20} MiB free"
        raise FailedError(f"{what}; ask an operator to free space, or move the database")


def _archive_mode(folder: Path) -> str:
    """Return the option with which no process deletes a segment that the live server has not archived yet.

    In the configuration file, it would outlast a rollback to an image without the command, and fill the disk.
    """
    return f"--archive_mode={'off' if folder.name == UNFINISHED else 'on'}"


def _with_own_roles(dump: Iterable[bytes], *, promotes: bool) -> Iterator[bytes]:
    """Leave out the role that exists already. `promotes`: make `app` a superuser before the first database.

    A later line with the same text is a row of a table.
    """
    lines = iter(dump)
    for line in lines:
        if line.startswith(b"\\connect "):
            yield (b"ALTER USER app SUPERUSER;\n" if promotes else b"") + line
            break
        if line != b"CREATE ROLE postgres;\n":
            yield line
    yield from lines
