"""Run the whole router: Marathon and ZooKeeper -> routes -> HAProxy."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import socket
import time
from collections.abc import Awaitable, Callable
from typing import Any

from services.router import state_file
from services.router.haproxy.controller import Controller
from services.router.haproxy.old_processes import OldProcesses
from services.router.haproxy.reload import ReloadError
from services.router.haproxy.render import Renderer
from services.router.marathon.client import MarathonClient
from services.router.marathon.watcher import Watcher
from services.router.older import inherited
from services.router.reporter import Reporter
from services.router.rules.claims import Problem, Readings
from services.router.rules.codec import Rule
from services.router.rules.routes import Routes, check, make
from services.router.rules.store import RuleStore, StoreError
from services.router.rules.verdicts import Verdicts
from services.router.settings import Settings, secret
from services.router.stopping import Stopping
from services.router.targets import Targets
from services.router.tls.keeper import Keeper
from utopia_lib.routes.acl import RuleError

log = logging.getLogger(__name__)

SAVE_SECONDS = 2.0
PATIENCE_SECONDS = 5.0  # after a start, for the applications and rules of now
RESOLVE_AGAIN_SECONDS = 30.0
SHARE_SECONDS = 1.0  # another edge may see an application a moment later; it would not agree before
AGAIN_SECONDS = 1.0  # before a part of the router that failed starts again


class Router:
    """All parts of the router. Create it inside the loop."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        known = state_file.load(settings.state_file)
        self.known = known
        self._route_wake = asyncio.Event()
        self._save_wake = asyncio.Event()
        self._share_wake = asyncio.Event()
        self.client = MarathonClient(
            settings.marathon_endpoints,
            user=settings.marathon_user,
            password=lambda: secret(settings.marathon_password_file),
            ca_file=settings.marathon_ca_file,
        )
        self.watcher = Watcher(
            self.client,
            changed=self.changed,
            resync=settings.resync_seconds,
            coalesce=settings.coalesce_milliseconds / 1000,
            known=known.documents,
            known_at=known.read_at,
            read_all=lambda asked_at: self.store.review(asked_at, self.watcher.documents, self.watcher.newer),
        )
        self.store: RuleStore = RuleStore(
            ",".join(settings.zookeeper_hosts),
            settings.zookeeper_path,
            group="" if "*" in settings.groups else ",".join(sorted(settings.groups)),
            login=secret(settings.zookeeper_credentials_file),
            ca_file=settings.zookeeper_ca_file,
            known=known.rules,
            memory=known.kept,
            changed=self.changed,
        )
        self.controller = Controller(
            settings,
            Renderer(settings, secret(settings.stats_credentials_file)),
            known.layout,
            changed=self._save_wake.set,
        )
        self.certificates = Keeper(settings, self.controller.certificates, self.controller.wake)
        sections = known.layout.sections.values() if known.layout else ()
        self.targets = Targets(
            self.changed, [slot.server for section in sections for slot in section.slots if slot.server]
        )
        self.old_processes = OldProcesses(settings.master_socket, settings.old_processes_megabytes)
        self.verdicts = Verdicts(settings.haproxy_binary)
        self.routes: Routes | None = None
        self._routed: object = None  # the view from which the routes were computed
        self.reporter = Reporter(
            f"{socket.gethostname()} ({settings.bind})",
            self.client,
            self.watcher,
            self.controller,
            lambda: self.routes if self._routed is self.watcher.apps else None,
            stopping=Stopping(self.controller.usage, self.targets.address),
        )
        self.owners: dict[str, str] = known.owners  # of host names, paths, ports and rules
        self.readings = Readings()
        self._contested: dict[str, str] = {}  # the owners of those that several applications ask for
        self._shared: dict[str, str] = {}  # the same from ZooKeeper, as this edge followed it last
        self._logged: set[Problem] = set()
        self.started_at = time.time()

    def changed(self) -> None:
        """Compute the routes again, and save the state."""
        self._route_wake.set()
        self._save_wake.set()

    async def run(self) -> None:
        """Run all parts until cancelled."""
        try:
            async with self.client, asyncio.TaskGroup() as tasks:
                parts = (self.watcher.run, self.store.run, self.controller.run, self._route, self._share, self._save)
                for work in (
                    *parts,
                    self.old_processes.run,
                    self.reporter.run,
                    self.certificates.store.run,
                    self.certificates.renewal.run,
                    self.certificates.renewal.follow_advice,
                ):
                    tasks.create_task(_forever(work))
        finally:
            await self.targets.close()
            if self.watcher.fresh:
                await asyncio.to_thread(self._write, self._snapshot())

    async def check_rule(self, text: str, app: str) -> None:
        """Check a rule for the application. Raises RuleError with the reason against it."""
        stored = self.store.rules.get(app)
        if stored and stored.acl == text and inherited.entry(app) in self.owners:
            return  # scripts write their rule again with each deployment
        apps, rules = self.watcher.apps, self.store.rules
        parsed = check(text, app, apps, rules, settings=self.settings, kept=self.owners, readings=self.readings)
        if not parsed.hosts:
            try:
                await self.verdicts.check([parsed.text])
            except (ReloadError, OSError) as error:
                raise RuleError(f"HAProxy cannot check the rule now: {error}") from error
            self.verdicts.raise_if_refused(parsed.text)

    def problems(self) -> list[Problem]:
        """Return everything that is wrong with applications and rules now."""
        found = list(self.routes.problems) if self.routes else []
        found += [Problem(app, "app", message) for app, message in self.watcher.problems.items()]
        found += [Problem(app, "haproxy", message) for app, message in self.controller.status.problems.items()]
        found += [Problem("", "haproxy", message) for message in self.old_processes.problems()]
        found += [Problem("", "certificate", message) for message in self.certificates.problems()]
        found += [Problem("", "task", message) for message in self.targets.problems.values()]
        return sorted(found, key=lambda problem: (problem.app, problem.source, problem.message))

    def health(self) -> dict[str, Any]:
        """Return whether HAProxy runs what is wanted, and the age of the view. Times are Unix seconds."""
        status = self.controller.status
        now = time.time()
        return {
            "applied": status.applied and not status.pending,
            "changing": self.controller.changing,
            "pending": status.pending,
            "view_age_seconds": None if self.watcher.read_at is None else round(now - self.watcher.read_at, 3),
            "view_fresh": self.watcher.fresh and self.watcher.last_error is None,
            "last_reload": status.last_reload,
            "last_reload_seconds": status.last_reload_seconds,
            "last_error": status.last_error,
            "last_error_at": status.last_error_at,
            "reloads": status.reloads,
            "failed_reloads": status.failed_reloads,
            "draining": self.controller.draining,
            "old_processes": self.old_processes.count,
            "apps": len(self.watcher.apps),
            "rules": len(self.store.rules),
            "kept": {"rules": len(self.store.memory.apps), "apps": len(self.watcher.newer)},
            "problems": len(self.problems()),
            "marathon": {
                "endpoint": self.client.endpoint,
                "streaming": self.watcher.streaming,
                "error": self.watcher.last_error,
            },
            "zookeeper": {
                "enabled": self.store.enabled,
                "connected": self.store.connected,
                "error": self.store.last_error,
            },
        }

    async def _route(self) -> None:
        patience = time.monotonic() + PATIENCE_SECONDS
        while True:
            with contextlib.suppress(TimeoutError):  # names are resolved again now and then
                async with asyncio.timeout(RESOLVE_AGAIN_SECONDS if self.routes else 0.2):
                    await self._route_wake.wait()
            self._route_wake.clear()
            known = self.watcher.fresh or self.known.read_at is not None
            # After a crash, the saved state can be older than what HAProxy serves. So it is only the last resort.
            is_current = self.watcher.fresh and (not self.store.enabled or self.store.read_at)
            if is_current or (known and time.monotonic() > patience):
                await self._make(self.store.rules, may_wait=self.routes is None and time.monotonic() <= patience)

    async def _make(self, rules: dict[str, Rule], *, may_wait: bool = False) -> None:
        await self.verdicts.check_rules(rules.values())
        kept, shared = self.owners, self.store.owners
        if shared != self._shared:  # Follow a record once. After that, this edge knows more than the record.
            kept = {**kept, **shared}
        self.targets.begin()
        routes = make(
            self.watcher.apps,
            rules,
            self.settings,
            servers=self.targets.servers,
            refused=self.verdicts.refused,
            kept=kept,
            readings=self.readings,
        )
        self.targets.end()
        if may_wait and self.targets.is_busy:  # HAProxy may serve these tasks already
            return
        self.routes, self._routed = routes, self.watcher.apps
        self._shared, self._contested = shared, self.routes.contested
        if self.owners != self.routes.owners:
            self.owners = self.routes.owners
            self._save_wake.set()
        self._share_wake.set()
        self._log_problems(self.routes.problems)
        self.certificates.follow(self.routes)
        self.controller.want(self.routes.wanted)

    def _log_problems(self, problems: list[Problem]) -> None:
        """Log each problem once, when it appears."""
        for problem in set(problems) - self._logged:
            log.warning("%s: %s: %s", problem.app, problem.source, problem.message)
        self._logged = set(problems)

    async def _share(self) -> None:
        """Write the owners of contested places to ZooKeeper, so that all edges agree, also after a restart."""
        while True:
            await self._share_wake.wait()
            self._share_wake.clear()
            await asyncio.sleep(SHARE_SECONDS)
            sees = self.watcher.fresh and self.watcher.last_error is None
            follows = self.store.connected and self.store.read_at and self._shared == self.store.owners
            if sees and follows and self._contested != self.store.owners:
                try:
                    await self.store.save_owners(self._contested)
                except StoreError as error:
                    log.warning("owners of contested names: %s", error)

    async def _save(self) -> None:
        while True:
            await self._save_wake.wait()
            self._save_wake.clear()
            if self.watcher.fresh:
                data = self._snapshot()
                try:
                    await asyncio.to_thread(self._write, data)
                except OSError as error:
                    log.warning("%s: %s", self.settings.state_file, error)
            await asyncio.sleep(SAVE_SECONDS)

    def _snapshot(self) -> bytes:
        watcher, store = self.watcher, self.store
        return state_file.encode(
            watcher.documents, watcher.read_at, store.rules, self.owners, self.controller.layout, kept=store.memory
        )

    def _write(self, data: bytes) -> None:
        state_file.write(self.settings.state_file, data)


async def _forever(work: Callable[[], Awaitable[None]]) -> None:
    """Run the work, and start it again after an unexpected error. The other parts go on meanwhile."""
    while True:
        try:
            return await work()
        except Exception:
            log.exception("%s failed; it starts again in %g s", work.__qualname__, AGAIN_SECONDS)
            await asyncio.sleep(AGAIN_SECONDS)
