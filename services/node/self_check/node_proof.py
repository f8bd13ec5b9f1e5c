# managed by Salt - edit services/node/self_check/node_proof.py
"""Prove regularly that this node works, and publish the result.

The arguments are the file with the settings and, on agents, the work folder of Mesos.

GET /proof              the last result, with the host's pending work and load
POST /proof             the result of a round that starts after the request
GET /stores             what store-check has found last, by unit
GET /witness/container  on edges: call the test container of the agent that sends the request
GET /witness/registry   on edges: call the registry
"""

import http.client
import json
import os
import random
import socket
import socketserver
import ssl
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import agent_steps
import node_load
import node_pending
import node_steps
import registry_detour
from node_steps import ERRORS, SLOWNESS, Findings, Settings

ROUND_SECONDS = (87, 93)  # a range, so that agents do not call the registry together
CONFIRM_SECONDS = 1  # before a new problem is tried again
STALE_SECONDS = 115  # so that a round that hangs is also reported within two minutes
FRESH_SECONDS = 290  # that a request waits for its round: the first pull may be slow
RETRY_SECONDS = (3, 30)  # while there is a problem: at first, and at last
_REST = 19  # times the length of a round on a slow machine, so that rounds take a twentieth of its time
_HARMLESS = ("filter", "hosts", "encryption")  # steps without which an application still works
# The second one is missing until an upgrade reaches the role docker.
_AGENT_FILES = ("/etc/systemd/system/mesos-agent.service", "/usr/lib/utopia/docker-network")


def one_round(file: str) -> Findings:
    """Do all steps of this node."""
    settings, found = Settings.read(file), Findings()
    node_steps.run(settings, found)
    if settings.image and all(settings.path(name).exists() for name in _AGENT_FILES):
        agent_steps.run(settings, found)
    elif settings.image:
        found.problems["proof"] = "it is not set up as an agent yet"
    return found


class Prover:
    """Repeats `attempt`, and keeps its last result."""

    def __init__(self, attempt: Callable[[], Findings], now: Callable[[], float] = time.monotonic) -> None:
        self._attempt, self._now = attempt, now
        self._found = Findings({"proof": "its first proof is not finished yet"})
        self._ended = self._changed = now()
        self._begun = self._done = 0  # rounds
        self._pause = 0.0
        self._wanted, self._news = threading.Event(), threading.Condition()

    def run(self) -> None:
        """Work until the process stops."""
        while True:
            self._wanted.wait(self.prove())

    def prove(self) -> float:
        """Do one round, and return the seconds until the next one. A problem counts when it is seen twice."""
        with self._news:
            self._wanted.clear()
            self._begun += 1
        began = self._now()
        found = self._attempt()
        if found.problems.keys() - self._found.problems.keys():
            time.sleep(CONFIRM_SECONDS)
            found = self._attempt()
        if found.problems.keys() != self._found.problems.keys():
            print("; ".join(found.problems.values()) or "no step fails")
            self._changed = self._now()
        with self._news:
            self._found, self._ended, self._done = found, self._now(), self._begun
            usual = self._usual_pause()
            self._pause = min(max(usual, _REST * (self._ended - began)), usual * SLOWNESS)
            self._news.notify_all()
        return self._pause

    def _usual_pause(self) -> float:
        if not self._found.problems:
            return random.uniform(*ROUND_SECONDS)  # noqa: S311 - no secret
        return min(max(RETRY_SECONDS[0], (self._ended - self._changed) / 30), RETRY_SECONDS[1])

    def fresh(self) -> dict[str, Any]:
        """Return the result of a new round. Requests at the same time share one."""
        with self._news:
            begun = self._begun
            self._wanted.set()
            self._news.wait_for(lambda: self._done > begun, FRESH_SECONDS * SLOWNESS)
        return self.result()

    def result(self) -> dict[str, Any]:
        """Return the document. `failing`: the problems that harm new instances, or None without a current result."""
        with self._news:
            found, age = self._found, self._now() - self._ended
            stale = max(self._pause, ROUND_SECONDS[1]) + (STALE_SECONDS - ROUND_SECONDS[1]) * SLOWNESS
        problems = dict(found.problems)
        if age >= stale:
            problems["proof"] = f"its proof has not finished for {age:.0f} s"
        failing = None if "proof" in problems else {k: v for k, v in problems.items() if k not in _HARMLESS}
        result = {"age": round(age, 1), "problems": problems, "unproven": found.unproven, "failing": failing}
        return result | ({"encrypted": True} if found.encrypted else {})


class Server(socketserver.ThreadingTCPServer):
    """Not HTTPServer: that one looks up its own name, which hangs with a broken resolver."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 128

    def __init__(self, file: str, prover: Prover, work_dir: str = "") -> None:
        self.file, self.prover = file, prover
        settings = Settings.read(file)
        self.meter = node_load.Meter(Path(settings.root), Path(work_dir) if work_dir else None)
        super().__init__((settings.address, settings.port), _Handler)


class _Handler(BaseHTTPRequestHandler):
    server: Server
    timeout = 5 * SLOWNESS

    def handle(self) -> None:
        with suppress(ConnectionError):  # the client has a time limit of its own
            super().handle()

    def do_GET(self) -> None:
        if self.path == "/stores":
            self._send(node_steps.stores(Settings.read(self.server.file)))
            return
        self._send(self._with_feed(self.server.prover.result()) if self.path == "/proof" else self._witness())

    def do_POST(self) -> None:
        self._send(self._with_feed(self.server.prover.fresh()) if self.path == "/proof" else None)

    def _with_feed(self, result: dict[str, Any]) -> dict[str, Any]:
        """Add the present state: after an outage of the schedulers, that of the last round would be wrong."""
        settings = Settings.read(self.server.file)
        try:
            host = node_pending.report(Path(settings.root)) | {"load": self.server.meter.result}
        except OSError as error:  # only a warning: the node still works
            host = {"error": str(error)}
        return result | {"unproven": result["unproven"] | agent_steps.stale_feed(settings), "host": host}

    def _witness(self) -> dict[str, Any] | None:
        """The request names no target, so no client can send an edge to another place."""
        settings = Settings.read(self.server.file)
        if settings.address not in settings.edges:
            return None
        try:
            if self.path == "/witness/container":
                return {"edge": settings.name, "page": agent_steps.page(settings, self.client_address[0])}
            if self.path == "/witness/registry" and settings.registry:
                trust = ssl.create_default_context(cafile=settings.path("/etc/utopia/ca.crt"))
                to = http.client.HTTPSConnection(settings.registry, timeout=agent_steps.CONNECT_SECONDS, context=trust)
                return {"edge": settings.name, "page": agent_steps.get(to, "/health")}
        except ERRORS as error:
            return {"edge": settings.name, "error": str(error)}
        return None

    def _send(self, document: dict[str, Any] | None) -> None:
        if document is None:
            self.send_error(404)
            return
        body = json.dumps(document).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        """Log no requests: the scheduler sends one every few seconds."""


def main(file: str, work_dir: str = "") -> None:
    """Prove in the main thread, so that an unexpected error ends the service."""
    prover = Prover(partial(one_round, file))
    server = Server(file, prover, work_dir)
    threading.Thread(target=server.meter.run, args=(node_load.SECONDS * SLOWNESS,), daemon=True).start()
    threading.Thread(target=server.serve_forever, args=(60,), daemon=True).start()
    if (settings := Settings.read(file)).registries:  # its unit names them, so a change restarts the service
        threading.Thread(target=registry_detour.run, args=(settings,), daemon=True).start()
    if systemd := os.environ.pop("NOTIFY_SOCKET", ""):  # its start ends when the port is open
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection:
            connection.sendto(b"READY=1", systemd)
    prover.run()


if __name__ == "__main__":
    main(*sys.argv[1:])
