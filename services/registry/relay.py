"""Pass requests on to docker-registry and its answers back. Images of any size need the same little memory."""

from __future__ import annotations

import logging
import ssl
from collections.abc import Mapping

from aiohttp import web
from multidict import CIMultiDict
from yarl import URL

from services.registry.errors import invalid, unavailable
from utopia_lib.http import asynchronous as http
from utopia_lib.messages.manifests import ACCEPTED
from utopia_lib.service.slowness import stretched

log = logging.getLogger(__name__)
BUFFER = 512 * 1024  # bytes that one direction of a request can hold
_SILENCE = 900  # seconds: docker-registry checks whole layers before it answers
_AWAY = "the registry's storage does not answer; try again in a minute"
_HEALTH = http.Limits(total=stretched(2))
# They belong to one connection (RFC 9110, 7.6.1), or to this program alone.
_OWN = frozenset(
    {"authorization", "connection", "expect", "host", "keep-alive", "te", "trailer", "transfer-encoding", "upgrade"}
)


class Relay:
    """`storage`: URL of docker-registry, or of the other registry. `silence`: seconds after which a transfer fails."""

    def __init__(self, storage: str, *, tls: ssl.SSLContext | bool = True, silence: float = 0) -> None:
        self._storage, self._silence = URL(storage), silence or _SILENCE
        limits = http.Limits(sock_connect=3, sock_read=self._silence)
        self._client = http.Client(limits=limits, tls=tls, connections=0, verbatim=True, read_bufsize=BUFFER)

    async def close(self) -> None:
        """Close all connections."""
        await self._client.close()

    async def healthy(self) -> bool:
        """Return whether docker-registry answers."""
        try:
            return (await self._client.request("GET", self._storage / "v2/", limits=_HEALTH)).status == 200
        except http.RequestError:
            return False

    async def repositories(self) -> list[str]:
        """Return the whole catalogue. Raise RegistryError."""
        names: list[str] = []
        while True:
            query = {"last": names[-1]} if names else {}
            try:
                async with self._client.stream("GET", self._storage / "v2/_catalog", params=query, check=True) as page:
                    names += (await page.json())["repositories"]
            except http.RequestError as error:
                raise unavailable(_AWAY) from error
            if "next" not in page.links:
                return names

    async def lacks(self, path: str) -> bool:
        """Return whether docker-registry cannot serve a path of the API."""
        method = "GET" if path.endswith("/tags/list") else "HEAD"
        try:
            answer = await self._client.request(method, self._storage.with_path(path), headers={"Accept": ACCEPTED})
        except http.RequestError:
            return True
        return answer.status != 200

    async def whole(self, request: web.Request, body: bytes | None, path: str = "") -> web.Response:
        """Send a small request to docker-registry, and return its answer unsent. Raise RegistryError."""
        url = self._storage.with_path(path or request.path)
        try:
            answer = await self._client.request(request.method, url, headers=_passed(request.headers), data=body)
        except http.RequestError as error:
            raise unavailable(_AWAY) from error
        return web.Response(status=answer.status, headers=_passed(answer.headers), body=answer.body)

    async def answer(
        self, request: web.Request, query: Mapping[str, str] | None = None, login: Mapping[str, str] | None = None
    ) -> web.StreamResponse:
        """Send the request to docker-registry, and its answer to the client. Raise RegistryError.

        `query` replaces that of the request. `login`: further headers.
        """
        url = self._storage.with_path(request.path).with_query(request.query if query is None else query)
        body = request.content.iter_any() if request.body_exists else None
        response, headers = None, _passed(request.headers)
        headers.update(login or {})
        try:
            async with self._client.stream(request.method, url, headers=headers, data=body) as upstream:
                response = web.StreamResponse(status=upstream.status, headers=_passed(upstream.headers))
                await _pass_on(request, upstream, response, self._silence)
                return response
        except http.RequestError as error:
            if response is not None:  # the status is sent, so only a broken connection can show the failure
                raise
            if broken := request.content.exception():
                raise invalid(f"the request cannot be read: {broken}") from error
            raise unavailable(_AWAY) from error


async def _pass_on(request: web.Request, upstream: http.Response, response: web.StreamResponse, silence: float) -> None:
    try:
        await response.prepare(request)
        async for piece in http.pieces(upstream, silence):
            await response.write(piece)
        await response.write_eof()
    except ConnectionResetError:
        log.info("%s went away during %s %s", request.remote, request.method, request.path)


def _passed(headers: Mapping[str, str]) -> CIMultiDict[str]:
    return CIMultiDict((name, value) for name, value in headers.items() if name.lower() not in _OWN)
