"""Give edges on loopback TLS, and send them requests as a browser does."""

from __future__ import annotations

import contextlib
import socket
import ssl
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from harness.free_ports import free_port
from router_lab import HOST, START_SECONDS, Edge, Load, until
from samples.company_ca import issue, shown

OWN = issue(issue(None, ca="Environment"), "*.corp.example", "utopia.corp.example")


def with_tls(folder: Path) -> dict[str, Any]:
    """Return the settings of an edge with the environment's certificate."""
    for name in ("tls", "topology"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    (folder / "tls" / "edge.pem").write_text(OWN.pem)
    folders = {"certificates_dir": str(folder / "tls"), "topology_certificates_dir": str(folder / "topology")}
    return {**folders, "https_port": free_port()}


def port(edge: Edge) -> int:
    return int(edge.more["https_port"])


def shows(edges: Sequence[Edge], name: str | None, sha256: str) -> None:
    """Wait until all edges show a certificate for a name."""
    for edge in edges:
        until(lambda edge=edge: shown(port(edge), name) == sha256, lambda edge=edge: f"{name}: {edge.log[-3000:]}")


def verified(edge: Edge, host: str, context: ssl.SSLContext) -> bytes:
    """Return the status line of a request on a new connection. Raise OSError."""
    with (
        socket.create_connection((HOST, port(edge)), START_SECONDS) as plain,
        context.wrap_socket(plain, server_hostname=host) as tls,
    ):
        tls.sendall(f"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode())
        return b"".join(iter(lambda: tls.recv(4096), b"")).partition(b"\r\n")[0]


@contextlib.contextmanager
def browsers(edges: Sequence[Edge], host: str, root: str) -> Iterator[Load]:
    """Run two clients for each edge. Every request has a handshake of its own, verified with the root."""
    result, end, context = Load(), threading.Event(), ssl.create_default_context(cadata=root)

    def client(edge: Edge) -> None:
        while not end.wait(0.01):
            try:
                if (line := verified(edge, host, context)) != b"HTTP/1.1 200 OK":
                    result.failures.append(repr(line))
            except OSError as error:
                result.failures.append(repr(error))
            result.requests += 1

    threads = [threading.Thread(target=client, args=(edge,), daemon=True) for edge in [*edges] * 2]
    for thread in threads:
        thread.start()
    try:
        yield result
    finally:
        end.set()
        for thread in threads:
            thread.join(START_SECONDS)
