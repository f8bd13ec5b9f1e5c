"""Run PostgreSQL. The role `app` owns the database `app`; the superuser can connect only inside the container."""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import BinaryIO

from .engine import LIVE, Engine, FailedError, Words, answers, check_whole, ending, ends, output_of, run

_ACCESS = "local all all trust\nlocal replication all trust\nhost all all all scram-sha-256\n"
_STRICT = ("--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1")
_OTHERS = "SELECT datname FROM pg_database WHERE datname NOT IN ('app', 'postgres') AND NOT datistemplate"


class Postgres(Engine):
    """See Engine."""

    stop_signal = signal.SIGINT  # SIGTERM would wait for all clients

    def create(self, folder: Path) -> None:
        self._empty(folder)
        self._alone(folder, "CREATE USER app\nCREATE DATABASE app OWNER app\n")

    def server(self, folder: Path, place: Path) -> Words:
        # After a kill, these name a process id that another program may have now. Our own lock guards the folder.
        for stale in (folder / "postmaster.pid", place / ".s.PGSQL.5432.lock"):
            stale.unlink(missing_ok=True)
        words: Words = [self._program("postgres"), "-D", folder, "-k", place, "--jit=off"]
        if place != LIVE:
            return [
                *words,
                "--listen_addresses=",
                "--shared_buffers=16MB",
                "--autovacuum=off",
                "--synchronous_commit=off",
            ]
        self._alone(folder, f"ALTER USER app PASSWORD '{self.password}'\n")
        # Docker's /dev/shm has 64 MiB, which is too little for parallel queries.
        memory = [f"--shared_buffers={self.memory // 4}MB", "--dynamic_shared_memory_type=sysv"]
        return [*words, "--listen_addresses=*", *memory]

    def is_ready(self, place: Path) -> bool:
        return answers(self._as("postgres", "pg_isready", place), b"accepting")

    def client(self, place: Path = LIVE) -> Words:
        return self._as("app", "psql", place)

    def export(self) -> None:
        run([*self._as("postgres", "pg_dump", LIVE), "--format=custom", "--no-acl", "app"], shown=True)

    def load(self, dump: BinaryIO, folder: Path) -> None:
        is_archive = ends(dump)[0].startswith(b"PGDMP")
        if not is_archive:
            check_whole(dump, [b"-- PostgreSQL database dump"], b"-- PostgreSQL database dump complete")
        self.create(folder)
        with self.private(folder) as place:
            admin = [*self._as("postgres", "psql", place), *_STRICT, "--dbname=app", "-Atc"]
            run([*admin, "ALTER USER app SUPERUSER"])  # for extensions
            restore = [*self._as("app", "pg_restore", place), "-d", "app", "--no-owner", "--no-acl", "--exit-on-error"]
            run(restore if is_archive else [*self.client(place), *_STRICT], iter(lambda: dump.read(1 << 16), b""))
            run([*admin, "ALTER USER app NOSUPERUSER; ANALYZE"])
            if others := output_of([*admin, _OTHERS]).split():
                raise FailedError(f"the dump fills {others[0]} instead of `app`: write it with `pg_dump -Fc`")

    def copy(self, folder: Path) -> None:
        run([*self._as("postgres", "pg_basebackup", LIVE), "--checkpoint=fast", "--no-sync", "-D", folder])

    def upgrade(self, old: Path, version: str, folder: Path, /) -> None:
        """Load a dump. Unlike pg_upgrade, this builds each index with the new system's order of texts."""
        former = replace(self, version=version)
        if not former._program("postgres").exists():
            raise FailedError(f"the data is of PostgreSQL {version}, which this image cannot read")
        self._empty(folder)
        with former.private(old) as source, self.private(folder) as target:
            with subprocess.Popen(self._as("postgres", "pg_dumpall", source), stdout=subprocess.PIPE) as dump:
                run([*self._as("postgres", "psql", target), *_STRICT], _without_superuser(dump.stdout or ()))
            if dump.returncode:
                raise FailedError(f"pg_dumpall {ending(dump.returncode)}")
            run([*self._as("postgres", "vacuumdb", target), "--all", "--analyze-only"])
        (folder / "postgresql.auto.conf").write_bytes((old / "postgresql.auto.conf").read_bytes())  # ALTER SYSTEM

    def _empty(self, folder: Path) -> None:
        options = ["--username=postgres", "--auth=trust", "--locale=C.UTF-8", "--data-checksums", "--no-sync"]
        run([self._program("initdb"), *options, folder])
        (folder / "pg_hba.conf").write_text(_ACCESS, encoding="ascii")

    def _alone(self, folder: Path, statements: str) -> None:
        """Run one statement per line without a server. None is logged."""
        quiet = ["--log_min_messages=fatal", "--log_min_error_statement=panic"]
        options = ["--exit_on_error=on", "--default_transaction_read_only=off", "--shared_buffers=16MB", *quiet]
        run([self._program("postgres"), "--single", "-D", folder, *options, "postgres"], [statements.encode()])

    def _as(self, user: str, name: str, place: Path) -> Words:
        return [self._program(name), "-h", place, "-U", user]

    def _program(self, name: str) -> Path:
        return Path("/usr/lib/postgresql", self.version, "bin", name)


def _without_superuser(dump: Iterable[bytes]) -> Iterator[bytes]:
    """Leave out the role that exists already. A later line with the same text is a row of a table."""
    lines = iter(dump)
    for line in lines:
        if line == b"CREATE ROLE postgres;\n":
            break
        yield line
    yield from lines
