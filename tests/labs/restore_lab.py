"""A platform that is worth restoring: PostgreSQL, Django on it, and a front with a secret and several releases."""

from __future__ import annotations

import hashlib
import http.client
import os
import shutil
import socket
import ssl
import subprocess
import sys
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from bootstrap.base import paths
from labs import lab
from labs.backup_lab import BackupLab

SOURCES = Path(__file__).parents[1] / "real_applications"
OLD, NEW = 72, 73  # subnets of the machines before and after the loss
API_KEY = "only-the-platform-knows-this"
SECONDS = 900  # for a command, which may install Debian's packages
_DUMP = "/var/lib/postgresql/backup"


@dataclass(frozen=True)
class Shop:
    """The applications of an environment, and their developer."""

    env: BackupLab

    def utopia(self, app: str, *words: str, given: str = "", variables: Mapping[str, str] | None = None) -> str:
        """Run a command in the folder of an application, and return its output. It must succeed."""
        done = subprocess.run(
            [sys.executable, "-m", "utopia.cli", *words],
            cwd=self.env.folder / "apps" / app,
            env={**os.environ, **(variables or {})},
            input=given,
            capture_output=True,
            text=True,
            timeout=SECONDS,
            check=False,
        )
        assert done.returncode == 0, f"utopia {' '.join(words[:2])}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done.stdout

    def open(self) -> None:
        """Deploy everything. The database lives on the second agent, so a restore must choose its host."""
        command = f"rm -rf {_DUMP} && pg_basebackup --checkpoint=fast -D {_DUMP}/15/main"
        self._copy("postgres", backup={"command": command, "folder": _DUMP}, place={"only": {"host": "agent-2"}})
        config = {"ALLOWED_HOSTS": "*", "SECRET_KEY": "example", "PGHOST": "postgres.real", "PGPORT": 15732}
        self._copy("django", config=config, secrets=["PGPASSWORD"])
        self._copy("front")
        self.utopia("django", "secret", "set", "PGPASSWORD", given="example")
        self.utopia("front", "secret", "set", "API_KEY", given=API_KEY)
        with ThreadPoolExecutor() as pool:
            front = pool.submit(self.release, 1)
            self.utopia("postgres", "deploy")
            self.utopia("django", "deploy")
            front.result()

    def release(self, version: int) -> None:
        """Deploy a new image of the front."""
        (self.env.folder / "apps" / "front" / "version").write_text(f"{version}\n")
        self.utopia("front", "deploy")

    def version(self) -> int:
        """Return the version that the front serves. It must know its secret."""
        status, text = self.https("front")
        assert status == 200, text
        version, checksum = text.split()
        assert checksum == hashlib.sha256(API_KEY.encode()).hexdigest()
        return int(version)

    def add(self, guest: str) -> bool:
        """Return whether the database has confirmed a new row."""
        return self.https("django", "PUT", f"/guests/{guest}")[0] == 201

    def guests(self) -> set[str]:
        """Return all rows."""
        status, text = self.https("django")
        assert status == 200, text
        return set(text.split(","))

    def https(self, name: str, method: str = "GET", path: str = "/") -> tuple[int, str]:
        """Send one request to the edge, without a second attempt."""
        topology = yaml.safe_load(Path(self.env.spec).read_text())
        host, edge = f"{name}.{topology['domain']}", topology["nodes"]["agent-1"]["address"]
        tls = ssl.create_default_context(cafile=paths.state_path(self.env.name) / "ca" / "ca.crt")
        connection = http.client.HTTPConnection(host)
        with tls.wrap_socket(socket.create_connection((edge, 443), 60), server_hostname=host) as connection.sock:
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode().strip()

    def _copy(self, app: str, **changes: Any) -> None:
        folder = shutil.copytree(SOURCES / app, self.env.folder / "apps" / app, dirs_exist_ok=True)
        document = yaml.safe_load((folder / "utopia.yaml").read_text())
        (folder / "utopia.yaml").write_text(yaml.safe_dump(document | changes))


def from_destination(env: BackupLab) -> tuple[str, ...]:
    """Return the options that are all a restore needs."""
    return "--from", str(env.destination), "--password-file", str(env.password_file)


def restore(env: BackupLab, *words: str) -> lab.Run:
    """Restore with nothing but the destination and its password."""
    return env.run("restore", *from_destination(env), "--yes", env.name, *words)


def move(env: BackupLab) -> None:
    """Give all nodes other addresses, as an operator does with an editor."""
    path = Path(env.spec)
    path.write_text(path.read_text().replace(f"172.30.{OLD}.", f"172.30.{NEW}."))
