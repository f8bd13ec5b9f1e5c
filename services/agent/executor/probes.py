"""Probe a task over HTTP and TCP, in its network namespace if it has one."""

from __future__ import annotations

import ctypes
import http.client
import os
import socket
import ssl
import subprocess
import urllib.error
import urllib.request
from collections.abc import Mapping, Sequence
from typing import IO, NamedTuple

CLONE_NEWNET = 0x40000000
MOST_CHARACTERS = 300  # of an answer, for people


class Answer(NamedTuple):
    """The status of an HTTP answer. `text`: the start of the body of an error, unless it is a web page."""

    status: int
    text: str = ""


def enter_network_of(pid: int) -> None:
    """Move the calling thread, and no other, into the network namespace of process `pid`."""
    libc = ctypes.CDLL(None, use_errno=True)
    namespace = os.open(f"/proc/{pid}/ns/net", os.O_RDONLY | os.O_CLOEXEC)
    try:
        if libc.setns(namespace, CLONE_NEWNET) != 0:
            number = ctypes.get_errno()
            raise OSError(number, os.strerror(number))
    finally:
        os.close(namespace)


def http_get(scheme: str, port: int, path: str, timeout: float) -> Answer:
    """Return the answer to a GET request to the loopback address. Follow redirects; use no proxy.

    The certificate is not verified, because no name matches an internal address.
    """
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=_unverified())
    )
    url = f"{scheme}://127.0.0.1:{port}/{path.lstrip('/')}"
    try:
        with opener.open(url, timeout=timeout) as response:
            return Answer(int(response.status))
    except urllib.error.HTTPError as error:
        with error:
            return Answer(error.code, _start(error))


def _start(body: IO[bytes]) -> str:
    try:
        text = " ".join(body.read(MOST_CHARACTERS).decode("utf-8", "replace").split())
    except (OSError, http.client.HTTPException):  # the status is known, which is enough
        return ""
    return "" if text.startswith("<") else text


def _unverified() -> ssl.SSLContext:
    """Return a context without the machine's list of authorities. Reading it takes longer than the probe."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def tcp_connect(port: int, timeout: float) -> None:
    """Connect to a port of the loopback address."""
    socket.create_connection(("127.0.0.1", port), timeout=timeout).close()


def exit_status(
    arguments: Sequence[str],
    timeout: float,
    environment: Mapping[str, str] | None = None,
    executable: str | None = None,
) -> int:
    """Run a command with its output in the sandbox. Kill its process group at the timeout."""
    with subprocess.Popen(
        arguments, executable=executable, stdin=subprocess.DEVNULL, env=environment, process_group=0
    ) as process:
        try:
            return process.wait(timeout)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, 9)
            raise
