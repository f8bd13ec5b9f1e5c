"""Keep the instances that wait for an offer."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field

from services.scheduler import clock
from services.scheduler.definitions.app import App
from services.scheduler.launching.backoff import Backoff
from services.scheduler.launching.offers_summary import OffersSummary


@dataclass(slots=True)
class Item:
    """An application with `count` instances to launch."""

    app: App
    count: int
    since: str  # start of the wait
    summary: OffersSummary = field(default_factory=OffersSummary)


class LaunchQueue:
    """Waiting instances by application. After failures, they wait for a delay."""

    def __init__(self, now: Callable[[], float] = clock.monotonic) -> None:
        self._now = now
        self._items: dict[str, Item] = {}
        self._backoff = Backoff()
        self._listeners: list[Callable[[], None]] = []

    def listen(self, listener: Callable[[], None]) -> None:
        """Call `listener` when more or other instances are wanted, or when a delay ends early. It must be quick."""
        self._listeners.append(listener)

    def add(self, app: App, count: int = 1) -> None:
        """Add `count` instances. All waiting instances get this version of the application."""
        self.set(app, self.count(app.id) + count)

    def set(self, app: App, count: int) -> None:
        """Set the number of waiting instances; 0 removes the application."""
        item = self._items.get(app.id)
        if count <= 0:
            self.purge(app.id)
            return
        if item is None:
            self._items[app.id] = Item(app, count, clock.now())
        else:
            item.app, item.count = app, count
            item.summary.new_attempt()
        self._changed()

    def purge(self, app_id: str) -> None:
        """Remove the application. Its delay stays."""
        if self._items.pop(app_id, None) is not None:
            self._changed()

    def taken(self, app_id: str, count: int = 1) -> None:
        """Record that instances were placed."""
        item = self._items.get(app_id)
        if item is None:
            return
        item.count -= count
        item.summary.new_attempt()
        if item.count <= 0:
            del self._items[app_id]

    def get(self, app_id: str) -> Item | None:
        """Return a waiting application, or None."""
        return self._items.get(app_id)

    def count(self, app_id: str) -> int:
        """Return the number of waiting instances."""
        item = self._items.get(app_id)
        return item.count if item else 0

    def items(self) -> Collection[Item]:
        """Return all waiting applications, in order of arrival."""
        return self._items.values()

    def ready(self) -> list[Item]:
        """Return the applications without a delay."""
        now = self._now()
        return [item for item in self._items.values() if self._backoff.until(item.app, now) <= now]

    def next_ready(self) -> float | None:
        """Return the seconds until the next delay ends, or None."""
        now = self._now()
        waits = [until - now for item in self._items.values() if (until := self._backoff.until(item.app, now)) > now]
        return min(waits, default=None)

    def failed(self, app: App, *, ran: float = 0.0) -> None:
        """Increase the delay after a task failed that ran for `ran` seconds."""
        self._backoff.failed(app, self._now(), ran=ran)
        self._changed()

    def excuse(self, app: App) -> bool:
        """Return whether a failed task that had worked is replaced at once. Otherwise, call `failed`."""
        return self._backoff.excuse(app, self._now())

    def delay_until(self, app: App) -> float:
        """Return the seconds until the next launch is allowed; 0.0 means now."""
        now = self._now()
        return self._backoff.until(app, now) - now

    def reset_delay(self, app_id: str) -> None:
        """End the delay."""
        if self._backoff.reset(app_id):
            self._changed()

    def _changed(self) -> None:
        for listener in self._listeners:
            listener()
