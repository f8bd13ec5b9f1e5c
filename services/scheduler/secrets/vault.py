"""Keep the secrets of all applications. They are encrypted in memory too, and decrypted for each launch."""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Protocol

from services.common.secret_keys import key_id, storage_key
from services.scheduler.definitions.app import App
from services.scheduler.definitions.errors import INVALID_OBJECT, Problems
from services.scheduler.definitions.rules_secrets import MOST_SECRETS
from services.scheduler.secrets import keys
from services.scheduler.secrets.change import MOST_BYTES, Change
from services.scheduler.secrets.errors import InUseError, SecretError
from services.scheduler.secrets.store import Entries, Entry

ONLY_FILE = "has a NUL byte or is not UTF-8, so it can only be a file"
_NAMED = 5  # applications in a message


class Store(Protocol):
    """Stores encrypted secrets."""

    async def load(self) -> dict[str, Entries]:
        """Return the secrets of all applications by id."""

    async def save(self, app_id: str, entries: Entries) -> None:
        """Replace the secrets of an application."""


class Vault:
    """A source is /TEAM/APP/NAME. Methods raise NoKeyError, and those that wait also the store's errors."""

    def __init__(self, store: Store, key_file: str | None) -> None:
        self._store = store
        self._key_file = key_file
        self._entries: dict[str, Entries] = {}
        self._order = asyncio.Lock()

    async def load(self) -> None:
        """Read what earlier leaders stored. This needs no key."""
        self._entries = await self._store.load()

    def keys(self) -> tuple[bytes, ...]:
        """Return the keys, first the one that encrypts."""
        return keys.current(self._key_file)

    def of(self, app_id: str) -> Entries:
        """Return the secrets of an application by name."""
        return self._entries.get(app_id, {})

    def values(self, sources: Collection[str]) -> dict[str, bytes]:
        """Return the newest value of each source. Raise SecretError with all that are missing or unreadable."""
        known = _by_id(self.keys())
        values, problems = {}, []
        for source in sorted(sources):
            app_id, _, name = source.rpartition("/")
            try:
                values[source] = _opened(source, self.of(app_id).get(name), known)
            except SecretError as error:
                problems.append(str(error))
        if problems:
            raise SecretError("; ".join(problems))
        return values

    async def change(self, app_id: str, change: Change, apps: Callable[[], Iterable[App]]) -> None:
        """Apply all of a change or nothing. `apps()`: all definitions. Raise InvalidDefinition or InUseError."""
        async with self._order:
            key, before = self.keys()[0], self.of(app_id)
            after = {name: entry for name, entry in before.items() if name not in change.unset}
            for name, value in change.values.items():
                revision = before[name].revision + 1 if name in before else 1
                encrypted = keys.encrypt(storage_key(key), value, f"{app_id}/{name}")
                after[name] = Entry(revision, change.by, int(time.time()), len(value), key_id(key), encrypted)
            _check(app_id, change, before, after, [app for app in apps() if app.secrets])
            await self._save(app_id, after)

    async def reencrypt(self) -> None:
        """Encrypt everything with the first key. What no key opens stays as it is."""
        async with self._order:
            await self.load()  # a write that ended with an error may have been done
            ring = self.keys()
            known, first = _by_id(ring), key_id(ring[0])
            for app_id, entries in tuple(self._entries.items()):
                renewed = dict(entries)
                for name, entry in entries.items():
                    source = f"{app_id}/{name}"
                    if entry.key != first and (value := _decrypted(source, entry, known)) is not None:
                        renewed[name] = replace(entry, key=first, encrypted=keys.encrypt(known[first], value, source))
                if renewed != entries:
                    await self._save(app_id, renewed)

    def survey(self) -> tuple[Mapping[str, int], list[str]]:
        """Return the number of readable secrets by the id of their key, and the sources of all others."""
        known = _by_id(self.keys())
        readable: Counter[str] = Counter()
        unreadable = []
        for source, entry in self._all():
            if _decrypted(source, entry, known) is None:
                unreadable.append(source)
            else:
                readable[entry.key] += 1
        return dict(readable), sorted(unreadable)

    def sources(self) -> list[str]:
        """Return the sources of all secrets. This needs no key."""
        return sorted(source for source, _ in self._all())

    def _all(self) -> Iterator[tuple[str, Entry]]:
        for app_id, entries in self._entries.items():
            yield from ((f"{app_id}/{name}", entry) for name, entry in entries.items())

    async def _save(self, app_id: str, entries: Entries) -> None:
        await self._store.save(app_id, entries)
        if entries:
            self._entries[app_id] = entries
        else:
            self._entries.pop(app_id, None)


def is_text(value: bytes) -> bool:
    """Return whether Docker passes the value unchanged as a variable. It replaces bytes that are not UTF-8."""
    return b"\0" not in value and value.decode(errors="replace").encode() == value


def _by_id(ring: Iterable[bytes]) -> dict[str, bytes]:
    return {key_id(key): storage_key(key) for key in ring}


def _decrypted(source: str, entry: Entry, known: Mapping[str, bytes]) -> bytes | None:
    return keys.decrypt(known[entry.key], entry.encrypted, source) if entry.key in known else None


def _opened(source: str, entry: Entry | None, known: Mapping[str, bytes]) -> bytes:
    if entry is None:
        raise SecretError(f"the secret {source} is not set")
    value = _decrypted(source, entry, known)
    if value is not None:
        return value
    if entry.key in known:
        raise SecretError(f"the secret {source} is damaged in ZooKeeper: set it again")
    raise SecretError(
        f"the secret {source} needs the key {entry.key}, but the scheduler has {', '.join(known)}: "
        "an operator must restore that key, or you set the secret again"
    )


def _check(app_id: str, change: Change, before: Entries, after: Entries, apps: Collection[App]) -> None:
    problems = Problems()
    for name in change.unset:
        if name not in before:
            problems.add("/unset", f"{app_id} has no secret {name}")
    if len(after) > MOST_SECRETS:
        problems.add("/set", f"{app_id} would have {len(after)} secrets, but at most {MOST_SECRETS} are allowed")
    if (size := sum(entry.size for entry in after.values())) > MOST_BYTES:
        problems.add("/set", f"the secrets of {app_id} would have {size} bytes, but at most {MOST_BYTES} are allowed")
    variables = {app.secrets[name]: app.id for app in apps for name in app.secret_variables.values()}
    for name, value in change.values.items():
        if (user := variables.get(f"{app_id}/{name}")) and not is_text(value):
            problems.add(f"/set/{name}", f"the value {ONLY_FILE}, but {user} uses it as a variable")
    problems.raise_as(INVALID_OBJECT)
    used = [
        f"{name} is used by {', '.join(users[:_NAMED])}"
        for name in change.unset
        if (users := sorted(app.id for app in apps if f"{app_id}/{name}" in app.secrets.values()))
    ]
    if used:
        raise InUseError(f"{'; '.join(used)}. Deploy without it first. Nothing was changed.")
