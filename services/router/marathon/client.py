"""Read applications and events from Marathon's REST API. Try the endpoints in turn."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager
from typing import Any
from urllib.parse import quote

import orjson

from services.router.marathon import newer
from utopia_lib.http import asynchronous as http
from utopia_lib.http import trust
from utopia_lib.messages import edge_report
from utopia_lib.service.slowness import stretched
from utopia_lib.service.sse import Event, EventTooLongError, Parser

EMBED = "embed=app.tasks&embed=app.deployments&embed=app.readiness"
REQUEST_SECONDS = stretched(20.0)
CONNECT_SECONDS = stretched(3.0)
NO_LEADER = (502, 503, 504)
SILENCE_SECONDS = stretched(22.0)  # Marathon sends an empty line every 10 s, our scheduler every 5 s


class MarathonError(Exception):
    """No endpoint gave a usable answer; says what each one did."""


class MarathonClient:
    """Use as an async context manager. The endpoint that answered last is asked first."""

    def __init__(
        self,
        endpoints: tuple[str, ...],
        *,
        user: str | None = None,
        password: Callable[[], str | None] = lambda: None,
        ca_file: str | None = None,
    ) -> None:
        self._endpoints = [endpoint.rstrip("/") for endpoint in endpoints]
        self._user = user
        self._password = password
        self._client = http.Client(tls=trust.context(ca_file or ""))
        self.answer = edge_report.Answer()  # to the last report
        self.newer: frozenset[str] = frozenset()  # by the last answer of `apps`: tasks that its store does not know

    @property
    def endpoint(self) -> str:
        """Return the endpoint that is tried first."""
        return self._endpoints[0]

    async def __aenter__(self) -> MarathonClient:
        return self

    async def __aexit__(self, *error: object) -> None:
        await self._client.close()

    async def apps(self) -> list[Any]:
        """Return the documents of all applications. Raises MarathonError."""
        document = await self._get(f"/v2/apps?{EMBED}")
        if not isinstance(document, dict) or not isinstance(document.get("apps"), list):
            raise MarathonError(f"{self.endpoint}: /v2/apps is no list of applications")
        apps: list[Any] = document["apps"]
        tasks = document.get(newer.KEY)
        self.newer = frozenset(map(str, tasks if isinstance(tasks, list) else ()))
        return apps

    async def app(self, identity: str) -> Any | None:
        """Return the document of one application, or None if it does not exist. Raises MarathonError."""
        document = await self._get(f"/v2/apps/{quote(identity.lstrip('/'))}?{EMBED}")
        if document is not None and not isinstance(document, dict):
            raise MarathonError(f"{self.endpoint}: /v2/apps{identity} is not an application")
        return None if document is None else document.get("app")

    async def events(self) -> AsyncIterator[Event]:
        """Yield events until the stream ends. Raises MarathonError."""
        problems = []
        for endpoint in list(self._endpoints):
            try:
                async with self._request(endpoint, "/v2/events?plan-format=light", stream=True) as response:
                    if response.status != 200:
                        problems.append(f"{endpoint}: HTTP {response.status}")
                        continue
                    self._prefer(endpoint)
                    parser = Parser()
                    yield Event("connected", "")
                    async for received in http.pieces(response, SILENCE_SECONDS):
                        for event in parser.feed(received):
                            yield event
                    return
            except (OSError, ValueError, EventTooLongError) as error:
                problems.append(f"{endpoint}: {error}")
        raise MarathonError("; ".join(problems))

    async def report(self, report: edge_report.Report) -> int:
        """Send a report, and return the status of the answer. Its body replaces `answer`. Raises MarathonError."""
        problems = []
        for endpoint in list(self._endpoints):
            try:
                async with self._request(endpoint, edge_report.PATH, post=report.document()) as response:
                    if response.status not in NO_LEADER:
                        self.answer = edge_report.answer(await response.read() if response.status == 200 else b"{}")
                        self._prefer(endpoint)
                        return response.status
                    problems.append(f"{endpoint}: HTTP {response.status}")
            except (OSError, ValueError) as error:
                problems.append(f"{endpoint}: {error}")
        raise MarathonError("; ".join(problems))

    async def _get(self, path: str) -> Any:
        """Return the decoded answer, None for 404."""
        problems = []
        for endpoint in list(self._endpoints):
            try:
                async with self._request(endpoint, path) as response:
                    body = await response.read()
                    if response.status == 404 and path.startswith("/v2/apps/"):
                        return None
                    if response.status != 200:
                        problems.append(f"{endpoint}: HTTP {response.status}")
                        continue
                    document = (
                        orjson.loads(body) if len(body) < 200_000 else await asyncio.to_thread(orjson.loads, body)
                    )
                    self._prefer(endpoint)
                    return document
            except (OSError, ValueError) as error:
                problems.append(f"{endpoint}: {error}")
        raise MarathonError("; ".join(problems))

    def _request(
        self, endpoint: str, path: str, *, stream: bool = False, post: Any = None
    ) -> AbstractAsyncContextManager[http.Response]:
        total, silence = (None, SILENCE_SECONDS) if stream else (REQUEST_SECONDS, None)
        limits = http.Limits(total, sock_connect=CONNECT_SECONDS, sock_read=silence)
        headers = {"Accept": "text/event-stream" if stream else "application/json"}
        headers |= http.login(self._user, self._password() or "") if self._user else {}
        method = "GET" if post is None else "POST"
        return self._client.stream(method, endpoint + path, json=post, limits=limits, headers=headers, redirects=True)

    def _prefer(self, endpoint: str) -> None:
        self._endpoints.remove(endpoint)
        self._endpoints.insert(0, endpoint)
