"""Query services over the network. Every request has a timeout, and no answer is a result, too."""

from __future__ import annotations

import asyncio
import json
import queue
import resource
import ssl
import threading
import time
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path
from types import MappingProxyType
from typing import Any, TypeVar

from bootstrap.health.kept_connections import KEPT
from bootstrap.ssh import tunnel
from bootstrap.ssh.tunnel.errors import NoWayError
from utopia_lib.http import blocking
from utopia_lib.http.blocking import EXPIRED as EXPIRED  # noqa: PLC0414 - for the callers
from utopia_lib.http.blocking import Login as Login  # noqa: PLC0414

SECONDS = 1.5  # for one connection attempt or one read
_AT_ONCE = 5000  # concurrent connection attempts, if the limit of open files allows it
_LARGEST = 256 << 20  # bytes; a larger answer is an error

Key = TypeVar("Key", bound=Hashable)
Value = TypeVar("Value")


class UnansweredError(Exception):
    """A service gave no usable answer. The message has the reason."""


@dataclass(frozen=True, slots=True)
class Answer:
    """An HTTP answer. Redirects are not followed. Header names are in lower case."""

    status: int
    headers: Mapping[str, str]
    body: bytes

    @property
    def text(self) -> str:
        """Return the body as text."""
        return self.body.decode(errors="replace")

    def json(self) -> Any:
        """Return the body as JSON. Raise UnansweredError if it is not JSON."""
        try:
            return json.loads(self.body)
        except ValueError:
            raise UnansweredError(f"answers {self.status} without JSON") from None


def get(
    address: str,
    port: int,
    path: str,
    *,
    login: Login | None = None,
    ca: Path | None = None,
    seconds: float = SECONDS,
) -> Answer:
    """Send GET over HTTP, or over TLS verified with `ca`. Raise UnansweredError."""
    return send("GET", address, port, path, login=login, ca=ca, seconds=seconds)


def send(
    method: str,
    address: str,
    port: int,
    path: str,
    *,
    body: Any = None,
    headers: Mapping[str, str] = MappingProxyType({}),
    login: Login | None = None,
    ca: Path | None = None,
    seconds: float = SECONDS,
) -> Answer:
    """Send a request with a JSON body, or without one. Raise UnansweredError."""
    keeps = KEPT.is_on and ca is not None and method in ("GET", "HEAD")  # only these are safe to send again
    headers = {"Accept": "application/json", "Connection": "keep-alive" if keeps else "close", **headers}
    if body is not None:
        headers["Content-Type"] = "application/json"
    if login:
        headers["Authorization"] = login.header

    def exchange(connection: blocking.Connection) -> Answer:
        with ExitStack() as cleanup:
            cleanup.enter_context(connection)
            answer = connection.ask(method, path, None if body is None else json.dumps(body).encode(), headers)
            text = answer.read(_LARGEST)
            if keeps and not answer.read(1):
                cleanup.pop_all()
                KEPT.put((address, port, ca), connection)
        return Answer(answer.status, {name.lower(): value for name, value in answer.headers.items()}, text)

    try:
        if keeps and (kept := KEPT.take((address, port, ca))):
            with suppress(ConnectionError, ssl.SSLError, blocking.NotHttpError):  # the service has closed it
                kept.limit(tunnel.stretched(seconds, address))
                return exchange(kept)
        url = f"{'https' if ca else 'http'}://{address}:{port}"
        return exchange(blocking.Connection(url, seconds, tls=ca, connect=tunnel.connect))
    except OSError as error:
        raise UnansweredError(_why(address, error)) from None


def ask(address: str, port: int, question: bytes, *, seconds: float = SECONDS) -> str:
    """Send `question` and read until the other side closes. Raise UnansweredError."""
    try:
        with tunnel.connect((address, port), seconds) as connection:
            connection.sendall(question)
            parts = []
            while part := connection.recv(65536):
                parts.append(part)
    except OSError as error:
        raise UnansweredError(_why(address, error)) from None
    if not parts and (trouble := tunnel.trouble(address)):
        raise UnansweredError(words(NoWayError(trouble)))
    return b"".join(parts).decode(errors="replace")


def _why(address: str, error: Exception) -> str:
    """Return an error in plain words. If SSH has broken meanwhile, the service is not to blame."""
    trouble = None if isinstance(error, ssl.SSLCertVerificationError) else tunnel.trouble(address)
    return words(NoWayError(trouble) if trouble else error)


def words(error: Exception) -> str:
    """Return a network error in plain words."""
    return str(error) if isinstance(error, NoWayError) else blocking.words(error)


def gather(jobs: Mapping[Key, Callable[[], Value]], seconds: float) -> dict[Key, Value | None]:
    """Run all jobs at once and return the results after `seconds`, with None for unfinished jobs.

    The threads are daemons, so a job that hangs delays neither the result nor the exit of the process.
    An exception other than UnansweredError is a bug and is raised here.
    """
    results: dict[Key, Value | None] = dict.fromkeys(jobs)
    done: queue.SimpleQueue[tuple[Key, Value | None, Exception | None]] = queue.SimpleQueue()

    def work(key: Key, job: Callable[[], Value]) -> None:
        try:
            done.put((key, job(), None))
        except Exception as error:
            done.put((key, None, error))

    for key, job in jobs.items():
        threading.Thread(target=work, args=(key, job), daemon=True).start()
    begun, missing = time.monotonic(), len(jobs)
    while missing:
        try:
            key, value, error = done.get(timeout=max(0.001, tunnel.time_left(begun, seconds)))
        except queue.Empty:
            if tunnel.time_left(begun, seconds) > 0:
                continue
            break
        if error:
            raise error
        results[key] = value
        missing -= 1
    return results


def first(jobs: Sequence[Callable[[], Value]]) -> Value:
    """Run one job or more at once, and return the first result. Raise the last UnansweredError if all of them fail."""
    done: queue.SimpleQueue[tuple[Value] | Exception] = queue.SimpleQueue()

    def work(job: Callable[[], Value]) -> None:
        try:
            done.put((job(),))
        except Exception as error:
            done.put(error)

    for job in jobs:
        threading.Thread(target=work, args=(job,), daemon=True).start()
    outcome = done.get()
    for _ in jobs[1:]:
        outcome = done.get() if isinstance(outcome, UnansweredError) else outcome
    if isinstance(outcome, Exception):
        raise outcome
    return outcome[0]


def open_ports(
    targets: Iterable[tuple[str, int]], *, greeting: bytes = b"", seconds: float = SECONDS, direct: bool = False
) -> dict[tuple[str, int], str]:
    """Return "" for each address and port that accepts connections, else the reason, within about `seconds`.

    `greeting`: the first bytes that the service must send. A proxy in between may accept connections for a machine that
    does not exist. One thread handles thousands of targets. `direct`: from this computer, and not through SSH.
    """
    wanted = list(dict.fromkeys(targets))
    found = dict.fromkeys(wanted, "was not asked in time")

    async def one(target: tuple[str, int], slots: asyncio.Semaphore) -> None:
        async with slots:
            try:
                found[target] = await _greeted(target, greeting, seconds, direct=direct)
            except OSError as error:  # includes TimeoutError
                found[target] = words(error)

    async def every() -> None:
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
        slots = asyncio.Semaphore(
            max(1, min(_AT_ONCE, files // 4 if any(tunnel.carries(a) for a, _ in wanted) else files - 100))
        )
        tasks = [asyncio.create_task(one(target, slots)) for target in wanted]
        begun, late = time.monotonic(), set(tasks)
        while late and (left := tunnel.time_left(begun, seconds + 0.1)) > 0:
            _, late = await asyncio.wait(late, timeout=left)
        for task in late:
            task.cancel()

    if wanted:
        asyncio.run(every())
    return found


async def _greeted(target: tuple[str, int], greeting: bytes, seconds: float, *, direct: bool) -> str:
    reader, writer = await tunnel.open_connection(target, seconds, survey=True, direct=direct)
    try:
        async with asyncio.timeout(tunnel.stretched(seconds, target[0])):
            received = await reader.readexactly(len(greeting))
    except asyncio.IncompleteReadError:
        return "closes the connection at once"
    finally:
        writer.close()
    return "" if received == greeting else "is answered by something else"
