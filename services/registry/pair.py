"""Answer requests together with the other registry: each change reaches both, and a reader gets the later state."""

from __future__ import annotations

import asyncio
import hashlib
import logging
import re
import secrets
import time
from collections.abc import Awaitable, Callable, Mapping
from weakref import WeakValueDictionary

import orjson
from aiohttp import hdrs, web

from services.registry import stock
from services.registry.copies import ERRORS, Copies
from services.registry.errors import RegistryError, denied, invalid, unavailable
from services.registry.ledger import Entry, name_of, parts_of
from services.registry.peer import Peer
from services.registry.relay import Relay

log = logging.getLogger(__name__)
_PATH = re.compile(r"/v2/(?P<repository>.+)/(?P<kind>manifests|blobs|tags)/(?P<reference>[^/]+)")
_LARGEST_MANIFEST = 4 << 20  # docker-registry's own limit
_LATER = 1_000_000  # nanoseconds by which a change follows the one before it, whatever the clocks show
Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class Pair:
    """`relay` leads to the own storage."""

    def __init__(self, relay: Relay, peer: Peer, copies: Copies) -> None:
        self._relay, self._peer, self._copies, self._ledger = relay, peer, copies, copies.ledger
        self._state = secrets.token_hex(8)  # new at each start, because a change may have been interrupted
        self._arriving = WeakValueDictionary[str, asyncio.Lock]()  # a failed push must not remove that of another

    async def close(self) -> None:
        """Close all connections."""
        await self._copies.close()
        await self._peer.close()

    def routes(self) -> list[tuple[str, str, Handler]]:
        """Return method, path and handler of what the other registry calls. They need the agents' login."""
        return [
            (hdrs.METH_GET, "/peer/state", self._own_state),
            (hdrs.METH_GET, "/peer/entry", self._entry),
            (hdrs.METH_GET, "/peer/entries", self._entries),
            (hdrs.METH_POST, "/peer/take", self._take),
        ]

    async def answer(
        self, request: web.Request, query: Mapping[str, str] | None, *, is_restore: bool
    ) -> web.StreamResponse:
        """Answer a client whose rights are checked. Raise RegistryError."""
        found = _PATH.fullmatch(request.path)
        if found and stock.is_name(found["repository"], found["reference"]):
            name = name_of(found["repository"], found["reference"]) if found["kind"] == "manifests" else ""
            if name and request.method == hdrs.METH_PUT:
                return await self._push(request, name, is_restore=is_restore)
            if "@" in name and request.method == hdrs.METH_DELETE:
                return await self._delete(request, name)
            # The HEAD of a layer is part of a push. Its upload or mount must happen here.
            is_read = request.method == hdrs.METH_GET or (name and request.method == hdrs.METH_HEAD)
            if is_read and not self._peer.is_silent and await self._is_behind(request.path, name):
                self._copies.hurry()
                return await self._peer.answer(request, query)
        return await self._relay.answer(request, query)

    async def _is_behind(self, path: str, name: str) -> bool:
        own = self._ledger.get(name) if name else Entry()
        if name and "@" not in name:
            theirs = await self._peer.entry(name)
            if theirs > own and theirs.digest != own.digest and not self._copies.is_offered(name):
                return True
        if self._peer.is_silent or (own.time and not own.digest):
            return False
        return await self._relay.lacks(path) and await self._peer.has(path)

    async def _push(self, request: web.Request, name: str, *, is_restore: bool) -> web.Response:
        repository, content = parts_of(name)[0], await _body(request)
        theirs = await self._peer.entry(name)
        if not self._peer.is_silent:
            try:  # the client has skipped what the other registry has, or the edge has changed over
                await self._copies.complete(repository, orjson.loads(content))
            except ERRORS as error:  # docker-registry gives the client the reason
                log.info("cannot complete %s from %s: %s", name, self._peer.url, error)
        if not is_restore:
            image = name if "@" in name else name_of(repository, f"sha256:{hashlib.sha256(content).hexdigest()}")
            async with self._arriving.setdefault(image, asyncio.Lock()):
                await self._store_in_both(request, image, content)
        async with self._copies.writing:
            before = max(theirs, self._ledger.get(name)).time
            response = await self._relay.whole(request, content)
            if response.status != 201:
                return response
            image = name_of(repository, response.headers["Docker-Content-Digest"])
            # A backup's tag must not replace that of a registry that is away.
            times = {name: 0 if is_restore else time.time_ns(), image: self._ledger.get(image).time + _LATER}
            times[name] = max(times[name], before + _LATER)
            for each, moment in times.items():
                self._ledger.stamp(each, moment)
        await self._tell(sorted(times, key=lambda each: each != image))
        return response

    async def _store_in_both(self, request: web.Request, image: str, content: bytes) -> None:
        """Store a new image before its tag moves. If the other registry works but cannot, raise RegistryError.

        A known image passes: to push it again is a repair, or a return to it.
        """
        async with self._copies.writing:
            if (before := self._ledger.get(image)).digest:
                return
            if (
                await self._relay.whole(request, content, "/v2/{}/manifests/{}".format(*parts_of(image)))
            ).status != 201:
                return  # the client gets the reason from its own request
            self._ledger.stamp(image, max(time.time_ns(), before.time + _LATER))
        reason = await self._peer.tell([image])
        if reason and not self._peer.is_silent and await self._peer.has("/health"):
            log.warning("%s is rejected, because %s cannot store it: %s", image, self._peer.url, reason)
            try:
                async with self._copies.writing:  # otherwise the next deployment would find it, and skip the push
                    await self._copies.delete(image)
            except ERRORS as error:
                log.warning("cannot remove %s again: %s", image, error)
            raise denied(
                f"the image needs a copy in the other registry, {self._peer.url}, which cannot store it ({reason}). "
                "Ask an operator to run `bootstrap status`, then push again. Rollbacks still work"
            )

    async def _delete(self, request: web.Request, image: str) -> web.Response:
        theirs = await self._peer.entry(image)
        if theirs.digest and not self._ledger.get(image).time:  # docker-registry deletes only what it has
            await self._taken([image])
        async with self._copies.writing:
            names = self._ledger.names_of(image)
            response = await self._relay.whole(request, None)
            if response.status != 202:
                return response
            before = max([theirs, *names.values()])
            self._ledger.bury({image, *names}, max(time.time_ns(), before.time + _LATER))
        await self._tell([image, *(names.keys() - {image})])
        return response

    async def _tell(self, names: list[str]) -> None:
        """Wait for the other registry. If it fails, go on: two registries must not be less available than one."""
        if reason := await self._peer.tell(names):
            log.warning("%s has not taken %s, and must catch up: %s", self._peer.url, ", ".join(names), reason)
            self._state = secrets.token_hex(8)

    async def _taken(self, names: list[str]) -> None:
        for name in names:
            try:
                if not (theirs := await self._peer.entry(name)).time:
                    raise ValueError("it returns no such entry")
                await self._copies.take(name, theirs)
            except ERRORS as error:
                raise unavailable(f"cannot copy {name} from {self._peer.url}: {error}") from error

    async def _own_state(self, _request: web.Request) -> web.Response:
        self._peer.heard()
        return web.Response(text=self._state)

    async def _entry(self, request: web.Request) -> web.Response:
        return web.json_response(self._ledger.get(_checked(request.query.get("name"))))

    async def _entries(self, _request: web.Request) -> web.Response:
        return web.json_response(await asyncio.to_thread(self._ledger.all))

    async def _take(self, request: web.Request) -> web.Response:
        """Copy a JSON list of names. The request has no content, so its sender needs no right to push."""
        try:
            names = list(orjson.loads(await _body(request)))
        except (ValueError, TypeError):
            raise RegistryError(400, "NAME_INVALID", "expected a JSON list of images") from None
        await self._taken([_checked(name) for name in names])
        return web.Response(status=204)


def _checked(name: object) -> str:
    try:
        return name_of(*parts_of(name if isinstance(name, str) else ""))
    except ValueError as error:
        raise RegistryError(400, "NAME_INVALID", str(error)) from None


async def _body(request: web.Request) -> bytes:
    try:
        return await request.clone(client_max_size=_LARGEST_MANIFEST + 1).read()
    except web.HTTPRequestEntityTooLarge:
        raise RegistryError(400, "MANIFEST_INVALID", "a manifest has at most 4 MiB") from None
    except (OSError, web.RequestPayloadError) as error:
        raise invalid(f"the request cannot be read: {error}") from error
