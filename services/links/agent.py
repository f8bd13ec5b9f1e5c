"""Keep the kernel's rules equal to what the scheduler's feed and Docker's containers require."""

from __future__ import annotations

import asyncio
import logging
import os
import socket
import time
from collections.abc import Collection, Iterator
from contextlib import contextmanager

from services.links import containers, kernel, probes, resets, table
from services.links.containers import Container
from services.links.files import Files
from services.links.monitor import Monitor
from services.links.primaries import Primaries
from services.links.refusals import Refusals
from services.links.scheduler import Scheduler
from services.links.settings import Settings
from services.links.ways import Endpoint, Ways, derive
from utopia_lib.messages.links import Report
from utopia_lib.service.slowness import stretched

log = logging.getLogger(__name__)

_PRIMARY_SECONDS, _SEARCH_SECONDS = 0.5, 0.1  # between two looks at a primary, and while a pair has none


class Agent:
    """The state of the service. Only `_apply` changes the table."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._files, self._scheduler = Files(settings), Scheduler(settings)
        self._feed, self._containers = self._files.feed(), self._files.containers()
        self._refusals = Refusals(settings, self._files.refusals())
        self._silent: set[Endpoint] = set()
        self._in_force: Ways | None = None
        self._faults: dict[str, str] = {}
        self._turn, self._monitor = asyncio.Lock(), Monitor()
        self._changed, self._untidy, self._news = asyncio.Event(), asyncio.Event(), asyncio.Event()
        self._replaced: set[Container] = set()  # have started or ended since the last `_tidy`
        self._may_have_flows = True  # a name has led somewhere since the last search for stale flows
        self._primaries, self._has_pairs = Primaries(), asyncio.Event()
        self._served: dict[str, str] = {}  # the primaries whose predecessors have no connections left

    async def run(self) -> None:
        """Work until cancelled. Raise OSError if the kernel rejects the first rules."""
        await self._meet_pairs()
        await self._apply()
        if self._in_force is None:
            raise OSError(f"the kernel needs nftables with NAT, or list {self._settings.name} in utopia-links.except")
        await self._check()
        _notify(b"READY=1")
        docker = containers.follow(self._settings.docker_socket, self._take)
        async with asyncio.TaskGroup() as group:
            for work in (docker, self._follow(), self._update(), self._watch(), self._probe(), self._tidy()):
                group.create_task(work)
            group.create_task(self._follow_primaries())

    def _take(self, running: frozenset[Container]) -> None:
        self._replaced |= running ^ self._containers
        self._containers = running
        self._files.write("containers", list(running))
        self._changed.set()
        self._untidy.set()

    async def _update(self) -> None:
        while await self._changed.wait():
            self._changed.clear()
            await self._apply()

    async def _follow(self) -> None:
        async with self._scheduler.client:
            while True:
                # Without a revision, the answer comes at once, and so shows whether the scheduler is there.
                is_doubtful = self._scheduler.silence or self._news.is_set() or self._in_force is None
                self._news.clear()
                report = Report(
                    "" if is_doubtful else self._feed.revision, self._settings.closed, self._refusals.totals
                )
                request = asyncio.create_task(self._scheduler.exchange(report))
                news = asyncio.create_task(self._news.wait())
                try:
                    await asyncio.wait([request, *([] if is_doubtful else [news])], return_when=asyncio.FIRST_COMPLETED)
                finally:
                    request.cancel()
                    news.cancel()
                if request.done() and (feed := request.result()) and feed != self._feed:
                    self._feed = feed
                    await self._meet_pairs()
                    await self._apply()
                    self._files.write("feed", feed)
                if "rules" in self._faults:
                    await asyncio.sleep(self._settings.check_seconds)

    async def _apply(self) -> None:
        async with self._turn:
            self._distrust_changed_table()
            feed = self._feed
            ways = derive(self._settings, feed, self._containers, self._silent, self._primaries.tasks)
            if ways.pairs:
                self._has_pairs.set()
            self._refusals.know(feed, ways, time.time())
            if ways == self._in_force:
                return
            had_names = self._in_force is None or bool(self._in_force.names)
            with self._noting("rules"):
                await self._load(ways)
                self._in_force = ways
            self._may_have_flows |= had_names or bool(ways.names)
            self._files.write("linked", list(ways.callers) if self._in_force else None)
            self._untidy.set()

    async def _load(self, ways: Ways) -> None:
        if self._in_force is not None:
            try:
                if change := table.change(self._in_force, ways):
                    await kernel.load(change)
                    self._monitor.read(own=1)
            except OSError as error:
                log.warning("writing the whole table again: %s", error)
                self._in_force = None
        if self._in_force is None:
            await kernel.load(table.whole(self._settings, ways))
            self._monitor.read(own=1)
            self._refusals.restart_counters()

    def _distrust_changed_table(self) -> None:
        self._monitor.read()
        if self._monitor.is_changed:
            log.warning("another program has changed the table %s: writing it again", table.NAME)
            self._monitor.is_changed, self._in_force = False, None

    async def _watch(self) -> None:
        while True:
            await asyncio.sleep(stretched(self._settings.check_seconds))
            await self._check()
            _notify(b"WATCHDOG=1")

    async def _check(self) -> None:
        """Repair the table, read its counters, and publish the status."""
        with self._noting("check"):
            async with self._turn:
                self._distrust_changed_table()
            if self._in_force is None:
                await self._apply()
            if self._refusals.count(await kernel.recorded(), self._containers, time.time()):
                self._files.write("report", Report(refusals=self._refusals.totals))
                self._news.set()
            if self._settings.closed:
                await kernel.filter_bridge(self._settings.bridge)
        if "flows" in self._faults:
            self._untidy.set()
        self._publish()

    def _publish(self) -> None:
        faults, scheduler = [*self._faults.values(), *self._files.faults.values()], self._scheduler
        status = {"at": time.monotonic(), "faults": faults, "heard": scheduler.heard, "silence": scheduler.silence}
        self._files.write("status", status | {"answered": scheduler.has_answered})

    async def _probe(self) -> None:
        """Check the edges that names lead to. While no scheduler answers, also check the instances."""
        settings = self._settings
        while True:
            await asyncio.sleep(settings.check_seconds)
            silent = await probes.silent_edges(settings, self._feed)
            if self._scheduler.silence:
                silent |= await probes.silent_instances(derive(settings, self._feed, self._containers))
            if silent != self._silent:
                self._silent = silent
                self._changed.set()

    async def _meet_pairs(self) -> None:
        """Find the primaries of newly used databases, before a task starts that calls them."""
        if any(each.pair for each in self._feed.targets.values()):
            known = self._in_force.pairs if self._in_force else {}
            pairs = derive(self._settings, self._feed, self._containers).pairs
            await self._primaries.look({app: members for app, members in pairs.items() if app not in known})

    async def _follow_primaries(self) -> None:
        """Lead to each new primary, and end the connections to the one before it."""
        primaries = self._primaries
        while await self._has_pairs.wait():
            before = dict(primaries.tasks)
            await primaries.look(self._in_force.pairs if self._in_force else {})
            primaries.keep_only(self._feed.targets)
            if primaries.tasks != before:
                await self._apply()
            ways = self._in_force or Ways()
            if new := {app: task for app, task in primaries.tasks.items() - self._served.items() if app in ways.pairs}:
                with self._noting("connections"):
                    log.info("the primaries are %s", ", ".join(sorted(new.values())))
                    await resets.end([each for each in await kernel.connections() if self._is_former(each, new)])
                    self._served = {app: task for app, task in (self._served | new).items() if app in ways.pairs}
            if not ways.pairs:
                self._has_pairs.clear()
            await asyncio.sleep(_PRIMARY_SECONDS if primaries.are_confirmed(ways.pairs) else _SEARCH_SECONDS)

    def _is_former(self, connection: kernel.Connection, apps: Collection[str]) -> bool:
        ways = self._in_force or Ways()
        caller = next((each.mac for each in self._containers if each.address == connection.source), "")
        app = ways.names.get((caller, connection.address), "")
        return app in apps and connection.endpoint not in ways.targets[app].get(connection.port, ())

    async def _tidy(self) -> None:
        """Remove what the kernel remembers of ended containers and of instances that get no more calls."""
        while await self._untidy.wait():
            self._untidy.clear()
            replaced = set(self._replaced)
            self._replaced.clear()
            with self._noting("flows"):
                await kernel.forget_neighbours({each.address for each in replaced})
                for address in {each.address for each in replaced - self._containers if each.task}:
                    await kernel.end_flows(address)
                if self._may_have_flows or "flows" in self._faults:  # each search reads the kernel's whole table
                    self._may_have_flows = self._in_force is None or bool(self._in_force.names)
                    flows = await kernel.flows()
                    self._may_have_flows |= bool(flows)
                    for source, endpoint in self._stale(flows):
                        await kernel.end_flows(source, endpoint)

    def _stale(self, flows: set[kernel.Flow]) -> set[tuple[str, Endpoint]]:
        ways, callers = self._in_force or Ways(), {each.address: each.mac for each in self._containers}

        def is_stale(flow: kernel.Flow) -> bool:
            app = ways.names.get((callers[flow.source], flow.address), "")
            return flow.endpoint not in ways.targets.get(app, {}).get(flow.port, ())

        return {(flow.source, flow.endpoint) for flow in flows if flow.source in callers and is_stale(flow)}

    @contextmanager
    def _noting(self, step: str) -> Iterator[None]:
        """Keep an error inside the context as a fault, until the step succeeds."""
        try:
            yield
        except OSError as error:
            if self._faults.get(step) != str(error):
                log.error("%s", error)  # noqa: TRY400 - a traceback adds nothing
            self._faults[step] = str(error)
        else:
            self._faults.pop(step, None)


def _notify(state: bytes) -> None:
    if systemd := os.environ.get("NOTIFY_SOCKET"):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection:
            connection.sendto(state, systemd)
