"""Run etcd as a member of the one store: found it, join it, and keep its list of members current."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import shutil
import ssl
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from services.failover.settings import Settings
from utopia_lib.http import asynchronous as http
from utopia_lib.service.failover_store import encoded
from utopia_lib.service.settings import address

log = logging.getLogger(__name__)

SERVING, EMPTY, STUCK, SILENT = "serving", "empty", "stuck", "silent"  # `stuck`: it has data, but no majority
STATE = "Utopia-State"  # the header of /health that has one of them
_SOCKET = "etcd:0"  # etcd wants a port in the name
_SECONDS = 10.0  # longer than etcd's own limit for a request
_HEALTH_SECONDS = 2.0
_AGAIN_SECONDS = 1.0
_LEFT_SECONDS = 60.0  # for its unit to be stopped: the next start would join again
_MOST_MISSED = 10  # checks in a row; a new member needs a moment to open its port
_OPTIONS = (
    "--peer-client-cert-auth",
    "--pre-vote",  # a member that returns does not depose the leader
    "--auto-compaction-retention=5m",
    "--quota-backend-bytes=1073741824",
    "--snapshot-count=5000",  # so many changes stay in memory
    "--logger=zap",
    "--log-level=warn",
)


class EtcdError(Exception):
    """etcd has exited, or has lost its files."""


class Member:
    """`login`: the platform's user and password, for the gates of the other members."""

    def __init__(self, settings: Settings, login: tuple[str, str], tls: ssl.SSLContext | bool) -> None:
        self._settings, self._headers = settings, http.login(*login)
        self._data, self._peer = Path(settings.folder, "member"), f"https://{settings.own.peer}"
        self._others = {name: f"https://{at.client}" for name, at in settings.members.items() if name != settings.name}
        socket, limits = f"{settings.socket_folder}/{_SOCKET}", http.Limits(_SECONDS)
        self.etcd = http.Client("http://etcd", limits=limits, unix=socket, connections=0)
        self._gates = http.Client(limits=limits, tls=tls, keep=0)
        self._waits, self._leaves = "it is starting", False
        self._missed: Counter[str] = Counter()

    async def close(self) -> None:
        """Close all connections."""
        await self.etcd.close()
        await self._gates.close()

    async def call(self, method: str, body: Any = None, *, at: str = "") -> Any:
        """Return the answer of the own etcd, or of the gate with the URL `at`. Raise RequestError."""
        client, headers = (self._gates, self._headers) if at else (self.etcd, {})
        answer = await client.request("POST", f"{at}/v3/{method}", json=body or {}, headers=headers)
        if answer.status != 200:
            raise http.RequestError(http.Fault.ANSWER, f"{method}: {answer.text.strip()[:200]}")
        return answer.json()

    async def health(self, seconds: float | None = None) -> tuple[str, str]:
        """Return the state, and why this member cannot take writes, or ""."""
        if not self._has_data():
            return EMPTY, self._waits
        try:
            async with http.within(seconds or _HEALTH_SECONDS):
                await self.call("kv/range", {"key": encoded("/")})  # a majority must confirm it
                errors = (await self.call("maintenance/status")).get("errors", ())
        except http.RequestError:
            return STUCK, f"the store has no majority: start its members. {_way_out([self._settings.name])}"
        return SERVING, f"{'; '.join(errors)}. {_way_out(self._settings.members)}" if errors else ""

    async def leads(self) -> bool:
        """Return whether this member is the leader. Raise RequestError."""
        status = await self.call("maintenance/status")
        return bool(status.get("leader") == status["header"]["member_id"])

    async def leave(self) -> None:
        """Leave the store for good, so that the others keep a majority. Raise RequestError."""
        state, _ = await self.health(2 * _SECONDS)  # a slow store is not one without a majority
        if state == SERVING and len((await self.call("cluster/member/list"))["members"]) > 1:
            own = (await self.call("maintenance/status"))["header"]["member_id"]
            self._leaves = True
            await self.call("cluster/member/remove", {"ID": own})

    async def run(self) -> None:
        """Run etcd until the task is cancelled. Raise EtcdError or OSError."""
        first_start = () if self._has_data() else await self._enter()
        Path(self._settings.socket_folder, _SOCKET).unlink(missing_ok=True)  # after a kill
        process = await asyncio.create_subprocess_exec(*self._command(), *first_start, cwd=self._settings.socket_folder)
        try:
            removed = await self._watch(process)
        finally:
            if process.returncode is None:
                process.terminate()  # a leader hands over
                await process.wait()
        if (removed or (process.returncode or 0) >= 0) and SERVING in (await self._states()).values():
            self._forget()  # it was removed, or its files are damaged. The others have a majority without it
        if self._leaves:
            await asyncio.sleep(_LEFT_SECONDS)
        raise EtcdError(f"etcd has exited with status {process.returncode}; its own lines above have the reason")

    def _command(self) -> list[str]:
        own = self._settings
        return [
            "etcd",
            *_OPTIONS,
            f"--name={own.name}",
            f"--data-dir={own.folder}",
            f"--listen-client-urls=unix://{_SOCKET}",
            f"--advertise-client-urls=https://{own.own.client}",
            f"--listen-peer-urls={self._peer}",
            f"--initial-advertise-peer-urls={self._peer}",
            f"--peer-cert-file={own.certificate}",
            f"--peer-key-file={own.key}",
            f"--peer-trusted-ca-file={own.ca}",
            f"--peer-cert-allowed-hostname={own.peer_name}",
            "--initial-cluster-state=existing",  # only `_enter` may found a store
        ]

    async def _enter(self) -> tuple[str, ...]:
        """Wait until this member can join the store, or found it. Return the options for that."""
        self._forget()
        while True:
            states = await self._states()
            if self._settings.name == min(self._settings.members) and set(states.values()) <= {EMPTY}:
                log.warning("no member has data: founding an empty store")
                return "--initial-cluster-state=new", f"--initial-cluster={self._settings.name}={self._peer}"
            waits = "no store to join: " + ", ".join(f"{name} is {state}" for name, state in states.items())
            if serving := [name for name, state in states.items() if state == SERVING]:
                try:
                    return (f"--initial-cluster={await self._join(self._others[serving[0]])}",)
                except http.RequestError as error:  # one joins at a time, and only while all others run
                    waits = f"{serving[0]} does not let it join yet: {error}"
            elif stuck := [name for name, state in states.items() if state == STUCK]:
                waits += f". {_way_out(stuck)}"
            if waits != self._waits:
                log.warning("%s", waits)
            self._waits = waits
            await asyncio.sleep(_AGAIN_SECONDS)

    async def _join(self, gate: str) -> str:
        """Join under a new id, because the former one has forgotten its votes. A learner counts for no majority."""
        for each in (await self.call("cluster/member/list", at=gate))["members"]:
            (peer,) = each["peerURLs"]
            if peer == self._peer or await self._is_gone(peer):  # etcd adds no member while another is away
                await self.call("cluster/member/remove", {"ID": each["ID"]}, at=gate)
        added = await self.call("cluster/member/add", {"peerURLs": [self._peer], "isLearner": True}, at=gate)
        names = {added["member"]["ID"]: self._settings.name}
        return ",".join(f"{names.get(each['ID'], each['ID'])}={each['peerURLs'][0]}" for each in added["members"])

    async def _watch(self, process: asyncio.subprocess.Process) -> bool:
        """Return False when etcd exits, and True if it keeps waiting for a store that has removed it."""
        exited, had_data, published, last = asyncio.ensure_future(process.wait()), False, False, ""
        while not (await asyncio.wait([exited], timeout=_AGAIN_SECONDS))[0]:
            if had_data and not self._has_data():
                process.kill()
                raise EtcdError(f"{self._data} is lost; the next start joins the store again")
            had_data = self._has_data()
            try:
                async with http.within(_SECONDS):
                    if await self.leads():
                        await self._tend()
                    if not published:
                        await self._publish_address()
                        published = True
                last = ""
            except http.RequestError as error:
                if str(error) != last:
                    log.info("cannot check the members yet: %s", error)
                last = str(error)
                if not published and await self._is_removed():
                    log.warning("the store has removed this member: stopping etcd, to join again")
                    return True
        return False

    async def _is_removed(self) -> bool:
        """Ask the other gates. etcd learns it only from a member at an address that it has saved."""
        for name, state in (await self._states()).items():
            if state == SERVING:
                with contextlib.suppress(http.RequestError):
                    listed = (await self.call("cluster/member/list", at=self._others[name]))["members"]
                    own = self._settings.name
                    return not any(each.get("name") == own or self._peer in each["peerURLs"] for each in listed)
        return False

    async def _tend(self) -> None:
        """Promote a learner, and remove former members."""
        for each in (await self.call("cluster/member/list"))["members"]:
            (peer,) = each["peerURLs"]
            self._missed[each["ID"]] = self._missed[each["ID"]] + 1 if await self._is_gone(peer) else 0
            if self._missed[each["ID"]] >= _MOST_MISSED:
                log.warning("removing the former member at %s", peer)
                await self.call("cluster/member/remove", {"ID": each["ID"]})
            elif each.get("isLearner"):
                await self.call("cluster/member/promote", {"ID": each["ID"]})  # etcd refuses until it has caught up

    async def _publish_address(self) -> None:
        """Correct this member's entry after its host got another address."""
        own = (await self.call("maintenance/status"))["header"]["member_id"]
        for each in (await self.call("cluster/member/list"))["members"]:
            if each["ID"] == own and each["peerURLs"] != [self._peer]:
                await self.call("cluster/member/update", {"ID": own, "peerURLs": [self._peer]})

    async def _is_gone(self, peer: str) -> bool:
        """Return whether the settings lack a member, and it is silent too: the settings may be old."""
        place = peer.removeprefix("https://")
        if any(each.peer == place for each in self._settings.members.values()):
            return False
        try:
            async with asyncio.timeout(_AGAIN_SECONDS):
                _, writer = await asyncio.open_connection(*address(place))
        except OSError:
            return True
        writer.close()
        return False

    async def _states(self) -> dict[str, str]:
        async def ask(gate: str) -> str:
            try:
                return (await self._gates.request("GET", f"{gate}/health")).headers.get(STATE, SILENT)
            except http.RequestError:
                return SILENT

        return dict(zip(self._others, await asyncio.gather(*map(ask, self._others.values())), strict=True))

    def _has_data(self) -> bool:
        return any(self._data.glob("wal/*.wal"))

    def _forget(self) -> None:
        if self._data.exists():
            shutil.rmtree(self._data)


def _way_out(names: Iterable[str]) -> str:
    commands = "; ".join(f"bootstrap ssh {name} -- sudo /usr/lib/utopia/failover-forget" for name in names)
    return f"If it is lost, start an empty one: {commands}"
