"""Copy images, tags and deletions from the other registry: one name after a push, or all that we have missed."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import Mapping
from typing import Any

from yarl import URL

from services.registry import garbage, stock
from services.registry.errors import RegistryError
from services.registry.ledger import Entry, Ledger, name_of, parts_of
from services.registry.needed import Image
from services.registry.peer import Peer
from services.registry.pushes import Pushes
from services.registry.settings import Settings
from utopia_lib.http import asynchronous as http

log = logging.getLogger(__name__)
ERRORS = (OSError, ValueError, RegistryError)
_PAUSE = 2.0  # s between two requests for the other registry's state
_ROUND_SECONDS = 600.0  # a round without a reason finds damaged images. Failed rounds slow down to this


class Copies:
    """`writing` is held while an entry changes, but never during a transfer of layers."""

    def __init__(self, settings: Settings, peer: Peer, pushes: Pushes) -> None:
        self.ledger, self.writing = Ledger(settings.folder), asyncio.Lock()
        self._settings, self._peer, self._pushes = settings, peer, pushes
        self._storage = http.Client(settings.storage, limits=http.Limits(sock_connect=3, sock_read=900), connections=0)
        self._due = asyncio.Event()

    async def keep(self) -> None:
        """Catch up whenever the other registry returns or changes its state, until this task is cancelled."""
        await asyncio.gather(self._watch(), self._rounds())

    async def close(self) -> None:
        """Close all connections."""
        await self._storage.close()

    def hurry(self) -> None:
        """Begin a round soon."""
        self._due.set()

    def is_offered(self, name: str) -> bool:
        """Return whether each registry sets this tag itself, at its start. Its time says nothing about its image."""
        return name in self._settings.offers

    async def take(self, name: str, theirs: Entry) -> None:
        """Apply an entry of the other registry, unless ours is later. Raise one of ERRORS."""
        repository, reference = parts_of(name)
        if not theirs.digest:
            async with self.writing:
                if theirs > self.ledger.get(name):
                    await self.delete(name)
                    self.ledger.bury([name], theirs.time)
            return
        async with self._pushes.request():
            await self._image(repository, theirs.digest)
            async with self.writing:
                if theirs > self.ledger.get(name) and stock.has(self._settings.folder, repository, theirs.digest):
                    if reference == theirs.digest:
                        self.ledger.stamp(name, theirs.time)
                    else:
                        self.ledger.tag(name, theirs)

    async def complete(self, repository: str, manifest: Any) -> None:
        """Copy what a manifest names and we lack. Raise one of ERRORS."""
        images, blobs = stock.contents(manifest)
        for digest in images:
            await self._image(repository, digest)
        for digest in blobs:
            path = f"/v2/{repository}/blobs/{digest}"
            if (await self._storage.request("HEAD", path)).status != 200:
                begun = await self._storage.request("POST", f"/v2/{repository}/blobs/uploads/", check=True)
                place = URL(begun.headers["Location"]).raw_path_qs
                await self._peer.send(path, self._storage, f"{place}&digest={digest}")

    async def _image(self, repository: str, digest: str) -> None:
        if stock.has(self._settings.folder, repository, digest):
            return
        name, path = name_of(repository, digest), f"/v2/{repository}/manifests/{digest}"
        theirs = Entry(*(await self._peer.get(f"/peer/entry?name={name}")).json())
        manifest = await self._peer.get(path)
        await self.complete(repository, manifest.json())
        async with self.writing:
            if (latest := max(theirs, self.ledger.get(name))).digest:  # it may have been deleted meanwhile
                kind = {"Content-Type": manifest.headers["Content-Type"]}
                await self._storage.request("PUT", path, data=manifest.body, headers=kind, check=True)
                self.ledger.stamp(name, latest.time)

    async def delete(self, name: str) -> None:
        """Remove an image or a tag, without a record. Raise one of ERRORS."""
        repository, reference = parts_of(name)
        if "@" not in name:
            self.ledger.untag(name)
        elif self.ledger.get(name).digest:
            await self._storage.request("DELETE", f"/v2/{repository}/manifests/{reference}", check=True)

    async def _watch(self) -> None:
        before = ""
        while True:
            if (state := await self._peer.state()) and state != before:
                self.hurry()
            before = state
            await asyncio.sleep(_PAUSE)

    async def _rounds(self) -> None:
        pause, failures = _ROUND_SECONDS, 0
        while True:
            try:
                await asyncio.wait_for(self._due.wait(), pause)
            except TimeoutError:
                if self._peer.is_silent:
                    continue
            self._due.clear()
            try:
                failures = 0 if await self._round() else failures + 1
            except ERRORS as error:
                log.warning("cannot compare the images with those of %s: %s", self._peer.url, error)
                failures += 1
            # Each attempt counts as a push, so quick ones without end would keep the garbage collection away.
            pause = min(_PAUSE * 2 ** min(failures, 10), _ROUND_SECONDS) if failures else _ROUND_SECONDS

    async def _round(self) -> bool:
        """Take all that we lack, the newest first. Return whether nothing failed."""
        wanted, failed = await self._wanted(), 0
        for name in sorted(wanted, key=wanted.__getitem__, reverse=True):
            try:
                await self.take(name, wanted[name])
            except ERRORS as error:
                log.warning("cannot copy %s from %s: %s", name, self._peer.url, error)
                failed += 1
                if self._peer.is_silent or isinstance(error, RegistryError):  # the others would fail alike
                    return False
        if wanted:
            log.info("caught up with %s: %d of %d images and tags", self._peer.url, len(wanted) - failed, len(wanted))
        return not failed

    async def _wanted(self) -> dict[str, Entry]:
        theirs = await self._peer.entries()
        own = await asyncio.to_thread(self.ledger.all)
        wanted = await asyncio.to_thread(self._missed, own, theirs)
        old = (time.time() - self._settings.keep_days * garbage.DAY) * 1e9
        if min((entry.time for entry in wanted.values() if entry.digest), default=math.inf) < old:
            # Do not bring back what the garbage collection removes.
            both = own | {name: max(entry, own.get(name, entry)) for name, entry in wanted.items()}
            unneeded = await garbage.unneeded(self._settings, _images(both))
            for name, entry in list(wanted.items()):
                if (parts_of(name)[0], entry.digest) in unneeded:
                    del wanted[name]
                    if "@" not in name and own.get(name, Entry()).digest not in ("", entry.digest):
                        wanted[name] = Entry(entry.time)  # our tag is outdated, and must not outlast theirs
        return wanted

    def _missed(self, own: Mapping[str, Entry], theirs: Mapping[str, Entry]) -> dict[str, Entry]:
        """Return their later entries, and those of our damaged images."""

        def is_damaged(name: str) -> bool:
            return "@" in name and bool(own[name].digest) and not stock.has(self._settings.folder, *parts_of(name))

        return {
            name: entry
            for name, entry in theirs.items()
            if not self.is_offered(name)
            and (name not in own or entry > own[name] or (entry.digest and is_damaged(name)))
        }


def _images(entries: Mapping[str, Entry]) -> list[Image]:
    """Return the images as the garbage collection sees them. Their parts are left out: those come with the whole."""
    tags: dict[str, set[str]] = {}
    for name, entry in entries.items():
        repository, reference = parts_of(name)
        if entry.digest and reference != entry.digest:
            tags.setdefault(name_of(repository, entry.digest), set()).add(reference)
    return [
        Image(*parts_of(name), entry.time / 1e9, frozenset(tags.get(name, ())))
        for name, entry in entries.items()
        if entry.digest and "@" in name
    ]
