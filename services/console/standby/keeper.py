"""Keep each pair whole: admit its members, let the twin follow, and replace a lost standby. Only the leader does."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import Mapping

from services.console.data import agents, loss
from services.console.errors import AwayError, ConsoleError
from services.console.explain import lost_data
from services.console.platform import drains, marathon, marathon_lists, mesos, recovery
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import folders, pairs, running
from services.console.records.facts import gather
from services.console.records.pairs import Records
from services.console.releases import draft, standby
from services.console.standby import admission, leaving, releases
from utopia_lib.model.databases import pair
from utopia_lib.model.definition.labels import STANDBY

log = logging.getLogger(__name__)

BUSY_SECONDS, LOOK_SECONDS, REST_SECONDS = 0.5, 2.0, 60.0  # between turns: in deployments, with pairs, and without
RETRY_SECONDS = 10.0
LOST_SECONDS = 600.0  # for which a standby's host is away, before another host gets a new copy
_STORE_CHANGED = "updated to the failover store's new hosts or CA"


async def run(console: Console) -> None:
    """Work until cancelled. A pair serves, and fails over, without this."""
    if console.failover is None:
        return
    keepers: dict[str, Keeper] = {}
    async with asyncio.TaskGroup() as group:
        while True:
            try:
                change = await console.store.next_change(running.FOLDER)
                await recovery.restored(console)
                busy, known = await running.apps(console.store), await pairs.with_password(console)
                listed = await marathon_lists.labelled(console, STANDBY) if known else []
            except AwayError as error:
                log.warning("standbys wait: %s", error)
                await asyncio.sleep(LOOK_SECONDS)
                continue
            members = {each.id[1:]: each for each in listed}
            for app in known:
                if (keeper := keepers.setdefault(app, Keeper(console, app))).due <= time.monotonic():
                    keeper.due = math.inf
                    group.create_task(keeper.turn(members, busy))
            await asyncio.wait([change], timeout=0 if busy else LOOK_SECONDS if members else REST_SECONDS)
            await asyncio.sleep(BUSY_SECONDS)


class Keeper:
    """What this leader remembers of one database. The next leader needs none of it."""

    def __init__(self, console: Console, app: str) -> None:
        self._console, self._app, self._name = console, app, app.partition("/")[2]
        self.due = 0.0
        self._has_login: bool | None = None
        self._current: tuple[str, str] | None = None  # the versions with which both members needed no release
        self._away: dict[str, float] = {}  # host -> since when

    async def turn(self, members: Mapping[str, App], busy: list[str]) -> None:
        """Do what is due. `busy`: the applications with a deployment."""
        pause = 0.0
        try:
            if first := members.get(self._app):
                await self._keep(first, members.get(pair.partner(self._app)), busy)
            elif self._has_login is not False and self._app not in busy:
                await self._retire()
        except ConsoleError as error:
            log.warning("%s: its standby waits: %s: %s", self._app, error.problem, error.cause or error.lines)
            pause = 0.0 if isinstance(error, AwayError) else RETRY_SECONDS
        except Exception:  # one odd database must not end the leader's term
            log.exception("%s: its standby cannot be kept", self._app)
            pause = RETRY_SECONDS
        finally:
            self.due = time.monotonic() + pause

    async def _retire(self) -> None:
        live = await marathon.read(self._console.marathon, f"/{self._app}")  # the list may be from before a rollback
        if not (live and STANDBY in live.labels):
            await pairs.revoke(self._console, self._app)
            self._has_login = False

    async def _keep(self, first: App, twin: App | None, busy: list[str]) -> None:
        console, app = self._console, self._app
        seen = await pairs.read(console, app)
        if not self._has_login or "pair" not in seen.texts:
            await pairs.grant(console, app, seen)
            self._has_login = True
            return
        own, is_busy, twin_is_busy = seen.state(self._name), app in busy, pair.partner(app) in busy
        is_lost = bool(twin and own and own.waits and not seen.leader) and await self._is_lost(twin)
        changes = admission.decide(
            seen,
            self._name,
            has_twin=bool(twin) or twin_is_busy,
            twin_is_lost=is_lost,
            is_busy=is_busy or not first.wanted or bool(await running.job_of(console.store, app)),
        )
        if changes:
            if await pairs.change(console, app, seen, changes):
                log.info("%s: its pair has the records %s", app, {name: each for name, each in changes.items() if each})
        elif own and own.leaving and not is_busy:
            await leaving.advance(console, app)
        elif seen.id and first.wanted and not (seen.is_alone or is_busy):
            for member, other in ((first, twin), (twin, first)):
                if member and other:
                    await self._mend(seen, member, other)
            if not twin_is_busy and (twin is None or self._current != (first.version, twin.version)):
                await self._follow(seen)
        elif first.wanted and not (seen.leader or is_busy or twin_is_busy):
            await self._renew(first, twin)

    async def _renew(self, *members: App | None) -> None:
        """Tell the next member where the store is now, as after a restore of the platform at other addresses."""
        for member in filter(None, members):
            facts = await gather(self._console, member.id[1:])
            spec = standby.with_store(live := draft.live_spec(facts), self._console.settings)
            if spec != live and not (facts.running or await self._is_lost(member)):
                await releases.repeat(self._console, facts, spec, _STORE_CHANGED)
                return

    async def _is_lost(self, member: App | None) -> bool:
        known = agents.access(self._console.settings, "the data folders")[0]
        return bool(member and (folders.host_of(member) not in known or await lost_data.find(self._console, member)))

    async def _follow(self, seen: Records) -> None:
        """Deploy the next member whose value is out of date, but not the only one that can serve."""
        console, name, other = self._console, self._name, pair.partner(self._name)
        first, twin = await asyncio.gather(gather(console, self._app), gather(console, pair.partner(self._app)))
        if first.running or twin.running or not standby.is_member(first.spec):
            return
        spec = standby.with_store(live := draft.live_spec(first), console.settings)
        wanted, own = standby.twin_of(spec), seen.state(name)
        if twin.spec is None:
            is_needed = seen.holder == other or (not seen.leader and seen.standby == other)
            if is_needed or (seen.leader == name and own and own.id == seen.id):
                await releases.follow(console, first, twin, wanted, needs_folder=is_needed)
        elif twin.spec.application != wanted.application:
            if (seen.leader != other or seen.standby) and twin.data_host not in self._away:
                await releases.follow(console, first, twin, wanted, needs_folder=True)
        elif spec != live:
            if (seen.leader != name or seen.standby) and first.data_host not in self._away:
                await releases.repeat(console, first, spec, _STORE_CHANGED)
        else:
            self._current = first.base, twin.base

    async def _mend(self, seen: Records, member: App, other: App) -> None:
        """Give up the folder of a standby that has lost it, or whose host stays away."""
        console, host = self._console, folders.host_of(member)
        is_standby = seen.leader == seen.holder == other.id.rpartition("/")[2]
        # While its Patroni runs, also without its agent, a second one of that name could pass for synchronous.
        if not is_standby or f"members/{member.id.rpartition('/')[2]}" in seen.texts:
            self._away.pop(host, None)
        elif any(each["hostname"] == host and each.get("active") for each in await mesos.slaves(console)):
            self._away.pop(host, None)
            if not any(each.running for each in member.instances) and await lost_data.find(console, member):
                log.warning("%s: its folder on %s is lost, so it copies the primary", member.id[1:], host)
                await loss.accept(console, member, may_be_empty=False)
        else:
            seconds = time.monotonic() - self._away.setdefault(host, time.monotonic())
            is_removed = host not in agents.access(console.settings, "the data folders")[0]
            if is_removed or (seconds >= LOST_SECONDS and host not in await drains.read(console)):
                facts = await gather(console, member.id[1:])
                if facts.data_host == host and not facts.running:
                    await releases.replace_host(console, facts, folders.host_of(other))
