"""Run inside a machine, and answer one JSON request per line. A `docker exec` for each would cost too much."""

import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any


class _Engine(http.client.HTTPConnection):
    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(60)
        self.sock.connect("/var/run/docker.sock")


def _ask(connection: http.client.HTTPConnection, method: str, path: str) -> str:
    with contextlib.closing(connection):
        connection.request(method, path)
        answer = connection.getresponse()
        body = answer.read().decode()
    if answer.status >= 300:
        raise OSError(f"{path}: {answer.status} {body}")
    return body


def docker(method: str, path: str) -> str:
    """Return the answer of this machine's engine."""
    return _ask(_Engine("docker"), method, path)


def get(port: int, path: str) -> str:
    """Return a page on loopback."""
    return _ask(http.client.HTTPConnection("127.0.0.1", port, timeout=30), "GET", path)


def run(words: list[str], text: str) -> str:
    """Return the output of a program that reads `text`."""
    done = subprocess.run(words, input=text, capture_output=True, text=True, timeout=120, check=False)
    if done.returncode:
        raise OSError(f"{words}: status {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


def processes() -> list[dict[str, Any]]:
    """Return the processes of all services, with MiB of PSS and CPU seconds, which include ended children."""
    found = []
    for folder in Path("/proc").glob("[0-9]*"):
        try:
            groups, stat, memory = ((folder / name).read_text() for name in ("cgroup", "stat", "smaps_rollup"))
            forks = b"fork-server" in (folder / "cmdline").read_bytes() and (folder / "cwd").readlink() == Path("/")
        except (FileNotFoundError, ProcessLookupError):
            continue  # it has ended
        unit = re.search(r"(?:name=systemd|^0:):.*/([^/\n]+)\.service", groups, re.M)
        size = re.search(r"^Pss: +(\d+).*^Pss_Anon: +(\d+)", memory, re.M | re.S)
        if unit and size:
            ticks = sum(map(int, stat.rpartition(")")[2].split()[11:15]))
            figures = {"pss": int(size[1]) / 1024, "anon": int(size[2]) / 1024, "cpu": ticks / os.sysconf("SC_CLK_TCK")}
            found.append({"unit": unit[1], "pid": int(folder.name), "fork_server": forks, **figures})
    return found


if __name__ == "__main__":
    for line in sys.stdin:
        name, *arguments = json.loads(line)
        try:
            reply = {"value": {"docker": docker, "get": get, "run": run, "processes": processes}[name](*arguments)}
        except (OSError, http.client.HTTPException, subprocess.TimeoutExpired) as error:
            reply = {"error": f"{type(error).__name__}: {error}"}
        print(json.dumps(reply), flush=True)
