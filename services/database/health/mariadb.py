"""Probe MariaDB, and stop its writes before a table cannot grow: that can crash the server."""

from __future__ import annotations

import re
import subprocess
import time
from typing import ClassVar

from ..engine import LIVE, Words
from ..mariadb import _admin
from . import queries
from .probe import PATIENCE, PROTECTED, SLOW, Cause, Probe, RefusedError, Sample

# With TLS, the client hides the code of an error that comes before the handshake.
_APPLICATION = ("mariadb", f"--defaults-file={LIVE}/app.cnf", "--host=127.0.0.1", "--skip-ssl", "--database=app")
_ADMIN = (*_admin("mariadb", LIVE), "--skip-ssl")
_NO_TABLE, _READ_ONLY = "1146", "1290"
# The administrator writes the row. A table that the application could write would be in its dumps.
_TABLE = "CREATE TABLE mysql.utopia_health (id int PRIMARY KEY, at datetime(6)) ENGINE=InnoDB"
_ROW = "REPLACE INTO mysql.utopia_health VALUES (1, NOW(6)); COMMIT"
_SESSIONS = "SHOW FULL PROCESSLIST"  # information_schema would need a file, and wait for space
_ESCAPED = {"n": "\n", "t": "\t", "0": " "}


class MariaDBProbe(Probe):
    """See Probe."""

    causes: ClassVar = {
        **dict.fromkeys(("1021", "1114"), Cause.DISK_FULL),
        **dict.fromkeys(("1040", "1203", "1226"), Cause.CONNECTIONS),
        **dict.fromkeys(("1053", "2002", "2003", "2006", "2013"), Cause.RECOVERY),
        "1045": Cause.PASSWORD,
        _READ_ONLY: Cause.READ_ONLY,
    }
    reserve = 80 << 20  # one step of the system's tablespace, and the temporary one

    def sample(self) -> Sample:
        [most], *sessions = _rows(_ADMIN, f"SELECT @@max_connections; {_SESSIONS}")
        slow = [
            (queries.without_values(_unescaped(sql[:4096]), queries.MARIADB), float(took), time.time())
            for _, user, _, _, command, took, _, sql, *_ in sessions
            if user == "app" and command in ("Query", "Execute") and took.isdecimal() and int(took) >= SLOW
        ]
        return Sample(len(sessions) - 1, int(most), slow)

    def connect(self) -> None:
        PROTECTED.touch()
        _rows(_ADMIN, "SET GLOBAL read_only = 1")
        _rows(_APPLICATION, "SELECT 1")

    def commit(self) -> None:
        if PROTECTED.exists():
            _rows(_ADMIN, "SET GLOBAL read_only = 0")
            PROTECTED.unlink()
        if _rows(_APPLICATION, "SELECT @@tx_read_only; START TRANSACTION READ WRITE; COMMIT") != [["0"]]:
            raise RefusedError(_READ_ONLY)
        try:
            _rows(_ADMIN, _ROW)
        except RefusedError as error:
            if str(error) != _NO_TABLE:
                raise
            _rows(_ADMIN, f"{_TABLE}; {_ROW}")

    def disconnect(self) -> int:
        return sum(user == "app" for _, user, *_ in _rows(_ADMIN, f"{_SESSIONS}; KILL CONNECTION USER app"))

    def allow_writes(self) -> None:
        _rows(_ADMIN, "SET GLOBAL read_only = 0, GLOBAL tx_read_only = 0")


def _rows(client: Words, sql: str) -> list[list[str]]:
    words = [*client, "--batch", "--skip-column-names", "--default-character-set=utf8mb4"]
    try:
        done = subprocess.run(words, input=sql.encode(), capture_output=True, timeout=PATIENCE, check=False)
    except subprocess.TimeoutExpired as error:
        raise TimeoutError from error
    if done.returncode:
        if code := re.search(rb"^ERROR (\d+)", done.stderr, re.MULTILINE):
            raise RefusedError(code[1].decode())
        raise ConnectionError("the client has not reached the server")
    return [line.split("\t") for line in done.stdout.decode(errors="replace").split("\n")[:-1]]


def _unescaped(text: str) -> str:
    return re.sub(r"\\(.)", lambda found: _ESCAPED.get(found[1], found[1]), text)
