"""The failover store on loopback: our service with Debian's etcd, as the nodes run it."""

from __future__ import annotations

import json
import os
import signal
import ssl
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from contextlib import suppress
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any

from samples.self_signed import certificate

from bootstrap.base import paths
from harness import programs
from harness.free_ports import free_port
from harness.waiting import eventually
from utopia_lib.service.failover_store import FailoverStore

HOST, PEER_NAME = "127.0.0.1", "peer.failover-store.test"
LOGIN = ("root", "the-password-of-the-platform")


class Member:
    """One member. It keeps its ports and its data when it is started again."""

    def __init__(self, store: Store, name: str) -> None:
        self.name, self.port, self.peer_port = name, free_port(), free_port()
        self.url, self.folder, self.config = (
            f"https://{HOST}:{self.port}",
            store.folder / name,
            store.folder / f"{name}.json",
        )
        self.process: subprocess.Popen[bytes] | None = None
        self._store, self._log = store, store.folder / f"{name}.log"
        self._sockets = tempfile.TemporaryDirectory()  # the path of a socket must be short

    @property
    def command(self) -> list[str]:
        return [sys.executable, "-m", "services.failover", "--config", str(self.config)]

    def start(self) -> None:
        """Start it with the present members of the store, and do not wait."""
        store = self._store
        places = {
            each.name: {"client": f"{HOST}:{each.port}", "peer": f"{HOST}:{each.peer_port}"} for each in store.members
        }
        files = {"certificate": store.ca, "key": store.key, "ca": store.ca, "login_file": store.login_file}
        folders = {"folder": str(self.folder), "socket_folder": self._sockets.name}
        self.config.write_text(
            json.dumps({"name": self.name, "members": places, "peer_name": PEER_NAME} | files | folders)
        )
        with self._log.open("ab") as log:
            self.process = subprocess.Popen(self.command, cwd=paths.CHECKOUT, stdout=log, stderr=log, process_group=0)

    def signal(self, number: int) -> None:
        """Send a signal to the gate and to etcd. SIGSTOP freezes the member, and SIGCONT thaws it."""
        assert self.process
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def kill(self) -> None:
        if self.process:
            self.signal(signal.SIGKILL)
            self.process.wait(60)
            self.process = None

    def ask(self, path: str, body: Any = None, authorization: str = "") -> tuple[int, str]:
        """Return status and text for a GET, or for a POST of `body`. The status is 0 without an answer."""
        connection = HTTPSConnection(HOST, self.port, timeout=15, context=self._store.tls)
        text = None if body is None else json.dumps(body)
        try:
            connection.request("POST" if text else "GET", path, text, {"Authorization": authorization})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def serves(self) -> bool:
        assert self.process, f"{self.name} was not started"
        assert self.process.poll() is None, self.log()
        return self.ask("/health")[0] == 200

    def log(self) -> str:
        return self._log.read_text()[-3000:]


class Store:
    """Use it with `with`. For Patroni: `hosts` and `ca`. For the console: `urls`, `ca` and `login_file`."""

    def __init__(self, folder: Path, count: int = 3) -> None:
        programs.install(["etcd-server"], "the failover store is tested with a real etcd")
        folder.mkdir(parents=True, exist_ok=True)
        self.folder, self.ca, self.login_file = folder, str(folder / "ca.crt"), str(folder / "login")
        self.key, pem = str(folder / "node.pem"), certificate(PEER_NAME)
        Path(self.key).write_bytes(pem)
        Path(self.ca).write_bytes(pem[: pem.index(b"-----BEGIN PRIVATE")])  # etcd takes no key among its CAs
        Path(self.login_file).write_text(":".join(LOGIN))
        self.tls = ssl.create_default_context(cafile=self.ca)
        self.members = [Member(self, f"store-{number}") for number in range(1, count + 1)]

    def __enter__(self) -> Store:
        try:
            for member in self.members:
                member.start()
            self.wait()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_error: object) -> None:
        for member in self.members:
            member.kill()

    @property
    def urls(self) -> list[str]:
        return [member.url for member in self.members]

    @property
    def hosts(self) -> list[str]:
        return [f"{HOST}:{member.port}" for member in self.members]

    def client(self) -> FailoverStore:
        """Return a client with the platform's login. Use it with `async with`."""
        return FailoverStore(self.urls, LOGIN, self.tls)

    def wait(self, members: Iterable[Member] = ()) -> None:
        """Wait until these members serve, or all."""
        for member in members or self.members:
            eventually(member.serves, 60, member.log)

    def leader(self) -> Member:
        """Return the leader. A frozen member delays this by 15 s."""
        return eventually(lambda: next((m for m in self.members if m.ask("/leader")[0] == 200), None), 60, "no leader")
