#!/usr/bin/python3 -I
# managed by Salt - edit salt/edge-address/files/edge_address.py
"""Support keepalived on an edge. This program uses the standard library only.

watch       tell keepalived whether this edge may hold the common address, and report that to callers
hand-over   give the address to another edge, if one is ready
prepare     find the interface, before keepalived reads its configuration
release     remove the address, after keepalived has ended
"""

from __future__ import annotations

import http.client
import json
import socket
import socketserver
import ssl
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any, NamedTuple

CONFIG = Path("/etc/edge-address/config.json")
CA = "/etc/utopia/ca.crt"
HAPROXY = "/run/haproxy/admin.sock"
KEEPALIVED = Path("/run/edge-address")  # it exists while keepalived runs
WATCH = Path("/run/edge-address-watch")
ADMITTED = Path("/var/lib/edge-address/admitted")  # the address for which this edge has passed `objection`
PAUSE_SECONDS = 0.25
ASK_SECONDS = 0.5
PATIENCE_SECONDS = 2.0  # a move cuts connections, so it waits for systemd, which starts a crashed HAProxy after 1 s
LEAVE_SECONDS = 3.0
_UNANSWERED = (OSError, http.client.HTTPException)


class Config(NamedTuple):
    """The common `address`, this edge's `own`, and ports. `router_port` is None if the router reports nothing."""

    address: str
    own: str
    peers: list[str]
    port: int
    http_port: int
    stats_port: int
    router_port: int | None


def load() -> Config:
    """Return the configuration as it is now."""
    return Config(**json.loads(CONFIG.read_text(encoding="utf-8")))


def interface(address: str) -> str:
    """Return the interface that has an address, or ""."""
    found = _ip("-oneline", "address", "show", "to", f"{address}/32").split()
    return found[1] if found else ""


def serves(config: Config) -> bool:
    """Return whether a worker of HAProxy answers, and has a router's configuration: the first one has no statistics."""
    try:
        # The socket also answers at the limit of connections, and its requests are in no metric.
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(ASK_SECONDS)
            connection.connect(HAPROXY)
            connection.sendall(b"show stat stats 1 -1\n")
            return b"\nstats,FRONTEND," in b"".join(iter(lambda: connection.recv(65536), b""))
    except OSError:
        # The stand-in of a restart has no socket here.
        return _get(http.client.HTTPConnection("127.0.0.1", config.stats_port, ASK_SECONDS), "/") is not None


def has_routes(config: Config) -> bool:
    """Return whether the router has given HAProxy the routes of the applications."""
    if config.router_port is None:
        return True  # Bamboo writes no configuration before it has asked Marathon
    context = ssl.create_default_context(cafile=CA)
    connection = http.client.HTTPSConnection(config.own, config.router_port, timeout=3, context=context)
    return b"\nutopia_router_applied 1\n" in (_get(connection, "/metrics") or b"")


def objection(config: Config) -> str:
    """Return why this edge may not begin to take part, or "". Later, its last routes are better than no address."""
    if "via" in _ip("route", "get", config.address).split():
        return f"it reaches {config.address} through a gateway, so that is not in its own network"
    if not has_routes(config):
        return "it has no routes yet"
    if interface(config.address) or not _is_in_use(config):
        return ""
    # keepalived would hear nothing from such a holder, and take the address too.
    if not any(found["holds"] and config.own in found["peers"] for found in reports(config)):
        return f"{config.address} is in use, and not by an edge that knows this one"
    return ""


def reports(config: Config) -> list[dict[str, Any]]:
    """Return the reports of the other edges that answer and have the same common address."""
    found = []
    for peer in config.peers:
        try:
            with (
                socket.create_connection((peer, config.port), ASK_SECONDS) as connection,
                connection.makefile() as text,
            ):
                found.append(json.loads(text.readline(65536)))
        except (OSError, ValueError):
            continue  # it cannot take over, and holds nothing for us
    return [each for each in found if each["address"] == config.address]


class Watch:
    """The verdict about this edge. `problem` is "" while it may hold the address."""

    def __init__(self) -> None:
        self.problem = "it is starting"
        self._silent_since: float | None = -PATIENCE_SECONDS

    def step(self, config: Config) -> None:
        """Look at the edge once, and tell keepalived if the verdict is new."""
        problem = self._find(config)
        if problem != self.problem:
            sys.stderr.write(f"may not hold the address: {problem}\n" if problem else "may hold the address\n")
            _write(WATCH / "unfit", "1\n" if problem else "0\n")
            self.problem = problem

    def report(self, config: Config) -> dict[str, Any]:
        """Return what `bootstrap` and the other edges ask for. `peers`: those to which keepalived speaks."""
        try:
            peers, problem = (KEEPALIVED / "peers").read_text(encoding="ascii").split(), self.problem
        except FileNotFoundError:
            peers, problem = [], "keepalived does not run"
        return {
            "address": config.address,
            "holds": bool(interface(config.address)),
            "problem": problem,
            "waits": problem == self.problem != "" and not _is_admitted(config),
            "peers": peers,
        }

    def _find(self, config: Config) -> str:
        if not _is_admitted(config):
            if problem := objection(config):
                return problem
            _write(ADMITTED, config.address)
        asked = time.monotonic()
        if serves(config):
            self._silent_since = None
        elif self._silent_since is None:
            self._silent_since = asked
        elif time.monotonic() - self._silent_since >= PATIENCE_SECONDS:
            return "HAProxy does not answer, or has no routes"
        leave = WATCH / "leave"
        return "it hands the address over" if leave.exists() and _age(leave) < LEAVE_SECONDS else ""


def watch(config: Config) -> None:
    """Run until the service is stopped. Each connection to the port gets one line of JSON."""
    verdict = Watch()

    class Answer(socketserver.StreamRequestHandler):
        timeout = 3

        def handle(self) -> None:
            self.wfile.write(json.dumps(verdict.report(load())).encode() + b"\n")

    socketserver.TCPServer.allow_reuse_address = True
    server = socketserver.TCPServer((config.own, config.port), Answer)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    while True:
        verdict.step(load())
        time.sleep(PAUSE_SECONDS)


def hand_over(config: Config) -> None:
    """Return when this edge does not hold the address. Exit with the reason if no other edge takes it."""
    if not interface(config.address):
        return
    if all(found["problem"] for found in reports(config)):
        sys.exit(f"{config.address} stays here: no other edge is ready for it; see bootstrap status")
    (WATCH / "leave").touch()
    deadline = time.monotonic() + LEAVE_SECONDS
    while interface(config.address) or not any(found["holds"] for found in reports(config)):
        if time.monotonic() > deadline:
            sys.exit(f"no other edge took {config.address}; see journalctl -u edge-address on the edges")
        time.sleep(0.05)


def prepare(config: Config) -> None:
    """Write the interface for keepalived, and record the peers that it is about to read."""
    name = interface(config.own)
    if not name:
        sys.exit(f"no interface has {config.own}, the address of this node in the topology")
    _write(KEEPALIVED / "interface.conf", f"interface {name}\n")
    _write(KEEPALIVED / "peers", " ".join(config.peers))


def release(config: Config) -> None:
    """Remove the common address from this machine, if it is there."""
    if name := interface(config.address):
        _ip("address", "delete", f"{config.address}/32", "dev", name)


def _is_admitted(config: Config) -> bool:
    return ADMITTED.exists() and ADMITTED.read_text(encoding="ascii") == config.address


def _is_in_use(config: Config) -> bool:
    try:
        socket.create_connection((config.address, config.http_port), 1).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)  # only a machine can refuse
    return True


def _get(connection: http.client.HTTPConnection, path: str) -> bytes | None:
    try:
        connection.request("GET", path)
        return connection.getresponse().read()
    except _UNANSWERED:
        return None
    finally:
        connection.close()


def _ip(*words: str) -> str:
    return subprocess.run(["ip", "-4", *words], stdout=subprocess.PIPE, text=True, check=True, timeout=30).stdout


def _age(path: Path) -> float:
    return abs(time.time() - path.stat().st_mtime)  # the clock may have been set back


def _write(path: Path, text: str) -> None:
    new = path.with_name(f"{path.name}.new")
    new.write_text(text, encoding="ascii")
    new.replace(path)


if __name__ == "__main__":
    _ACTIONS = {"watch": watch, "hand-over": hand_over, "prepare": prepare, "release": release}
    if len(sys.argv) != 2 or sys.argv[1] not in _ACTIONS:
        sys.exit(f"usage: {sys.argv[0]} {'|'.join(_ACTIONS)}")
    _ACTIONS[sys.argv[1]](load())
