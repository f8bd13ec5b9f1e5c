"""Run MariaDB. The user `app` has the database `app`; the administrator can connect only inside the container."""

from __future__ import annotations

import re
from pathlib import Path
from typing import BinaryIO

from .engine import LIVE, Engine, Words, answers, check_whole, output_of, run

_ADMIN = "database"  # the container's user
_SHARED = ("--skip-name-resolve", "--innodb-log-file-size=32M", "--innodb-use-native-aio=0")
_PACKET = "--max-allowed-packet=1G"
# Views, triggers and routines of a dump name a user of the server that it comes from.
_DEFINER = re.compile(rb"^((?:/\*!\d+ CREATE\*/ )?/\*!\d+ |CREATE )DEFINER=`[^`]*`@`[^`]*`")


class MariaDB(Engine):
    """See Engine."""

    def create(self, folder: Path) -> None:
        options = [f"--datadir={folder}", f"--auth-root-socket-user={_ADMIN}", "--skip-test-db", *_SHARED]
        output_of(["mariadb-install-db", "--no-defaults", *options, "--innodb-buffer-pool-size=16M"])

    def server(self, folder: Path, place: Path) -> Words:
        login = f"app IDENTIFIED BY '{self.password}'"
        statements = f"CREATE USER IF NOT EXISTS {login};\nALTER USER {login};\nGRANT ALL ON app.* TO app;\n"
        (place / "start.sql").write_text(f"CREATE DATABASE IF NOT EXISTS app;\n{statements}", encoding="ascii")
        (place / "app.cnf").write_text(f"[client]\nuser=app\npassword={self.password}\n", encoding="ascii")
        return [
            *("mariadbd", "--no-defaults", f"--datadir={folder}", f"--socket={place}/socket", *_SHARED, _PACKET),
            *(f"--pid-file={place}/pid", f"--init-file={place}/start.sql", "--character-set-server=utf8mb4"),
            *("--key-buffer-size=8M", "--aria-pagecache-buffer-size=16M"),
            f"--innodb-buffer-pool-size={self.memory // 4 if place == LIVE else 32}M",
            "--port=3306" if place == LIVE else "--skip-networking",
        ]

    def is_ready(self, place: Path) -> bool:
        return answers([*_admin("mariadb-admin", place), "ping"], b"is alive")

    def client(self, place: Path = LIVE) -> Words:
        options = [f"--socket={place}/socket", "--default-character-set=utf8mb4", _PACKET, "--database=app"]
        return ["mariadb", f"--defaults-file={place}/app.cnf", *options]

    def export(self) -> None:
        options = ["--single-transaction", "--routines", "--events", "--hex-blob", _PACKET]
        run([*_admin("mariadb-dump", LIVE), *options, "app"], shown=True)

    def load(self, dump: BinaryIO, folder: Path) -> None:
        check_whole(dump, [b"-- MariaDB dump", b"-- MySQL dump"], b"-- Dump completed")
        self.create(folder)
        with self.private(folder) as place:
            run([*self.client(place), "--binary-mode"], (_DEFINER.sub(rb"\1", line) for line in dump))

    def copy(self, folder: Path) -> None:
        output_of([*_admin("mariadb-backup", LIVE), "--backup", f"--target-dir={folder}"])
        output_of(["mariadb-backup", "--no-defaults", "--prepare", "--use-memory=32M", f"--target-dir={folder}"])

    def upgrade(self, old: Path, version: str, folder: Path, /) -> None:
        super().upgrade(old, version, folder)
        with self.private(folder) as place:
            output_of([*_admin("mariadb-upgrade", place), "--force"])


def _admin(program: str, place: Path) -> Words:
    return [program, "--no-defaults", f"--socket={place}/socket", f"--user={_ADMIN}"]
