"""Connect the parts of a leading scheduler with Marathon's metrics."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from services.scheduler import clock
from services.scheduler.deployments.manager import DeploymentManager
from services.scheduler.instances.instance import Condition
from services.scheduler.launching.engine import Engine
from services.scheduler.metrics import Metrics
from services.scheduler.placement import pins
from services.scheduler.root import Root
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels

_STARTS = (Condition.PROVISIONED, Condition.STAGING, Condition.STARTING)
# Marathon's counters for events that never happen here. They stay 0, and exist because dashboards expect them.
_NEVER = (
    "marathon.mesos.offer-operations.launch-group.counter",  # pods
    "marathon.mesos.offer-operations.reserve.counter",  # persistent volumes
    "marathon.persistence.gc.runs.counter",  # each change removes its old versions itself
)
_OUT_OF_MEMORY = {
    "REASON_CONTAINER_LIMITATION_MEMORY": "marathon.mesos.task.oom.memory-limit-exceeded.counter",
    "REASON_CONTAINER_MEMORY_REQUEST_EXCEEDED": "marathon.mesos.task.oom.memory-limit-unfulfillable.counter",
}


def connect(metrics: Metrics, root: Root, engine: Engine, deployments: DeploymentManager) -> None:
    """Add the metrics of applications, instances, deployments and Mesos."""

    def count(*conditions: Condition) -> int:
        return sum(instance.condition in conditions for instance in engine.registry.all())

    metrics.gauge("marathon.apps.active.gauge", lambda: len(root.group.all_apps()))
    metrics.gauge("marathon.pods.active.gauge", lambda: 0)
    metrics.gauge("marathon.groups.active.gauge", lambda: sum(1 for _ in root.group.transitive_groups()))
    metrics.gauge("marathon.deployments.active.gauge", lambda: len(deployments.all()))
    metrics.gauge("marathon.instances.running.gauge", lambda: count(Condition.RUNNING))
    metrics.gauge("marathon.instances.staged.gauge", lambda: count(*_STARTS))
    metrics.gauge("marathon.instances.launch-overdue.gauge", engine.timers.overdue)
    metrics.gauge("marathon.instances.inflight-kills.gauge", lambda: count(Condition.KILLING))
    metrics.gauge("marathon.instances.inflight-kill-attempts.gauge", engine.killer.attempts)
    metrics.gauge("marathon.launch-queue.instances.gauge", lambda: sum(item.count for item in engine.queue.items()))
    metrics.gauge("marathon.mesos.connected.gauge", lambda: int(engine.mesos.connected))
    metrics.count("marathon.deployments.counter", lambda: deployments.started)
    metrics.count("marathon.deployments.dismissed.counter", lambda: deployments.dismissed)
    metrics.count("marathon.tasks.launched.counter", lambda: engine.launcher.launched)
    metrics.gauge("marathon.tasks.launched.gauge", lambda: engine.launcher.launched)  # the name in 0.1.0
    metrics.count("marathon.mesos.offers.declined.counter", lambda: engine.launcher.declined)
    metrics.count("marathon.mesos.offers.used.counter", lambda: engine.mesos.calls["ACCEPT"])
    metrics.count("marathon.mesos.offer-operations.launch.counter", lambda: engine.mesos.calls["ACCEPT"])
    metrics.count("marathon.mesos.calls.revive.counter", lambda: engine.mesos.calls["REVIVE"])
    metrics.count("marathon.mesos.calls.suppress.counter", lambda: engine.mesos.calls["SUPPRESS"])
    # Each counter starts at 0, or Prometheus would miss its first increase.
    metrics.count_by_app(
        "utopia_app_crashes_total", lambda: {app: engine.failures.crashes[app] for app in root.group.all_apps()}
    )
    metrics.gauge("utopia.instances.newer.gauge", lambda: len(engine.registry.newer()))
    metrics.gauge(
        "utopia.deployments.oldest-seconds.gauge",
        lambda: max([0.0, *(clock.since(each.plan.version) for each in deployments.all()[:1])]),
    )
    metrics.gauge("utopia.drains.hosts.gauge", lambda: len(engine.drains.all()))
    metrics.gauge(
        "utopia.drains.instances.gauge",
        lambda: sum(len(engine.drains.displaced(app)) for app in engine.drains.app_ids()),
    )
    ledger = engine.runner.ledger
    metrics.gauge("utopia.runs.active.gauge", lambda: len(ledger.all_active()))
    metrics.gauge_by(
        "utopia_job_failing",
        ("app", "scheduled_job"),  # Prometheus sets `job` itself
        lambda: {(each.app, each.job): int(each.failing) for each in ledger.histories() if each.schedule},
    )
    metrics.gauge_by(
        "utopia_app_data",
        ("app", "host", "kind"),
        lambda: {
            (app.id[1:], host, "database" if labels.DATABASE in app.labels else "application"): 1
            for app in root.group.all_apps().values()
            if app.instances and pins.has_data(app) and app.labels.keys().isdisjoint({labels.PREVIEW, labels.STANDBY})
            for host in pins.named_hosts(app)
        },
    )
    metrics.gauge_by("utopia_database_healthy_members", ("database",), lambda: _healthy_members(root, engine))
    metrics.counter("marathon.mesos.offers.incoming.counter")
    for name in (*_NEVER, *_OUT_OF_MEMORY.values()):
        metrics.counter(name)
    for name in ("compaction", "scan"):  # of the garbage collection that is not needed here, see _NEVER
        metrics.timer(f"marathon.persistence.gc.{name}.duration.timer.seconds")

    def handle(event: Mapping[str, Any]) -> None:
        _count(metrics, event)
        engine.handle(event)

    engine.mesos.on_event = handle


def _healthy_members(root: Root, engine: Engine) -> dict[tuple[str, ...], int]:
    """Count them for each database with a standby. Only a primary and a synchronous standby are healthy."""
    found: dict[tuple[str, ...], int] = {}
    for app in root.group.all_apps().values():
        if app.instances and labels.STANDBY in app.labels:
            own, key = engine.registry.of(app.id).values(), (pair.first(app.id[1:]),)
            found[key] = found.get(key, 0) + any(each.condition is Condition.RUNNING and each.healthy for each in own)
    return found


def _count(metrics: Metrics, event: Mapping[str, Any]) -> None:
    """Count what Mesos sends."""
    if event["type"] == "OFFERS":
        metrics.counter("marathon.mesos.offers.incoming.counter").add(len(event["offers"]["offers"]))
    elif event["type"] == "UPDATE":
        status = event["update"]["status"]
        kind = status["state"].lower().replace("_", "-")
        metrics.counter(f"marathon.mesos.task-updates.{kind}.counter").add()
        if status.get("reason") in _OUT_OF_MEMORY:
            metrics.counter(_OUT_OF_MEMORY[status["reason"]]).add()
