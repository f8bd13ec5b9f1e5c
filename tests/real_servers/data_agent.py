"""Run an agent's real server of `data` folders on loopback. Its Docker daemon only lists and measures containers."""

from __future__ import annotations

import json
import logging
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from tempfile import TemporaryDirectory

from stand_ins.docker_api import Versioned

from services.agent import server as data_server
from services.agent.data import folders, loss

CONSOLE = "192.0.2.11"  # in the certificate of a console
BACKUP = "192.0.2.10"  # in that of the backup service


@dataclass
class Agent:
    """`mounted`: the paths in running containers. `cpu`: returns the seconds that each task has used."""

    root: Path
    docker_socket: Path
    url: str = ""
    mounted: list[Path] = field(default_factory=list)
    cpu: Callable[[], dict[str, float]] = dict

    def store(self, app: str, size: int = 1) -> Path:
        """Create the folder of an application with one file."""
        (self.root / app).mkdir(parents=True)
        (self.root / app / "file").write_bytes(b"x" * size)
        return self.root / app

    def start_anew(self, app: str) -> None:
        """Empty the folder by hand, if there is one, and fill it as a start does."""
        (file := self.root / app / "file").unlink(missing_ok=True)
        with loss.watched(folders.Folder(self.root, app)):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(b"x")


@contextmanager
def running(pem: Path, ca: Path) -> Iterator[Agent]:
    """Yield an agent without folders. `pem` has its certificate and key."""

    class Docker(Versioned, BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            containers = [{"Id": "", "Mounts": [{"Source": str(path)}]} for path in agent.mounted]
            used, task = agent.cpu(), self.path.split("/")[2]
            containers += [{"Id": each, "Labels": {"MESOS_TASK_ID": each}} for each in used]
            stats = {"cpu_stats": {"cpu_usage": {"total_usage": int(used.get(task, 0) * 1e9)}}}
            answer = stats if "/stats?" in self.path else containers
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(answer).encode())

    def serve(connection: socket.socket, *_: object) -> None:
        settings = data_server.Settings(
            str(pem),
            str(pem),
            str(ca),
            [CONSOLE],
            str(agent.docker_socket),
            str(agent.root),
            locks=folder,
            backups=[BACKUP],
            kept=str(agent.root.with_name("kept")),
        )
        try:
            data_server.serve(connection, settings)
        except OSError as error:  # the program writes it into the journal
            logging.getLogger(__name__).info("%s", error)

    with TemporaryDirectory() as folder:  # short enough for the path of a socket
        agent = Agent(Path(folder, "data"), Path(folder, "docker"))
        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), serve)
        agent.url = f"https://127.0.0.1:{server.server_address[1]}"
        with serving(socketserver.UnixStreamServer(str(agent.docker_socket), Docker)), serving(server):
            yield agent


@contextmanager
def serving(server: socketserver.TCPServer) -> Iterator[None]:
    """Serve in a thread, inside the context."""
    with server:
        server.socket.listen(socket.SOMAXCONN)  # as Docker does; a Unix socket would refuse the sixth caller
        threading.Thread(target=server.serve_forever, args=(0.005,), daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()
