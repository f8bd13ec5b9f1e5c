"""Define the parts of the scheduler that deployments use."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Container, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol

from services.scheduler.definitions.app import App
from services.scheduler.deployments.readiness import ReadinessChecker
from services.scheduler.events import EventBus
from services.scheduler.instances.edges import Edges
from services.scheduler.instances.instance import Instance


class Instances(Protocol):
    """The registry, as deployments use it."""

    def of(self, app_id: str) -> Mapping[str, Instance]:
        """Return the application's instances by id."""

    def update(self, instance: Instance, **changes: Any) -> bool:
        """Change fields of an instance."""


class Queue(Protocol):
    """The instances that wait for offers."""

    def add(self, app: App, count: int) -> None:
        """Add launches with this definition."""

    def set(self, app: App, count: int) -> None:
        """Set the number of launches with this definition."""

    def purge(self, app_id: str) -> None:
        """Remove all launches."""

    def count(self, app_id: str) -> int:
        """Return the number of waiting launches."""

    def reset_delay(self, app_id: str) -> None:
        """End the delay after earlier failures."""


class Killer(Protocol):
    """Stops instances, and repeats the request until they have ended."""

    def kill(self, instances: Iterable[Instance], *, wipe: bool = False) -> None:
        """Kill instances. `wipe`: forget them at once, even if they cannot be reached."""


class Store(Protocol):
    """Stores deployments."""

    async def save_deployment(self, deployment_id: str, document: Mapping[str, Any]) -> None:
        """Add or change a deployment."""

    async def delete_deployment(self, deployment_id: str) -> None:
        """Delete a deployment."""


async def _at_once() -> None:
    """Return at once."""


@dataclass(frozen=True, slots=True)
class Parts:
    """The input of actions. `informed` returns when the health of inherited instances is known."""

    instances: Instances
    queue: Queue
    killer: Killer
    readiness: ReadinessChecker
    bus: EventBus
    informed: Callable[[], Awaitable[object]] = _at_once
    edges: Edges = field(default_factory=Edges)
    drained: Container[str] = ()  # hosts
    linked: Callable[[Instance], bool] = lambda _: True  # the agents of all its callers have the instance
