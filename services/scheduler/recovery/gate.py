"""Hold a new leader back until its store is whole. Until then it does not subscribe, so it starts and kills nothing."""

from __future__ import annotations

import asyncio
import logging
import time
import uuid
from dataclasses import replace
from enum import StrEnum

from services.scheduler.mesos import framework
from services.scheduler.mesos.silence import Silence
from services.scheduler.pace import set_within
from services.scheduler.recovery import adoption, note, survey
from services.scheduler.recovery.survey import Read, Survey, UncertainError
from services.scheduler.settings import Settings
from services.scheduler.storage.adoption import Adoption
from services.scheduler.storage.zookeeper import Store
from utopia_lib.service.zookeeper.restore_mark import Mark

log = logging.getLogger(__name__)

LOOK_AGAIN = 1.0  # seconds
_WAY_OUT = (
    "Running tasks are left alone, and nothing starts. Run `bootstrap restore --part zookeeper`, "
    "or `bootstrap recovery` to start anew without a backup, which ends the old tasks."
)


class State(StrEnum):
    """The state of the store, as the API names it."""

    WHOLE = "whole"
    CHECKING = "checking"  # empty, and Mesos cannot tell yet whether this is a first start
    LOST = "lost"
    LOADING = "loading"
    ADOPTING = "adopting"  # restored, and Mesos cannot tell yet which tasks run


class NotLostError(Exception):
    """There is no reason to start anew."""


class Gate:
    """One per process. `state` and `message` say why `wait` has not returned."""

    def __init__(self, settings: Settings, store: Store) -> None:
        self.state, self.message = State.WHOLE, ""
        self._settings = settings
        self._store = store
        self._silence = Silence(settings.agent_proof_port)
        self._order = asyncio.Lock()
        self._changed = asyncio.Event()

    async def wait(self) -> Adoption | None:
        """Return the record of the last restore, if any, when the store can be used. Raise the store's errors."""
        self._silence.forget()
        mesos = framework.client(self._settings, None)
        try:
            return await self._wait(mesos.read)
        finally:
            await mesos.close()

    async def _wait(self, read: Read) -> Adoption | None:
        while True:
            self._changed.clear()
            async with self._order:
                state, message = await self._look(read)
                if message and message != self.message:
                    log.error("%s", message)
                self.state, self.message = state, message
            if state is State.WHOLE:
                return await self._store.load_adoption()
            await set_within(self._changed, LOOK_AGAIN)

    async def start_anew(self) -> None:
        """Continue as after the restore of an empty backup. Raise NotLostError."""
        async with self._order:
            mark = await self._store.load_mark()
            is_loading = mark is not None and not mark.complete
            if self.state is State.WHOLE or (not is_loading and await self._store.exists()):
                raise NotLostError("The scheduler's state in ZooKeeper is not lost. Nothing was changed.")
            load, now = uuid.uuid4().hex, time.time()
            await self._store.save_mark(Mark(load, "", now, now, complete=False))
            await self._store.clear(note.read(self._settings.framework_id_file) or None)
            await self._store.save_mark(Mark(load, "", now, now, complete=True))
            self.state, self.message = State.ADOPTING, "The scheduler starts anew."
        self._changed.set()

    async def _look(self, read: Read) -> tuple[State, str]:
        exists = await self._store.exists()  # before the mark, which a restore writes before anything else
        mark = await self._store.load_mark()
        if mark is not None and not mark.complete:
            return State.LOADING, f"A restore of ZooKeeper is under way, or was interrupted. {_WAY_OUT}"
        if not exists:
            return await self._judge_empty(read)
        done = await self._store.load_adoption()
        if mark is not None and (done is None or done.load != mark.id):
            try:
                found = await self._without_dead_agents(read)
            except UncertainError as error:
                return State.ADOPTING, f"ZooKeeper is restored. Nothing starts until all tasks are known, but {error}"
            done = await adoption.adopt(self._store, found, name=self._settings.framework_name, load=mark.id)
            await self._store.save_adoption(done)
        return State.WHOLE, ""

    async def _without_dead_agents(self, read: Read) -> Survey:
        """Return a survey of all living agents. The tasks of a dead one are adopted if it returns."""
        try:
            found = await survey.take(read)
        except UncertainError:
            self._silence.forget()
            raise
        # If most agents are missing, the master itself may be cut off.
        if 0 < len(found.expected) <= len(found.agents):
            lost = await self._silence.lost(found.expected, {each.hostname for each in found.agents.values()})
            if len(lost) == len(found.expected):
                found = await survey.take(read)  # the questions have taken seconds
                found = replace(found, expected=[each for each in found.expected if each not in lost])
        found.require_all_agents()
        return found

    async def _judge_empty(self, read: Read) -> tuple[State, str]:
        file = self._settings.framework_id_file
        if self.state is State.LOST:  # the evidence may go away, but the data does not come back
            return self.state, self.message
        if note.read(file) is not None:
            return _lost(f"{file} on {self._settings.hostname} names an earlier framework")
        if file is not None:
            try:
                found = await survey.take(read)
                if known := found.named(self._settings.framework_name):
                    return _lost(f"Mesos knows the framework {known[0]}")
                found.require_all_agents()
            except UncertainError as error:
                return State.CHECKING, f"ZooKeeper is empty. This is a first start only if no task runs, but {error}"
        return State.WHOLE, ""


def _lost(evidence: str) -> tuple[State, str]:
    return State.LOST, f"The scheduler's state in ZooKeeper is lost: it is empty, but {evidence}. {_WAY_OUT}"
