"""ZooKeeper's server of Debian's packages, on loopback."""

from __future__ import annotations

import socket
import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness.free_ports import free_port
from harness.waiting import eventually

from bootstrap.base import engine

HOST = "127.0.0.1"
JARS = {  # and their packages
    "/usr/share/java/zookeeper.jar": "zookeeper",
    "/usr/share/java/netty-codec.jar": "libnetty-java",
    "/usr/share/java/slf4j-simple.jar": "libslf4j-java",
}


def packages() -> dict[str, str]:
    """Return the packages for `engine.install`. Files have no command to look for, so only missing ones are listed."""
    absent = {jar: package for jar, package in JARS.items() if not Path(jar).exists()}
    return {"java": "default-jre-headless", **absent}


OPTIONS = (
    # Its data outlives a kill, but not this machine. Sessions would expire while a busy disk writes.
    "-Dzookeeper.forceSync=no",
    # A server that lives for minutes spends most of its time on compiling itself. The simple compiler needs half of it.
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
)


def serves(port: int, mode: str = "") -> bool:
    """Return whether the server serves requests. It listens earlier, and then may never answer a new session."""
    try:
        with socket.create_connection((HOST, port), 5) as connection:
            connection.sendall(b"srvr")
            return f"Mode: {mode}".encode() in b"".join(iter(lambda: connection.recv(4096), b""))
    except OSError:
        return False


class ZooKeeper:
    """A server that can be stopped and started again with its data. `more`: lines of zoo.cfg. `options`: of Java."""

    def __init__(self, folder: Path, more: Sequence[str] = (), options: Sequence[str] = ()) -> None:
        self.port = free_port()
        self._folder, self._options = folder, options
        lines = ("tickTime=500", f"dataDir={folder}", f"clientPort={self.port}", f"clientPortAddress={HOST}", *more)
        (folder / "zoo.cfg").write_text("\n".join([*lines, "admin.enableServer=false", ""]))
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def address(self) -> str:
        return f"{HOST}:{self.port}"

    def start(self, *, wait: bool = True) -> None:
        engine.install(packages(), lambda _node, _text: None, why="services are tested with a real ZooKeeper")
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        command = [
            "java",
            "-Xmx64m",
            *OPTIONS,
            *self._options,
            "-cp",
            ":".join(JARS),
            main,
            str(self._folder / "zoo.cfg"),
        ]
        with (self._folder / "log").open("ab") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log)
        if wait:
            eventually(lambda: serves(self.port), 120, (self._folder / "log").read_text)

    def stop(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.wait(60)
            self._process = None
