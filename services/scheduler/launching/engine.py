"""Build the parts that launch and stop tasks. A leader starts them, and stops them when it loses the leadership."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Coroutine, Iterable, Mapping
from dataclasses import replace
from typing import Any, Protocol

from services.scheduler import clock
from services.scheduler.definitions.app import App
from services.scheduler.definitions.run import RELEASE, History, Run
from services.scheduler.events import RELEASE_COMMAND, TASK_FAILURE, EventBus
from services.scheduler.instances import failures, registry
from services.scheduler.instances.edges import Edges
from services.scheduler.instances.failures import Failures
from services.scheduler.instances.instance import RUNS, Instance
from services.scheduler.instances.registry import Registry
from services.scheduler.instances.timers import Timers
from services.scheduler.launching import drain_book
from services.scheduler.launching.absentees import Absentees
from services.scheduler.launching.false_starts import FalseStarts
from services.scheduler.launching.health_checker import HealthChecker
from services.scheduler.launching.killer import TAKEOVER_DRAINS, Killer
from services.scheduler.launching.latecomers import Latecomers
from services.scheduler.launching.launcher import Launcher
from services.scheduler.launching.queue import LaunchQueue
from services.scheduler.launching.reconcile import Reconciler
from services.scheduler.launching.replacer import Replacer
from services.scheduler.launching.self_checks import Proofs
from services.scheduler.launching.statuses import Statuses
from services.scheduler.launching.strays import Strays
from services.scheduler.launching.supervisor import Supervisor
from services.scheduler.launching.task_info import TaskSettings
from services.scheduler.links.feeds import Feeds
from services.scheduler.mesos import framework
from services.scheduler.placement.matching import Policy
from services.scheduler.placement.new_relic import NewRelic
from services.scheduler.runs import ledger
from services.scheduler.runs.runner import Runner
from services.scheduler.runs.timetable import Timetable
from services.scheduler.secrets.vault import Vault
from services.scheduler.settings import Settings
from services.scheduler.storage.adoption import Adoption
from services.scheduler.storage.drain import Drain

log = logging.getLogger(__name__)

Json = Mapping[str, Any]


class Store(registry.Store, failures.Store, ledger.Store, drain_book.Store, Protocol):
    """Stores the data of running tasks."""

    async def set_framework_id(self, framework_id: str | None) -> None:
        """Store the id before the first launch, so that a later leader finds the tasks."""


class Engine:
    """`run()` works until it is cancelled. It raises the store's errors and FrameworkGoneError.

    `apps()`: all wanted applications. `locked(app id)`: a deployment or a drain controls the application.
    `enforces_role(app id)`: its top-level group does. `adoption`: of the last restore.
    """

    def __init__(
        self,
        settings: Settings,
        store: Store,
        bus: EventBus,
        *,
        apps: Callable[[], Mapping[str, App]],
        locked: Callable[[str], bool],
        enforces_role: Callable[[str], bool] = lambda _: False,
        instances: Iterable[Instance] = (),
        runs: Iterable[Run] = (),
        histories: Iterable[History] = (),
        drains: Iterable[Drain] = (),
        failures: Mapping[str, Json] | None = None,
        framework_id: str | None = None,
        vault: Vault | None = None,
        adoption: Adoption | None = None,
    ) -> None:
        self.vault = vault
        self.adoption = adoption
        self.spreading: Callable[[App], int] = lambda _: 0  # the extra instances of a move to an emptier host
        self._store = store
        self._bus = bus
        self._stored_id = framework_id
        self._subscribed = asyncio.Event()
        self.registry = Registry(store, bus, instances)
        self.drains = drain_book.Book(store, self.registry, drains)
        self.proofs = Proofs(self.drains, self._judge_again)
        self.queue = LaunchQueue()
        self.failures = Failures(store, failures)
        self.failures.listen(lambda app_id: bus.publish(TASK_FAILURE, appId=app_id))
        self.mesos = framework.client(settings, framework_id, {app.role for app in apps().values()})
        self.mesos.on_event = self.handle
        self.runner = Runner(
            self.mesos, ledger.Ledger(store, runs, histories), launch_seconds=settings.task_launch_timeout / 1000
        )
        self.feeds = Feeds(self.registry, apps, settings.edge_patience_seconds)
        self.runner.ledger.listen(self.feeds.directory.run_changed)
        self.runner.ledger.listen(self._run_changed)
        self.timetable = Timetable(
            self.runner,
            apps(),
            restored=clock.parse(adoption.at).timestamp() if adoption else 0.0,
            newer=lambda app_id: bool(self.registry.of(app_id + RUNS)),
        )
        self.strays = Strays(self._judge_again)
        self.latecomers = Latecomers(
            adoption, self.mesos, self.registry, queue=self.queue, strays=self.strays, apps=apps
        )
        self.absentees = Absentees(
            self.mesos,
            settings.agent_proof_port,
            lost=self._lose,
            returned=self._reconcile,
            released=self._judge_again,
        )

        def app_of(app_id: str) -> App | None:
            return apps().get(app_id)

        self.false_starts = FalseStarts(app_of)
        self.registry.listen(self.false_starts.instance_changed)
        self.launcher = Launcher(
            self.mesos,
            self.queue,
            self.registry,
            deploying=locked,
            enforces_role=enforces_role,
            task_settings=TaskSettings(
                mesos_user=settings.mesos_user,
                env_vars_prefix=settings.env_vars_prefix or "",
                mesos_bridge_name=settings.mesos_bridge_name,
                new_relic=NewRelic(settings.new_relic_license, settings.new_relic_labels),
                policy=settings.policy,
                vault=vault,
                apps=apps,
                seal_variables=settings.seal_variables and settings.secrets_key_file is not None,
            ),
            unfit=lambda instance, message: self.failures.record(instance, "TASK_ERROR", message),
            policy=Policy(
                draining_seconds=settings.draining_seconds, barred=self.drains.bars, failing=self.proofs.bars
            ),
            max_instances_per_offer=settings.max_instances_per_offer,
            decline_seconds=settings.decline_offer_duration / 1000,
            revive_interval=settings.min_revive_offers_interval / 1000,
            runner=self.runner,
            held=lambda app: self.strays.hold(app) or self.absentees.hold(app),
            avoided=self.false_starts.hosts,
        )
        self.drains.listen(self._judge_again)
        takeover = len(self.registry.all()) > 0
        self.edges = Edges(
            settings.edge_patience_seconds,
            unknown_for=TAKEOVER_DRAINS * settings.kill_drain_seconds if takeover else 0.0,
            awaits_first=takeover and settings.kill_drain_seconds > 0,
        )
        self.killer = Killer(
            self.mesos,
            self.registry,
            bus,
            app_of,
            drain_seconds=settings.kill_drain_seconds,
            stored=self.registry.flush,
            takeover=takeover,
            edges=self.edges,
            callers=self.feeds.using,
        )
        self.statuses = Statuses(
            self.mesos,
            self.registry,
            self.failures,
            bus,
            app_of=app_of,
            failed=lambda app, ran: self.queue.failed(app, ran=ran),
            asked=self.killer.is_killing,
            runner=self.runner,
            returned=self.queue.taken,
            strays=self.strays,
            spared=self.latecomers.take,
            excused=self.queue.excuse,
        )

        def unhealthy(instance: Instance, cause: str) -> None:
            self.statuses.unhealthy(instance, cause)
            self.killer.kill([instance])

        self.health_checker = HealthChecker(self.registry, bus, at_once=settings.max_concurrent_marathon_health_checks)
        self.reconciler = Reconciler(self.mesos, self.registry, interval=settings.reconciliation_interval / 1000)
        self.supervisor = Supervisor(
            self.registry,
            self.queue,
            self.killer,
            apps,
            locked,
            informed=self.reconciler.informed.wait,
            successors=self._successors,
        )
        self.replacer = Replacer(
            self.registry,
            app_of,
            locked=locked,
            reached=self.edges.reach,
            may_launch=lambda app: self.mesos.connected and self.queue.delay_until(app) <= 0,
            report=self.statuses.failing,
            stop=unhealthy,
            changed=self.supervisor.look_at,
            informed=self.reconciler.informed.wait,
        )
        self.timers = Timers(
            self.registry,
            self.killer,
            app_of,
            confirm_seconds=settings.task_launch_confirm_timeout / 1000,
            launch_seconds=settings.task_launch_timeout / 1000,
        )

    @property
    def framework_id(self) -> str | None:
        """Return our id in Mesos, or None before the first subscription."""
        return self.mesos.framework_id

    async def run(self, *more: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Run all parts, and `more` with them. If one fails, stop all."""
        parts = (
            *more,
            self.registry.run,
            self.mesos.run,
            self._introduce,
            self.launcher.run,
            self.killer.run,
            self.statuses.run,
            self.health_checker.run,
            self.reconciler.run,
            self.timers.run,
            self.supervisor.run,
            self.replacer.run,
            self.runner.ledger.run,
            self.runner.run,
            self.timetable.run,
            self.latecomers.run,
            self.absentees.run,
        )
        tasks = [asyncio.create_task(part(), name=part.__qualname__) for part in parts]
        try:
            done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                task.result()
            raise RuntimeError(f"{', '.join(task.get_name() for task in done)} ended by itself")
        finally:
            self.feeds.end()
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            await self.mesos.close()

    def handle(self, event: Json) -> None:
        """Handle an event of the Mesos master."""
        match event["type"]:
            case "OFFERS":
                self.launcher.offer(event["offers"]["offers"])
            case "UPDATE":
                status = event["update"]["status"]
                self.reconciler.answered(status["task_id"]["value"])
                self.statuses.handle(status)
            case "RESCIND":
                self.launcher.rescind(event["rescind"]["offer_id"]["value"])
            case "SUBSCRIBED":
                self._region(event["subscribed"].get("master_info", {}))
                self._subscribed.set()
            case "DISCONNECTED":
                self.launcher.disconnected()
                self.strays.forget()
                self._bus.publish("scheduler_disconnected_event")
            case "FAILURE":
                log.info("Mesos reports the failure of %s", _failed(event.get("failure", {})))
            case other:
                log.debug("event of Mesos not used: %s", other)

    async def _introduce(self) -> None:
        """Store the framework's id after each subscription, then start to work."""
        while True:
            await self._subscribed.wait()
            self._subscribed.clear()
            framework_id = self.mesos.framework_id
            first = self._stored_id is None
            if framework_id != self._stored_id:
                await self._store.set_framework_id(framework_id)
                self._stored_id = framework_id
            master = self.mesos.master or ""
            if first:
                self._bus.publish("scheduler_registered_event", frameworkId=framework_id, master=master)
            else:
                self._bus.publish("scheduler_reregistered_event", master=master)
            await self.absentees.subscribed()
            self.launcher.subscribed()
            self.killer.reconnected()
            self.reconciler.subscribed()
            self.runner.subscribed()

    def _run_changed(self, run: Run) -> None:
        if run.kind == RELEASE:
            self._bus.publish(RELEASE_COMMAND, appId=run.app, runId=run.id)

    def _successors(self, app: App) -> int:
        return max(self.replacer.successors(app), self.spreading(app))

    def _lose(self, agent_id: str) -> None:
        """Report the tasks of an agent as unreachable, as the master will."""
        attempts = (run.attempt for run in self.runner.ledger.all_active())
        tasks = [each.task_id for each in self.registry.all() if each.agent_id == agent_id]
        for task_id in [*tasks, *(each.task for each in attempts if each and each.agent == agent_id)]:
            status = {"task_id": {"value": task_id}, "agent_id": {"value": agent_id}, "state": "TASK_UNREACHABLE"}
            self.statuses.handle(status | {"message": "Its agent is silent, and has not found the new Mesos master"})

    def _reconcile(self) -> None:
        self.reconciler.subscribed()

    def _judge_again(self) -> None:
        self.launcher.judge_again()

    def _region(self, master: Json) -> None:
        region = master.get("domain", {}).get("fault_domain", {}).get("region", {}).get("name")
        self.launcher.policy = replace(self.launcher.policy, home_region=region)


def _failed(failure: Json) -> str:
    agent = failure.get("agent_id", {}).get("value", "an unknown agent")
    executor = failure.get("executor_id", {}).get("value")
    return f"executor {executor} on {agent}" if executor else f"agent {agent}"
