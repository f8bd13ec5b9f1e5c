"""Do to PostgreSQL what Patroni leaves to us: settings, the first copy, and the archive."""

from __future__ import annotations

import re
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path

from ..archive import flushing
from ..engine import LIVE, FailedError, output_of, run
from ..health.postgres import PROTECTION
from ..health.probe import MEMORY
from ..postgres import Postgres
from .promoting import PAIR

ROLE = "utopia_standby"
SIGNAL = "standby.signal"
_UNLOGGED = "SET log_min_error_statement = panic; SET log_statement = none;"
# The functions are those that pg_rewind needs.
_ROLE = f"""{_UNLOGGED} DO $$ BEGIN CREATE ROLE {ROLE}; EXCEPTION WHEN duplicate_object THEN NULL; END $$;
ALTER ROLE {ROLE} LOGIN REPLICATION PASSWORD '{{}}';
GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
pg_read_binary_file(text, bigint, bigint, boolean) TO {ROLE}"""


class Server(Postgres):
    """Its methods raise FailedError and OSError."""

    @property
    def programs(self) -> Path:
        """Return the folder of PostgreSQL's programs."""
        return self._program("postgres").parent

    def settings(self, folder: Path) -> str:
        """Return the file that Patroni's own includes. So the folder keeps the settings of a single server."""
        options = ("--jit=off", "--archive_mode=on", *self._live_options())
        # Until a silent standby is dropped, no commit ends. Without a slot, a lost one cannot fill the disk.
        options += ("--wal_sender_timeout=10s", "--wal_receiver_timeout=10s", "--wal_retrieve_retry_interval=1s")
        lines = [f"include '{folder}/postgresql.conf'", f"include_if_exists '{PROTECTION}'"]
        lines += ["{} = '{}'".format(*each[2:].replace("'", "''").split("=", 1)) for each in options]
        return "".join(f"{line}\n" for line in lines)

    def admit_standby(self, password: str) -> None:
        """Let the other member of this pair copy from the running primary, and no member of an earlier pair."""
        self._ask(LIVE, _ROLE.format(password))

    def apply_settings(self) -> None:
        """Give the running primary the password, databases and extensions of this release."""
        self._ask(LIVE, f"{_UNLOGGED} ALTER USER app PASSWORD '{self.password}'")
        self._add_databases(LIVE)
        self._offer_extensions(LIVE)

    def checkpoint(self) -> None:
        """Write now what the shutdown would write while no member serves."""
        self._ask(LIVE, "CHECKPOINT")

    def archiving(self, folder: Path) -> AbstractContextManager[None]:
        """Answer the backup service during the block."""
        return flushing.answering(folder, partial(self._ask, LIVE), self._program("pg_waldump"))

    def system_id(self, folder: Path) -> str:
        """Return what all copies of a folder have in common."""
        return str(re.findall(r"system identifier: +(\d+)", output_of([self._program("pg_controldata"), folder]))[0])

    def clone(self, source: str, password: str, folder: Path) -> None:
        """Create a standby's folder from the primary on this host name."""
        (passwords := MEMORY / "database-clone").write_text(f"*:*:*:{ROLE}:{password}\n", encoding="ascii")
        login = f"host={source} user={ROLE} passfile={passwords} connect_timeout=10 keepalives_idle=10"
        login += " keepalives_interval=5 keepalives_count=4"
        run([self._program("pg_basebackup"), "-wd", login, "--checkpoint=fast", "--no-sync", "-D", folder])
        (folder / SIGNAL).touch()
        with self.private(folder):  # Patroni would take a copy that has never run for a crashed primary
            pass

    def copy(self, folder: Path) -> None:
        if self._ask(LIVE, "SELECT pg_is_in_recovery()") != ["f"]:
            raise FailedError("this member is not the primary, so its copy could lack rows; try again")
        super().copy(folder)
        (folder / PAIR).unlink()  # a restored folder must not pass for a member's
