"""Call the other registry. The agents' login is enough, because each registry only reads from the other one."""

from __future__ import annotations

import asyncio
import logging
import math
import ssl
import time
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any

from aiohttp import web

from services.registry.ledger import Entry
from services.registry.relay import Relay
from utopia_lib.http import asynchronous as http
from utopia_lib.messages.manifests import ACCEPTED
from utopia_lib.service.slowness import stretched

log = logging.getLogger(__name__)
MARK = "Utopia-Peer"  # a request with this header is answered from the own storage, so none goes in a circle
COPY_SECONDS = 240.0  # that a push waits for its copy; `utopia` gives up after 300 s
_GONE_SECONDS = stretched(8.0)  # without any answer, after which a push waits no longer
_SILENCE = stretched(30)  # seconds within a transfer
_QUICK = http.Limits(total=stretched(2))
_LONG = http.Limits(sock_connect=stretched(3), sock_read=_SILENCE)


class Peer:
    """`logins`: user and password. During a rotation there are two, and the other registry may know only one."""

    def __init__(self, url: str, tls: ssl.SSLContext, logins: Iterable[tuple[str, str]]) -> None:
        self.url, self.is_silent, self._heard = url, False, -math.inf
        self._logins = deque(logins)
        self._client = http.Client(url, limits=_LONG, tls=tls, connections=0)
        self._relay = Relay(url, tls=tls, silence=_SILENCE)

    async def close(self) -> None:
        """Close all connections."""
        await self._client.close()
        await self._relay.close()

    def heard(self) -> None:
        """Note a sign of life."""
        if self.is_silent:
            log.info("the other registry, %s, answers again", self.url)
        self.is_silent, self._heard = False, time.monotonic()

    async def state(self) -> str:
        """Return a text that changes when we may have missed something, or "" without an answer."""
        answer = await self._ask("GET", "/peer/state")
        return answer.text if answer and answer.status == 200 else ""

    async def entry(self, name: str) -> Entry:
        """Return its entry for a name, or an empty one without an answer."""
        answer = await self._ask("GET", "/peer/entry", params={"name": name})
        return Entry(*answer.json()) if answer and answer.status == 200 else Entry()

    async def has(self, path: str) -> bool:
        """Return whether it answers, and has what a path of the API names."""
        answer = await self._ask("GET" if path.endswith("/tags/list") else "HEAD", path)
        return answer is not None and answer.status == 200

    async def entries(self) -> dict[str, Entry]:
        """Return all its entries. Raise RequestError."""
        return {name: Entry(*entry) for name, entry in (await self.get("/peer/entries")).json().items()}

    async def get(self, path: str) -> http.Answer:
        """Return a successful answer. Raise RequestError."""
        return await self._client.request("GET", path, headers=self._headers(), check=True)

    async def send(self, path: str, target: http.Client, place: str) -> None:
        """Pass one of its blobs on to an upload. Raise RequestError."""
        async with self._client.stream("GET", path, headers=self._headers(), check=True) as blob:
            await target.request("PUT", place, data=http.pieces(blob, _SILENCE), check=True)

    async def answer(self, request: web.Request, query: Mapping[str, str] | None) -> web.StreamResponse:
        """Let it answer a client whose rights are checked. Raise RegistryError."""
        return await self._relay.answer(request, query, self._login())

    async def tell(self, names: Iterable[str]) -> str:
        """Wait until it has taken these names. Return "", or why it has not."""
        if self._is_gone():
            return "it does not answer"
        limits = http.Limits(total=COPY_SECONDS, sock_connect=_LONG.sock_connect)
        sent = self._client.request("POST", "/peer/take", json=list(names), headers=self._headers(), limits=limits)
        task = asyncio.create_task(sent)
        try:
            while not task.done():
                if self._is_gone():
                    return "it does not answer"
                await asyncio.wait([task], timeout=0.5)
            answer = task.result()
        except http.RequestError as error:
            return str(error)
        finally:
            task.cancel()
        try:
            return "" if answer.status == 204 else str(answer.json()["errors"][0]["message"])
        except (ValueError, LookupError, TypeError):
            return f"status {answer.status}: {answer.text[:300]}"

    def _is_gone(self) -> bool:
        return time.monotonic() - self._heard > _GONE_SECONDS

    async def _ask(self, method: str, path: str, **options: Any) -> http.Answer | None:
        """Return the answer to a quick request, if there is one."""
        try:
            for _ in range(len(self._logins)):
                login = self._logins[0]
                answer = await self._client.request(method, path, headers=self._headers(), limits=_QUICK, **options)
                if answer.status != 401:
                    self.heard()
                    return answer
                if self._logins[0] == login:  # requests at the same time must not change it back
                    self._logins.rotate()
            reason = "it rejects our login"
        except http.RequestError as error:
            reason = str(error)
        if not self.is_silent:
            log.warning("the other registry, %s, does not answer: %s", self.url, reason)
        self.is_silent = True
        return None

    def _login(self) -> dict[str, str]:
        return {MARK: "1", **http.login(*self._logins[0])}

    def _headers(self) -> dict[str, str]:
        return {"Accept": ACCEPTED, **self._login()}
