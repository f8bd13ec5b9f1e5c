"""Bring the chosen certificates into HAProxy by its command line, and into the files that its next start reads."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import Mapping
from pathlib import Path

from services.router.haproxy import certificates, files, runtime
from services.router.haproxy.reload import CHECKED_LIST
from services.router.settings import Settings
from services.router.tls.choice import Choice, Entry, Offer, choose

log = logging.getLogger(__name__)

AT_ONCE = 5  # certificates in one step of the controller, so that routes do not wait for a thousand
_DONE = ("New empty certificate store", "Transaction created", "Success!")


class Served:
    """The controller calls the steps in turn. `offers`: those of the store. `teams`: host name of a route -> its team.

    `fingerprint`: of what only a reload changes, empty without TLS. `refused`: file -> why HAProxy does not take it.
    """

    def __init__(self, settings: Settings, worker: runtime.Runtime) -> None:
        self._settings = settings
        self._worker = worker
        self._maps = Path(settings.maps_dir)
        self._folder = self._maps / "certificates"
        self._entries: dict[str, Entry] = {}  # by path
        self._inputs: object = None
        self._expiry = math.inf  # when the next certificate ends, and another one may win
        self._loaded: set[str] | None = None  # the paths in HAProxy's list, if known
        self._written = False
        self._chosen = self._running = ""  # the thumbprint of the fingerprint, and that of HAProxy
        self.found = certificates.Certificates()
        self.offers: tuple[Offer, ...] = ()
        self.teams: Mapping[str, str] = {}
        self.thumbprint = ""  # of the ACME account
        self.choice = Choice()
        self.certified: Mapping[str, bool] = {}
        self.fingerprint = ""
        self.refused: dict[str, str] = {}

    @property
    def is_due(self) -> bool:
        """Return whether HAProxy or its files lack something that was offered."""
        is_chosen = self._inputs == self._offered
        return bool(self.fingerprint) and not (is_chosen and self._written and self._loaded == self._entries.keys())

    @property
    def answers_challenges(self) -> bool:
        """Return whether HAProxy has the ACME account."""
        return bool(self.thumbprint) and self._running == self.thumbprint

    @property
    def _offered(self) -> object:
        return self.found, self.offers, self.teams, self.thumbprint

    async def look(self) -> None:
        """Read the operators' folders. Raises OSError."""
        folders = self._settings.certificates_dir, self._settings.topology_certificates_dir
        self.found = await asyncio.to_thread(certificates.look_into, self.found, *folders)

    def forget(self) -> None:
        """Ask HAProxy again what it has: it is another process, or an answer was lost."""
        self._loaded = None

    def distrust_files(self) -> None:
        """Compare the files with the choice again."""
        self._written = False

    def choose(self) -> bool:
        """Choose again if something has changed. Return whether the fingerprint or `certified` has."""
        inputs, now = self._offered, time.time()
        if inputs == self._inputs and now < self._expiry:
            return False
        offers = (*self.found.offers, *self.offers)
        self.choice, self._inputs = choose(offers, self.teams, now), inputs
        self._expiry = min((one.certificate.end for one in offers if one.certificate.end > now), default=math.inf)
        entries = {f"{self._folder}/{entry.file}": entry for entry in self.choice.entries()}
        self.refused = {path: why for path, why in self.refused.items() if path in entries}
        entries = {path: entry for path, entry in entries.items() if path not in self.refused}
        large = sorted(path for path, entry in entries.items() if _is_large(entry))
        before, self._chosen = self.fingerprint, self.thumbprint
        self.fingerprint = self.found.fingerprint and certificates.digest((self.found.fingerprint, large, self._chosen))
        self._written = self._written and before == self.fingerprint and entries.keys() == self._entries.keys()
        self._entries = entries
        certified, self.certified = self.certified, self.choice.certified()
        return before != self.fingerprint or certified != self.certified

    def write(self) -> None:
        """Write the certificates and their list. An older process still uses the list of its fingerprint."""
        if self._settings.acme:
            files.put(self._maps / "acme.map", self._chosen and f"account {self._chosen}\n", mode=0o644)
        if not self.fingerprint:
            return
        self._folder.mkdir(mode=0o700, exist_ok=True)
        for path, entry in self._entries.items():
            files.put(Path(path), entry.pem, mode=0o600)
        lines = [f"{self.found.default} !*", *(f"{path} {entry.filters}" for path, entry in self._entries.items())]
        files.put(self._list, "".join(f"{line}\n" for line in lines), mode=0o640)
        files.put(self._maps / CHECKED_LIST, f"{lines[0]}\n", mode=0o640)

    async def apply(self) -> None:
        """Send some differences. Call it while HAProxy has the fingerprint. Raises RuntimeSocketError and OSError.

        Old certificates go after the new ones have come, so no name is ever without one.
        """
        self._running = self._chosen
        if not self.is_due:
            return
        if self._loaded is None:
            shown = await self._worker.ask(runtime.command("show", "ssl", "crt-list", str(self._list)))
            self._loaded = {line.split()[0] for line in shown.splitlines() if line.startswith(f"{self._folder}/")}
        missing = sorted(self._entries.keys() - self._loaded)
        for path in missing[:AT_ONCE]:
            await self._add(path, self._entries[path], self._loaded)
        if len(missing) > AT_ONCE:
            return
        if not self._written:
            await asyncio.to_thread(self._replace_files)
            self._written = True
        for path in sorted(self._loaded - self._entries.keys())[:AT_ONCE]:
            answer = await self._worker.ask(runtime.command("del", "ssl", "crt-list", str(self._list), path))
            if "deleted" not in answer:
                raise runtime.RefusedError(f"del ssl crt-list {path}: {answer}")
            await self._worker.ask(runtime.command("del", "ssl", "cert", path))
            self._loaded.remove(path)

    async def _add(self, path: str, entry: Entry, loaded: set[str]) -> None:
        name = runtime.token(path)
        answers = await self._worker.run(
            [
                f"abort ssl cert {name}",  # these two clear what an interrupted attempt has left
                f"del ssl cert {name}",
                f"new ssl cert {name}",
                f"set ssl cert {name} <<\n{entry.pem}",
                f"commit ssl cert {name}",
                f"add ssl crt-list {runtime.token(str(self._list))} <<\n{name} {entry.filters}\n",
            ]
        )
        failed = [answer for answer in answers[2:] if not any(word in answer for word in _DONE)]
        if not failed:
            loaded.add(path)
            return
        await self._worker.run([f"abort ssl cert {name}", f"del ssl cert {name}"])
        if "ongoing transaction" in failed[0]:  # of a certificate that is no longer wanted
            listed = (await self._worker.ask("show ssl cert")).splitlines()
            await self._worker.run(
                [runtime.command("abort", "ssl", "cert", one[1:]) for one in listed if one[:1] == "*"]
            )
            return
        self.refused[path] = f"HAProxy rejects that for {entry.filters.split()[0]}: {failed[0].strip('+ ')[:300]}"
        log.warning("certificate: %s", self.refused[path])
        del self._entries[path]
        self._written = False

    def _replace_files(self) -> None:
        self.write()
        certificates.remove_lists(str(self._maps), self.fingerprint)
        for path in list(self._folder.iterdir()):
            if str(path) not in self._entries:
                path.unlink(missing_ok=True)

    @property
    def _list(self) -> Path:
        return self._maps / certificates.list_name(self.fingerprint)


def _is_large(entry: Entry) -> bool:
    return max(len(entry.pem), len(entry.filters)) > runtime.MAX_COMMAND
