"""Place waiting instances and runs on offers, and decline unused offers."""

from __future__ import annotations

import asyncio
import logging
import random
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

import orjson

from services.scheduler import clock
from services.scheduler.definitions.app import App
from services.scheduler.definitions.run import Run
from services.scheduler.instances import spread
from services.scheduler.instances.instance import Condition, Instance
from services.scheduler.instances.registry import Change, Registry
from services.scheduler.launching import task_info
from services.scheduler.launching.demand import Demand
from services.scheduler.launching.queue import Item, LaunchQueue
from services.scheduler.mesos.calls import MesosCalls
from services.scheduler.mesos.client import MesosError
from services.scheduler.pace import Pace, apart, each, set_within
from services.scheduler.placement import matching
from services.scheduler.placement.constraints import Tally
from services.scheduler.placement.offer import Offer
from services.scheduler.runs.runner import Runner
from services.scheduler.secrets.errors import SecretError

log = logging.getLogger(__name__)

# Applications to try per offer: the minimum, the maximum, and a budget per round. So many applications
# that fit nowhere do not block the others.
_TRIES, _FEW_TRIES, _TRIES_OF_ROUND = 64, 8, 50_000
_RETRY = 1.0  # seconds after a failed call
_REJECTED = 30.0  # seconds until a rejected offer comes again
_DECLINED_AT_ONCE = 1000


@dataclass(slots=True)
class _Place:
    """An offer, and the instances and runs placed on it."""

    offer: Offer
    remaining: matching.Remaining
    launches: list[tuple[App, Instance, matching.Match]] = field(default_factory=list)
    runs: list[tuple[Run, App, Instance, matching.Match]] = field(default_factory=list)


class Launcher:
    """`run()` works until it is cancelled, and raises the errors of the registry's store.

    `deploying(app id)`: a deployment controls the application and runs its readiness checks. `enforces_role(app id)`:
    its top-level group does. `unfit(instance, message)`: it cannot get its secrets.
    `held(app)`: none of its instances may start now. `avoided(app)`: the hosts that come last.
    """

    def __init__(
        self,
        mesos: MesosCalls,
        queue: LaunchQueue,
        registry: Registry,
        *,
        deploying: Callable[[str], bool] = lambda _: True,
        enforces_role: Callable[[str], bool] = lambda _: False,
        task_settings: task_info.TaskSettings | None = None,
        unfit: Callable[[Instance, str], None] = lambda *_: None,
        policy: matching.Policy | None = None,
        max_instances_per_offer: int = 5,
        decline_seconds: float = 120.0,
        revive_interval: float = 5.0,
        runner: Runner | None = None,
        held: Callable[[App], bool] = lambda _: False,
        avoided: Callable[[App], Collection[str]] = lambda _: (),
    ) -> None:
        self.launched = 0  # tasks sent to Mesos
        self.declined = 0  # declined offers
        self._mesos = mesos
        self._queue = queue
        self._registry = registry
        self._deploying = deploying
        self._enforces_role = enforces_role
        self._task_settings = task_settings or task_info.TaskSettings()
        self._unfit = unfit
        self._held = held
        self._avoided = avoided
        self.policy = policy or matching.Policy()
        self._max_per_offer = max_instances_per_offer
        self._decline_seconds = decline_seconds
        self._demand = Demand(mesos, revive_interval=revive_interval)
        self._pending: dict[str, dict[str, Any]] = {}  # offer id -> document, in order of arrival
        self._tallies: dict[str, Tally] = {}
        self._first = 0  # index of the first application for the next offer
        self._open = False  # subscribed, and the framework's id is stored
        self._work = asyncio.Event()
        self._runner = runner
        if runner is not None:
            runner.waiting.listen(self._work.set)
        queue.listen(self._work.set)
        registry.listen(self._instance_changed)

    def offer(self, documents: Iterable[dict[str, Any]]) -> None:
        """Add offers from an OFFERS event."""
        self._pending |= {document["id"]["value"]: document for document in documents}
        self._work.set()

    def rescind(self, offer_id: str) -> None:
        """Remove an offer that is no longer valid."""
        self._pending.pop(offer_id, None)

    def subscribed(self) -> None:
        """Start to work after a new subscription."""
        self._open = True
        self._demand.forget()
        self._work.set()

    def judge_again(self) -> None:
        """Request declined offers again, because a drain or another obstacle has changed."""
        self._tallies.clear()
        self._demand.judge_again()
        self._work.set()

    def disconnected(self) -> None:
        """Forget all offers, which are no longer valid."""
        self._open = False
        self._pending.clear()

    async def run(self) -> None:
        """Place instances and decline offers until cancelled."""
        while True:
            self._work.clear()
            wait = await self._round()
            await set_within(self._work, wait)

    async def _round(self) -> float | None:
        """Do the current work. Return the seconds until the next work, if no event comes."""
        if not self._open:
            return None
        if self._pending:
            pending, self._pending = self._pending, {}
            await self._use(pending)
            await _let_go(pending)
        next_ready = self._queue.next_ready()  # before `ready`, so that a delay that ends meanwhile is not missed
        try:
            again = await self._demand.update(self._queue.ready(), self._roles_of_runs())
        except MesosError as error:
            log.warning("offers are neither revived nor suppressed: %s", error)
            again = _RETRY
        waits = [wait for wait in (again, next_ready) if wait is not None]
        return max(min(waits), 0.01) if waits else None

    async def _use(self, pending: dict[str, dict[str, Any]]) -> None:
        ready = self._queue.ready()
        self._demand.offered(len(pending))
        self._demand.judging(ready)
        ready = [item for item in ready if not self._held(item.app)]
        places, postponed = await self._place(list(pending.values()), ready) if ready else ([], False)
        if self._runner is not None and self._roles_of_runs():
            postponed |= not await self._place_runs(self._runner, pending, places)
        used = [place for place in places if place.launches or place.runs]
        if used:
            await self._registry.flush()
            if self._runner is not None and any(place.runs for place in used):
                await self._runner.ledger.flush()
            await each(used, self._launch)
        unused = pending.keys() - {place.offer.id for place in used}
        is_wanted = self._queue.ready() or self._roles_of_runs()
        refuse = min(_REJECTED, self._decline_seconds) if is_wanted else self._decline_seconds
        await self._decline([offer_id for offer_id in pending if offer_id in unused], 0.0 if postponed else refuse)
        self._demand.returned(app.role for place in used for app, _, _ in place.launches)
        if not self._queue.items():
            self._tallies.clear()

    def _roles_of_runs(self) -> dict[str, int]:
        return {} if self._runner is None else self._runner.waiting.roles()

    async def _place_runs(self, runner: Runner, pending: dict[str, dict[str, Any]], places: list[_Place]) -> bool:
        """Place runs on what the instances left, and add all offers to `places`. Return False to get them again."""
        by_id, pace = {place.offer.id: place for place in places}, Pace()
        for place in _places(document for offer_id, document in pending.items() if offer_id not in by_id):
            by_id[place.offer.id] = place
            places.append(place)
            await pace.turn()
        offers = [place.remaining for place in random.sample(places, len(places))]
        async for run, app, match in runner.waiting.place(offers, self.policy):
            by_id[match.offer.id].runs.append((run, app, runner.placed(run, app, match), match))
        return not runner.waiting.cut_short

    async def _place(self, documents: Sequence[dict[str, Any]], wanted: list[Item]) -> tuple[list[_Place], bool]:
        """Place one instance per offer, then a second one, and so on. Applications that are spread choose first.

        Also return whether one of these waits for the next round, which then needs all offers again.
        """
        pace = Pace()
        places: list[_Place] = []
        choosing = [item for item in wanted if spread.is_wanted(item.app) or self._avoided(item.app)]
        tries = min(_TRIES, max(_FEW_TRIES, _TRIES_OF_ROUND // len(documents)))
        self._first = random.randrange(len(wanted))  # noqa: S311 - other pairs than in the last round
        filled = []
        for place in _places(documents):
            if not wanted:
                break
            places.append(place)
            if choosing or self._fill(place, wanted, tries):
                filled.append(place)
            await pace.turn()
        postponed = set()
        for item in sorted(choosing, key=lambda item: item.count):  # a large one would use up all offers
            most = min(len(places), max(_TRIES, _TRIES_OF_ROUND // len(choosing)))
            with apart(item.app.id):
                some, avoided = random.sample(places, most), self._avoided(item.app)
                first = [place for place in some if place.offer.hostname not in avoided] if avoided else []
                if not (await self._spread(item, first, pace) and await self._spread(item, some, pace)):
                    postponed.add(item.app.id)
        wanted = [item for item in wanted if item.app.id not in postponed]
        for _ in range(self._max_per_offer):
            if not wanted or not filled:
                break
            again, filled = filled, []
            for place in again:
                if len(place.launches) < self._max_per_offer and self._fill(place, wanted, tries):
                    filled.append(place)
                await pace.turn()
        return places, bool(postponed)

    async def _spread(self, item: Item, places: Sequence[_Place], pace: Pace) -> bool:
        """Place instances on the emptiest hosts that fit. Return False if the rest gets a better choice soon."""
        app = item.app
        if not places or self._queue.get(app.id) is not item:
            return True
        if (app.instances > 1 or self._avoided(app)) and self._demand.awaits_revival(item):
            return False
        present = (i for i in self._registry.of(app.id).values() if not self.policy.barred(app, i.hostname))
        crowd = spread.Crowd(i for i in present if i.condition.is_active and i.version >= app.last_config_change_at)
        for index in crowd.emptiest([place.offer for place in places]):
            await pace.turn()
            if self._queue.get(app.id) is not item:
                break
            place = places[index]
            found = matching.match(
                item.app, place.remaining, self._tally(item.app), now=time.time(), policy=self.policy
            )
            if isinstance(found, matching.Match):
                if len(place.launches) >= self._max_per_offer:
                    return False
                self._take(place, item, found, clock.now())
                crowd.change(place.offer, 1)
        return True

    def _fill(self, place: _Place, wanted: list[Item], tries: int) -> bool:
        """Place one instance of the first application that fits. Remove finished applications from the list."""
        tried = 0
        now, moment = time.time(), clock.now()
        while wanted and tried < min(tries, len(wanted)):
            self._first %= len(wanted)
            item = wanted[self._first]
            if item.count <= 0 or self._queue.get(item.app.id) is not item:
                del wanted[self._first]
                continue
            tried += 1
            self._first += 1
            try:
                found = matching.match(item.app, place.remaining, self._tally(item.app), now=now, policy=self.policy)
                if isinstance(found, matching.Match):
                    self._take(place, item, found, moment)
                    return True
                item.summary.rejected(place.offer, found.reasons, moment)
            except Exception:  # one application must not stop all others
                log.exception("%s cannot be placed", item.app.id)
                self._queue.failed(item.app)
                wanted.remove(item)
        return False

    def _take(self, place: _Place, item: Item, match: matching.Match, moment: str) -> None:
        app = item.app
        instance = match.instance(app, staged_at=moment)
        instance.ready = not (app.readiness_checks and self._deploying(app.id))
        place.remaining.take(match)
        place.launches.append((app, instance, match))
        item.summary.used(place.offer, moment)
        self._registry.add(instance)  # it counts from now on; it is sent when it is stored
        self._queue.taken(app.id)
        self._demand.placed(app.id)

    def _tally(self, app: App) -> Tally:
        tally = self._tallies.get(app.id)
        if tally is None or not tally.is_for(app):
            tally = self._tallies[app.id] = Tally(app, self._registry.of(app.id).values(), self.policy.barred)
        return tally

    def _instance_changed(self, instance: Instance, change: Change) -> None:
        if change is Change.FORGOTTEN and (item := self._queue.get(instance.app_id)):  # it may wait for this room
            self._demand.returned([item.app.role])
            self._work.set()
        tally = self._tallies.get(instance.app_id)
        if tally is None:
            return
        if change is Change.FORGOTTEN:
            tally.remove(instance.id)
        else:
            tally.add(instance)

    async def _launch(self, place: _Place) -> None:
        """Accept an offer. Skip instances that were killed while they were stored."""
        infos, instances = [], []
        for app, instance, match in place.launches:
            if self._registry.get(instance.id) is not instance or instance.condition is not Condition.PROVISIONED:
                self._drop(instance, Condition.KILLED, "killed before it was launched")
                continue
            try:
                infos.append(self._info(app, instance, match))
                instances.append(instance)
            except SecretError as error:
                log.warning("%s cannot be launched: %s", app.id, error)
                self._unfit(instance, str(error))
                self._queue.failed(app)
                self._drop(instance, Condition.ERROR, str(error))
            except Exception as error:  # one application must not stop all others
                log.exception("%s cannot be launched", app.id)
                self._queue.failed(app)
                self._drop(instance, Condition.ERROR, f"no task can be made of it: {error}")
        runs = self._runner.tasks(place.runs, self._info) if self._runner is not None else {}
        infos += runs.values()
        refused = False
        try:
            await self._mesos.accept(
                [place.offer.id], [{"type": "LAUNCH", "launch": {"task_infos": infos}}] if infos else []
            )
            self.launched += len(infos)
        except MesosError as error:
            log.warning("launch on %s: %s", place.offer.hostname, error)
            refused = error.refused  # otherwise it may have arrived; reconciliation finds out
            for instance in instances if refused else ():
                self._drop(instance, Condition.DROPPED, str(error))
        if self._runner is not None:
            self._runner.launched(runs, refused=refused)

    def _info(self, app: App, instance: Instance, match: matching.Match) -> dict[str, Any]:
        enforces = self._enforces_role(app.id)
        info = task_info.build(app, instance, match, settings=self._task_settings, enforces_role=enforces)
        orjson.dumps(info)  # an invalid document would fail all tasks of this offer
        return info

    def _drop(self, instance: Instance, condition: Condition, message: str) -> None:
        self._registry.update(instance, condition=condition, message=message)
        self._registry.forget(instance)

    async def _decline(self, offer_ids: Sequence[str], refuse_seconds: float) -> None:
        for start in range(0, len(offer_ids), _DECLINED_AT_ONCE):
            some = offer_ids[start : start + _DECLINED_AT_ONCE]
            try:
                await self._mesos.decline(some, refuse_seconds=refuse_seconds)
                self.declined += len(some)
            except MesosError as error:
                # The master takes offers back itself: after a new subscription, or after its --offer_timeout.
                log.warning("%d offers not declined: %s", len(some), error)
                if error.refused and not self._mesos.connected:
                    return


def _places(documents: Iterable[dict[str, Any]]) -> Iterator[_Place]:
    for document in documents:
        try:
            offer = Offer.parse(document)
        except (KeyError, TypeError, ValueError):
            log.exception("an offer that is not understood is declined: %s", document)
        else:
            yield _Place(offer, matching.Remaining(offer))


async def _let_go(pending: dict[str, dict[str, Any]]) -> None:
    """Free thousands of offers in small parts. All at once would take as long as reading them."""
    pace = Pace()
    while pending:
        pending.popitem()
        await pace.turn()
