"""Request offers from Mesos for the roles with instances to launch. Suppress offers for the others."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping

from services.scheduler import clock
from services.scheduler.launching.queue import Item
from services.scheduler.mesos.calls import MesosCalls

_FOR_RUNS = 1.0  # seconds between revivals at most, because a job should start on time
_MANY_AGENTS = (
    1000  # a revival costs the master an offer for each agent. With fewer, the interval shrinks in proportion
)
_SOON = 0.05  # seconds for the master to take resources back: it accepts an offer only after its answer to us


class Demand:
    """The state that Mesos knows."""

    def __init__(
        self, mesos: MesosCalls, *, revive_interval: float = 5.0, now: Callable[[], float] = clock.monotonic
    ) -> None:
        self._mesos = mesos
        self._interval = revive_interval
        self._now = now
        self._known: dict[str, tuple[str, int]] = {}  # app id -> version, count
        self._more: set[str] = set()  # roles that want offers although they may be filtered
        self._unrevived: dict[str, str] = {}  # app id -> role, of those that made their role want more
        self._last_revive: dict[str, float] = {}
        self._known_runs: Mapping[str, int] = {}
        self._urgent: set[str] = set()  # roles in `_more` because of a run
        self._not_before: dict[str, float] = {}  # for roles in `_more` because of `returned`
        self._agents = 0  # the most offers that came at once

    def offered(self, count: int) -> None:
        """Record that so many offers came at once."""
        self._agents = max(self._agents, count)

    def returned(self, roles: Iterable[str]) -> None:
        """Record that resources go back to the master. Without a revival, they wait for its next round of offers."""
        for role in set(roles) - self._more:
            self._more.add(role)
            self._not_before[role] = self._now() + _SOON

    def forget(self) -> None:
        """Reset the state after a new subscription, which removes all filters."""
        self._known.clear()
        self._last_revive.clear()

    def judge_again(self) -> None:
        """Treat everything that waits as new, so that declined offers come again."""
        self._known.clear()
        self._known_runs = {}

    def judging(self, ready: Iterable[Item]) -> None:
        """Record what is wanted now. If more is wanted later, `tell` requests declined offers again."""
        counts = {item.app.id: item.count for item in ready}
        self._known = {
            app_id: (version, min(count, counts[app_id]))
            for app_id, (version, count) in self._known.items()
            if app_id in counts
        }

    def placed(self, app_id: str) -> None:
        """Record that one instance was placed, so that the next one counts as new."""
        if app_id in self._known:
            version, count = self._known[app_id]
            self._known[app_id] = (version, count - 1)

    def awaits_revival(self, item: Item) -> bool:
        """Return whether all agents will be offered again for this item. Until then, some may be filtered."""
        return item.app.id in self._unrevived or self._has_grown(item)

    def _has_grown(self, item: Item) -> bool:
        version, count = self._known.get(item.app.id, ("", 0))
        return item.app.version != version or item.count > count

    async def update(self, ready: Iterable[Item], runs: Mapping[str, int] | None = None) -> float | None:
        """Update Mesos, and return the seconds until the next update. Raise MesosError.

        `runs`: the roles of waiting runs, each with a number that changes with every new run.
        """
        wanted: dict[str, tuple[str, int]] = {}
        runs = runs or {}
        roles = set(runs)
        self._urgent |= {role for role, number in runs.items() if number != self._known_runs.get(role)}
        self._urgent &= roles
        self._more |= self._urgent
        self._known_runs = runs
        for item in ready:
            app = item.app
            roles.add(app.role)
            wanted[app.id] = (app.version, item.count)
            if self._has_grown(item):
                self._unrevived[app.id] = app.role
                self._more.add(app.role)
        self._known = wanted
        self._more &= roles
        if new := roles - self._mesos.roles:
            await self._mesos.add_roles(sorted(new))
        if idle := self._mesos.roles - roles - self._mesos.suppressed:
            await self._mesos.suppress(sorted(idle))
        now = self._now()
        # Reviving a suppressed role must not wait, because it gets no offers at all. Filters may be removed now and
        # then; each time, the master calculates offers for all agents.
        due = {role for role in self._more if now >= self._next_revive(role)}
        due |= roles & self._mesos.suppressed
        if due:
            await self._mesos.revive(sorted(due))
            self._last_revive |= dict.fromkeys(due, now)
            self._more -= due
            self._urgent -= due
        self._unrevived = {app_id: role for app_id, role in self._unrevived.items() if role in self._more}
        return min((self._next_revive(role) - now for role in self._more), default=None)

    def _next_revive(self, role: str) -> float:
        interval = min(self._interval, _FOR_RUNS) if role in self._urgent else self._interval
        if self._agents:
            interval = min(interval, max(_SOON, self._interval * self._agents / _MANY_AGENTS))
        return max(self._last_revive.get(role, -interval) + interval, self._not_before.get(role, 0.0))
