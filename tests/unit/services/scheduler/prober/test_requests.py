"""Marathon's rules for HTTP and TCP health checks, with real connections."""

from __future__ import annotations

import asyncio
import errno
import ssl
from pathlib import Path
from typing import Any

import pytest
from samples.self_signed import certificate
from unit.services.scheduler.prober.task_server import task_server

from services.scheduler.instances.health import Check
from services.scheduler.prober import requests

HOST = "127.0.0.1"
REDIRECT = b"HTTP/1.1 %s\r\nLocation: http://127.0.0.1:1/login\r\n\r\n"
ERROR = b"HTTP/1.1 500 Oh\r\nContent-Type: text/plain\r\n%s\r\n%s"
ANSWERS: dict[str, tuple[bytes, str]] = {  # answer, cause
    "OK": (b"HTTP/1.1 200 OK\r\n\r\n", ""),
    "old HTTP": (b"HTTP/1.0 204 Nothing\r\n\r\n", ""),
    "a redirect is not followed": (REDIRECT % b"302 Found", ""),
    "a permanent redirect": (REDIRECT % b"301 Moved", ""),
    "the last healthy status": (b"HTTP/1.1 399 Odd\r\n\r\n", ""),
    "a provisional answer first": (b"HTTP/1.1 103 Hints\r\nLink: x\r\n\r\nHTTP/1.1 200 OK\r\n\r\n", ""),
    "an error": (b"HTTP/1.1 404 Not Found\r\n\r\n", "GET /ping returned 404"),
    "an error with its reason": (ERROR % (b"", b"no  database\n"), "GET /ping returned 500\nno database"),
    "in chunks": (
        ERROR % (b"Transfer-Encoding: chunked\r\n", b"3\r\nbad\r\n0\r\n\r\n"),
        "GET /ping returned 500\nbad",
    ),
    "a web page": (ERROR % (b"", b"<html>"), "GET /ping returned 500"),
    "other protocols": (b"HTTP/1.1 101 Switching\r\n\r\n", "GET /ping returned 101"),
    "not HTTP": (b"-ERR unknown command\r\n", "GET /ping: the answer is not HTTP"),
    "closed": (b"", "GET /ping: the connection was closed without an answer"),
    "a line without an end": (b"HTTP/1.1 500 " + b"x" * 200_000, "GET /ping: a line of the answer is too long"),
    "provisional answers without an end": (
        b"HTTP/1.1 100 Continue\r\n\r\n" * 1000,
        "GET /ping: the answer has too many lines",
    ),
}


@pytest.fixture(autouse=True)
def busy_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    """Give tasks more time for the reason of an error."""
    monkeypatch.setattr(requests, "BODY_SECONDS", 60.0)


@pytest.mark.parametrize(("answer", "cause"), ANSWERS.values(), ids=ANSWERS)
def test_answers(answer: bytes, cause: str) -> None:
    async def body() -> None:
        async with task_server(answer) as task:
            assert await requests.ask(Check("HTTP", task.port, path="/ping", timeout=60), [HOST], "agent-1") == cause
            (request,) = task.requests
            assert request.startswith(f"GET /ping HTTP/1.1\r\nHost: agent-1:{task.port}\r\n")

    asyncio.run(body())


def test_provisional_answers_may_be_ignored() -> None:
    async def body() -> None:
        async with task_server(b"HTTP/1.1 101 Switching\r\n\r\n") as task:
            assert await requests.ask(Check("HTTP", task.port, ignores_1xx=True), [HOST], HOST) is None

    asyncio.run(body())


@pytest.mark.parametrize("kind", ["HTTP", "TCP"])
def test_a_server_on_the_address_of_its_host_only(kind: str) -> None:
    async def body() -> None:
        async with task_server(address="127.0.0.2") as task:
            check = Check(kind, task.port)
            assert await requests.ask(check, ["127.0.0.2"], "agent-1") == ""
            assert await requests.ask(check, [HOST, "127.0.0.2"], "agent-1") == "", "the second address answers"
            cause = await requests.ask(check, [HOST], "agent-1")
            assert cause is not None
            assert cause.endswith(f": nothing listens on port {task.port}")

    asyncio.run(body())


@pytest.mark.parametrize(
    ("fields", "cause"),
    [
        ({}, "GET /: no answer within 0.1 s"),
        (
            {"inside": True},
            "GET /: no answer within 0.1 s. "
            "The port is in the container's own network: use MESOS_HTTP, which its agent runs",
        ),
    ],
    ids=["at the host", "in a network that only the agent reaches"],
)
def test_no_answer(fields: dict[str, Any], cause: str) -> None:
    async def body() -> None:
        async with task_server(None) as task:
            assert await requests.ask(Check("HTTP", task.port, timeout=0.1, **fields), [HOST], HOST) == cause

    asyncio.run(body())


def test_any_certificate_is_accepted(tmp_path: Path) -> None:
    (tmp_path / "own.pem").write_bytes(certificate("somewhere.example"))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "own.pem")

    async def body() -> None:
        async with task_server(tls=tls) as task:
            assert await requests.ask(Check("HTTPS", task.port), [HOST], "agent-1") == ""

    asyncio.run(body())


def test_faults_of_this_machine_are_not_the_tasks(monkeypatch: pytest.MonkeyPatch) -> None:
    async def connect(*_: Any, **__: Any) -> None:
        raise OSError(errno.EMFILE, "Too many open files")

    monkeypatch.setattr(asyncio, "open_connection", connect)
    with pytest.raises(OSError, match="Too many open files"):
        asyncio.run(requests.ask(Check("TCP", 1), [HOST], HOST))
