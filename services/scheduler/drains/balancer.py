"""Spread instances out again after a host has returned or joined.

A move only asks the supervisor for one more instance, until that takes requests. The launcher puts it on the emptiest
host, and the supervisor then stops one on the fullest. So a new leader has nothing to continue.
"""

from __future__ import annotations

import asyncio
import logging
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from services.scheduler import clock
from services.scheduler.definitions.app import App
from services.scheduler.deployments import actions
from services.scheduler.drains import room
from services.scheduler.drains.mover import Mover
from services.scheduler.instances import spread
from services.scheduler.instances.instance import Instance
from services.scheduler.launching.engine import Engine
from services.scheduler.mesos.agents import Agent, Agents
from services.scheduler.mesos.client import MesosError
from services.scheduler.pace import Pace, apart
from services.scheduler.placement import pins
from utopia_lib.model.definition import labels
from utopia_lib.service import upgrade

log = logging.getLogger(__name__)

STEADY_SECONDS = 60.0  # without a change of the hosts, so that a series of reboots moves nothing in vain
IDLE_SECONDS, BUSY_SECONDS = 15.0, 1.0  # between two checks
_OFFER_SECONDS, _START_SECONDS = 15.0, 600.0  # until a move is given up
_AT_ONCE = 5  # applications
_ATTEMPTS = 3  # of one application that may fail, until a host returns again


@dataclass(frozen=True, slots=True)
class _Move:
    version: str
    began: float
    before: frozenset[str]  # instance ids
    targets: frozenset[str]  # hosts


class Balancer:
    """`run()` works until it is cancelled. `locked(app id)`: a deployment or a drain controls the application."""

    def __init__(
        self, engine: Engine, mover: Mover, *, apps: Callable[[], Mapping[str, App]], locked: Callable[[str], bool]
    ) -> None:
        self._engine = engine
        self._mover = mover
        self._apps = apps
        self._locked = locked
        self._hosts: set[str] = set()
        self._changed_at = clock.monotonic()
        self._due: dict[str, int] = {}  # app id -> attempts left
        self._moves: dict[str, _Move] = {}

    def successors(self, app: App) -> int:
        """Return how many instances the application needs beyond its number."""
        move = self._moves.get(app.id)
        return int(move is not None and move.version == app.version)

    def moving(self) -> list[str]:
        """Return the applications for which edges must report which tasks they reach."""
        return sorted(self._moves)

    async def run(self, agents: Agents) -> None:
        """Follow the hosts, and move instances."""
        while True:
            await asyncio.sleep(BUSY_SECONDS if self._moves else IDLE_SECONDS)
            for app_id, move in list(self._moves.items()):
                with apart(app_id):
                    self._follow(app_id, move)
            try:
                known = await agents.all()
            except MesosError as error:
                log.debug("no instance is spread out now: %s", error)
            else:
                await self._look(known)

    async def _look(self, agents: Sequence[Agent]) -> None:
        closed = {*self._engine.proofs.barred, *(each.host for each in self._engine.drains.all())}
        usable = [each for each in agents if each.active and each.hostname not in closed]
        if (hosts := {each.hostname for each in usable}) != self._hosts:
            if hosts - self._hosts:
                self._due = {name: _ATTEMPTS for name, app in self._apps().items() if _may_move(app)}
            self._hosts, self._changed_at = hosts, clock.monotonic()
        if clock.monotonic() - self._changed_at < STEADY_SECONDS:
            return
        pace = Pace()
        for app_id in sorted(self._due.keys() - self._moves.keys()):
            if len(self._moves) < _AT_ONCE:
                with apart(app_id):
                    self._begin(app_id, usable)
            await pace.turn()

    def _begin(self, app_id: str, agents: Sequence[Agent]) -> None:
        app, instances = self._apps().get(app_id), self._instances(app_id)
        if app is None or not _may_move(app) or not self._due[app_id]:
            del self._due[app_id]
            return
        if self._locked(app_id) or len(instances) != app.instances or not all(_is_sound(app, i) for i in instances):
            return
        counts = Counter(each.hostname for each in instances)
        most = max(counts.values())
        targets = room.fitting(app, instances, (each for each in agents if counts[each.hostname] < most - 1))
        if not targets:
            del self._due[app_id]
        elif targets := targets.difference(self._engine.false_starts.hosts(app)):
            log.info("%s has %d instances on one host: one of them moves", app_id, most)
            before = frozenset(each.id for each in instances)
            self._moves[app_id] = _Move(app.version, clock.monotonic(), before, targets)
            self._engine.supervisor.look_at(app_id)

    def _follow(self, app_id: str, move: _Move) -> None:
        app, waited = self._apps().get(app_id), clock.monotonic() - move.began
        new = [each for each in self._instances(app_id) if each.id not in move.before]
        if app is not None and app.version == move.version and not self._locked(app_id):
            is_placed = len(new) == 1 and new[0].hostname in move.targets
            if not is_placed or self._mover.lacks(app, new[0]):
                if waited < (_START_SECONDS if is_placed else 0 if new else _OFFER_SECONDS):
                    return
                log.info("%s has got no working instance on an emptier host: the others stay", app_id)
                self._due[app_id] = max(0, self._due.get(app_id, 0) - 1)
                if len(self._instances(app_id)) == len(move.before) + len(new):  # otherwise it replaces another
                    self._engine.killer.kill(new)
        del self._moves[app_id]
        self._engine.supervisor.look_at(app_id)

    def _instances(self, app_id: str) -> list[Instance]:
        return list(self._engine.registry.of(app_id).values())


def _may_move(app: App) -> bool:
    """Return whether the application wants to be spread, and a deployment would run an extra instance, too."""
    is_free = not (pins.has_data(app) or app.readiness_checks or app.labels.get(labels.STOP_FIRST) == labels.ON)
    has_extra = upgrade.maximum_total(app.instances, app.upgrade_strategy) > app.instances
    return spread.is_wanted(app) and app.instances > 1 and is_free and has_extra


def _is_sound(app: App, instance: Instance) -> bool:
    return actions.serves(app, instance) and instance.version >= app.last_config_change_at and not instance.newer
