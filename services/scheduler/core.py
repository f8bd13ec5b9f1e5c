"""Build all parts of a leading scheduler, and stop them when it loses the leadership."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterable
from dataclasses import dataclass

from services.scheduler import clock, measuring
from services.scheduler.definitions import reading
from services.scheduler.definitions.app import App
from services.scheduler.deployments.manager import DeploymentManager
from services.scheduler.deployments.parts import Parts
from services.scheduler.deployments.readiness import ReadinessChecker
from services.scheduler.drains import expiry
from services.scheduler.drains.balancer import Balancer
from services.scheduler.drains.mover import Mover
from services.scheduler.drains.report import Reporter
from services.scheduler.events import EventBus
from services.scheduler.instances.failures import Failures
from services.scheduler.instances.instance import Instance
from services.scheduler.instances.registry import Change, Registry
from services.scheduler.launching.engine import Engine
from services.scheduler.launching.killer import Killer
from services.scheduler.launching.launcher import Launcher
from services.scheduler.launching.queue import LaunchQueue
from services.scheduler.launching.supervisor import Supervisor
from services.scheduler.mesos.agents import Agents
from services.scheduler.mesos.client import MesosClient
from services.scheduler.metrics import Metrics
from services.scheduler.pace import Pace, apart
from services.scheduler.root import Root
from services.scheduler.secrets.vault import Vault
from services.scheduler.settings import Settings
from services.scheduler.storage.adoption import Adoption
from services.scheduler.storage.zookeeper import Snapshot, Store

log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class Core:
    """What the API uses while this scheduler leads."""

    settings: Settings
    store: Store
    bus: EventBus
    root: Root
    engine: Engine
    deployments: DeploymentManager
    readiness: ReadinessChecker
    metrics: Metrics
    started_at: str  # start of the leadership
    ended: asyncio.Task[
        None
    ]  # raises the internal error that ended the leadership: of the store, or FrameworkGoneError
    mover: Mover
    drain_reporter: Reporter
    agents: Agents
    balancer: Balancer

    @property
    def registry(self) -> Registry:
        """Return all instances."""
        return self.engine.registry

    @property
    def queue(self) -> LaunchQueue:
        """Return the instances that wait for offers."""
        return self.engine.queue

    @property
    def launcher(self) -> Launcher:
        """Return the part that turns offers into tasks."""
        return self.engine.launcher

    @property
    def killer(self) -> Killer:
        """Return the part that stops instances."""
        return self.engine.killer

    @property
    def supervisor(self) -> Supervisor:
        """Return the part that keeps the number of instances outside of deployments."""
        return self.engine.supervisor

    @property
    def vault(self) -> Vault | None:
        """Return the secrets of all applications."""
        return self.engine.vault

    @property
    def failures(self) -> Failures:
        """Return the last failures of tasks."""
        return self.engine.failures

    @property
    def mesos(self) -> MesosClient:
        """Return the subscription with the Mesos master."""
        return self.engine.mesos

    @property
    def framework_id(self) -> str | None:
        """Return our id in Mesos, or None before the first subscription."""
        return self.engine.framework_id

    async def stop(self) -> None:
        """Stop all work after losing the leadership. Running deployments are stored for the next leader."""
        await self.deployments.stop()
        await self.readiness.close()
        self.ended.cancel()
        await asyncio.gather(self.ended, return_exceptions=True)
        self.bus.close()


async def start(
    settings: Settings, store: Store, metrics: Metrics, vault: Vault | None = None, adoption: Adoption | None = None
) -> Core:
    """Load the stored state and continue. `adoption`: of the last restore. Raise the store's errors."""
    snapshot = await store.load()
    if vault is not None:
        await vault.load()
    core = assemble(settings, store, metrics, snapshot, vault, adoption=adoption)
    await core.deployments.resume(snapshot.deployments.values())
    await _report_invalid(snapshot.apps.values())
    log.info(
        "leading %d applications with %d instances, %d deployments under way",
        len(snapshot.apps),
        len(snapshot.instances),
        len(core.deployments.all()),
    )
    return core


async def _report_invalid(apps: Iterable[App]) -> None:
    """Log stored applications that today's rules would reject."""
    pace = Pace()
    for app in apps:
        with apart(app.id):
            problem = reading.problem_of(app)
            if problem is not None:
                log.warning("%s was stored by an older release and may never start, change it: %s", app.id, problem)
        await pace.turn()


def assemble(
    settings: Settings,
    store: Store,
    metrics: Metrics,
    snapshot: Snapshot,
    vault: Vault | None = None,
    *,
    adoption: Adoption | None = None,
) -> Core:
    """Build all parts from the stored state and start them, except the deployments."""
    bus = EventBus()
    root = Root.of_stored(store, snapshot.apps, snapshot.groups)

    def locked(app_id: str) -> bool:  # the engine and the deployments need each other
        return deployments.is_locked(app_id) or mover.moves(app_id)

    def enforces_role(app_id: str) -> bool:  # the root is replaced at each change
        return root.group.enforces_role(app_id)

    engine = Engine(
        settings,
        store,
        bus,
        apps=root.apps,
        locked=locked,
        enforces_role=enforces_role,
        runs=snapshot.runs,
        histories=snapshot.histories,
        drains=snapshot.drains,
        instances=snapshot.instances,
        failures=snapshot.failures,
        framework_id=snapshot.framework_id,
        vault=vault,
        adoption=adoption,
    )

    def ready(instance: Instance) -> None:
        engine.registry.update(instance, ready=True)

    def changed(instance: Instance, change: Change) -> None:  # noqa: ARG001 - the registry's signature
        deployments.wake(instance.app_id)

    readiness = ReadinessChecker(ready)
    informed = engine.reconciler.informed.wait
    parts = Parts(
        engine.registry,
        engine.queue,
        engine.killer,
        readiness,
        bus,
        informed,
        engine.edges,
        engine.drains,
        engine.feeds.reach,
    )
    deployments = DeploymentManager(
        root,
        parts,
        store,
        maximum=settings.max_running_deployments,
        unlocked=engine.supervisor.look_at,
    )

    def definitions(app_id: str) -> list[App]:
        running = map(deployments.get, deployments.for_app(app_id))
        changes = (each.plan.changes.apps.get(app_id) for each in running if each)
        return list(filter(None, (root.apps().get(app_id), *(each.before for each in changes if each))))

    if vault is not None:
        vault.definitions = definitions
    mover = Mover(
        engine.drains, parts, apps=root.apps, deploying=deployments.is_locked, released=engine.supervisor.look_at
    )
    revive = settings.min_revive_offers_interval / 1000
    reporter = Reporter(engine, mover, apps=root.apps, deployments=deployments.for_app, revive_seconds=revive)
    agents = Agents(engine.mesos.agents)
    balancer = Balancer(engine, mover, apps=root.apps, locked=locked)
    engine.spreading = balancer.successors

    async def spread_out() -> None:
        await balancer.run(agents)

    async def expire_drains() -> None:
        await expiry.run(engine.drains, agents)

    async def follow_proofs() -> None:
        await engine.proofs.run(agents, settings.agent_proof_port or 0)

    more = [follow_proofs] if settings.agent_proof_port else []
    engine.registry.listen(changed)
    engine.feeds.confirmed = deployments.wake
    root.listen(lambda _: engine.feeds.directory.apps_changed())
    root.listen(lambda group: engine.failures.keep_only(group.all_apps().keys()))
    root.listen(lambda group: engine.timetable.follow(group.all_apps()))
    started_at = clock.now()
    measuring.connect(metrics, root, engine, deployments)
    metrics.gauge("marathon.leadership.duration.gauge.seconds", lambda: clock.since(started_at))
    metrics.gauge("marathon.http.event-streams.active.gauge", lambda: bus.subscribers)
    ended = asyncio.create_task(engine.run(mover.run, expire_drains, spread_out, *more), name="engine")
    return Core(
        settings,
        store,
        bus,
        root,
        engine,
        deployments,
        readiness,
        metrics,
        started_at,
        ended,
        mover,
        reporter,
        agents,
        balancer,
    )
