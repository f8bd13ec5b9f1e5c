"""Complete the instances that release 0.1.0 stored. No I/O.

Its records have `healthy`, but no `checks` and no `health`. Release 0.2.0 stored them again with both fields empty.
Without a result for each check of the definition, edges send no requests to a task.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from services.scheduler.definitions.app import App
from services.scheduler.instances.health import AGENT, Check, Health
from services.scheduler.instances.instance import Instance
from services.scheduler.placement.health import instance_checks
from services.scheduler.placement.ports import slots, task_ports


def add_checks(instance: Instance, record: Mapping[str, Any], app: App | None) -> None:
    """Fill in the checks and their results. `app`: the version that the instance runs, if it is still stored."""
    if app is not None and len(app.health_checks) > 1:
        # A later release launched it. Then a scheduler of 0.1.0 led again, and dropped the fields.
        instance.checks = instance_checks(app, task_ports(app, _host_ports(instance, app), instance.task_id))
    elif instance.healthy is not None or (app is not None and app.health_checks):
        # 0.1.0 gave its one check to the agent, also for HTTP and TCP. The leader may not even reach that port.
        instance.checks = (Check(AGENT),)
    result = Health().after(
        record.get("health_since") or instance.since,
        alive=instance.healthy,
        failures=record.get("consecutive_failures", 0),
    )
    instance.health = (result,) * len(instance.checks)


def _host_ports(instance: Instance, app: App) -> tuple[int | None, ...]:
    """Return the host's port for each port of the definition. The instance lists only those that exist."""
    ports = iter(instance.host_ports)
    return tuple(None if slot.host_port is None else next(ports) for slot in slots(app))
