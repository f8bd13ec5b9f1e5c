"""Take runs from their start to their end: attempts, statuses, time limits, retries and kills."""

from __future__ import annotations

import asyncio
import logging
import uuid
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from services.scheduler import clock, wall_clock
from services.scheduler.definitions.app import App
from services.scheduler.definitions.run import FAILURES, Attempt, Run, State
from services.scheduler.instances import updates
from services.scheduler.instances.instance import Condition, Instance
from services.scheduler.mesos.calls import MesosCalls
from services.scheduler.mesos.client import MesosError
from services.scheduler.pace import Pace, apart, each, set_within
from services.scheduler.placement.matching import Match
from services.scheduler.runs import outcome
from services.scheduler.runs.ledger import Ledger
from services.scheduler.runs.outcome import Outcome
from services.scheduler.runs.waiting import Waiting
from services.scheduler.secrets.errors import SecretError

log = logging.getLogger(__name__)

Json = dict[str, Any]

# All in seconds.
TICK = 1.0  # between two checks of all runs
WAIT_LIMIT = 600  # for an offer
FIRST_PAUSE, LAST_PAUSE = 10, 300  # before a retry; it doubles
AGENT_FIRST = 5  # the agent stops a command at its time limit; we do it this much later
MARGIN = 60  # after limit and grace period, the command is over even on an agent that cannot be reached
PATIENCE = 600  # after that, for an agent that is connected but confirms no kill
RESULT_WAIT = 30  # for the executor's own status, after the master has reported a failure
_ASK_SOON, _ASK_AGAIN = 10, 60  # until we ask Mesos about a task without a status, and with one
_KILL_AGAIN = 10
_AT_ONCE = 1000  # tasks per reconciliation


@dataclass(slots=True)
class _Task:
    """This leader's knowledge of an attempt that has not ended."""

    run: Run
    attempt: Attempt
    sent: bool = True  # False while its launch is on the way: Mesos would answer that it is gone
    heard: bool = False  # since the last subscription
    unreachable: bool = False
    ask_at: float = 0.0
    kill_at: float = 0.0
    kill: Outcome | None = None  # why it is killed
    reported: tuple[Outcome, float] | None = None  # the master's report of its end, and when to accept it


class Runner:
    """`run()` works until it is cancelled. `launch_seconds`: the limit for pulling the image and starting."""

    def __init__(self, mesos: MesosCalls, ledger: Ledger, *, launch_seconds: float = 300.0) -> None:
        self.ledger = ledger
        self.waiting = Waiting()
        self._mesos = mesos
        self._launch_seconds = launch_seconds
        self._tasks: dict[str, _Task] = {}
        self._subscribed_at: float | None = None
        self._work = asyncio.Event()
        self._is_idle = False
        now = wall_clock.now()
        for run in ledger.all_active():
            if run.attempt is not None:
                self._tasks[run.attempt.task] = _Task(run, run.attempt)
            else:
                self._check_waiting(run, now)

    def start(self, run: Run) -> None:
        """Add a new run."""
        self.ledger.add(run)
        self.waiting.add(run)
        if self._is_idle:  # otherwise the next tick is early enough; each of many starts would check all runs
            self._work.set()

    def stop(self, run: Run, why: str) -> None:
        """Stop a run. One with a task ends when the task has ended, or cannot be reached."""
        if run.ended is not None or run.stop:
            return
        run.stop = why
        if run.attempt is None:
            self._end(run, State.STOPPED, why)
        else:
            self.ledger.changed(run)
            self._work.set()

    def subscribed(self) -> None:
        """Ask for all tasks after a new subscription. Statuses may have been lost."""
        self._subscribed_at = wall_clock.now()
        for task in self._tasks.values():
            task.heard, task.unreachable, task.ask_at, task.kill_at = False, False, 0.0, 0.0
        self._work.set()

    # -- for the launcher --------------------------------------------------------------------------------------

    def placed(self, run: Run, app: App, match: Match) -> Instance:
        """Add an attempt, and return its place for `task_info.build`. Do not launch it before `ledger.flush`."""
        place = match.instance(app, staged_at=clock.now())
        place.id = f"{app.id.strip('/').replace('/', '_')}.run-{uuid.uuid4()}"
        attempt = Attempt(place.task_id, place.agent_id, place.hostname, launched=wall_clock.now())
        run.attempts.append(attempt)
        run.state, run.message = State.STARTING, ""
        self._tasks[attempt.task] = _Task(run, attempt, sent=False)
        self.ledger.changed(run)
        return place

    def tasks(
        self, placed: Iterable[tuple[Run, App, Instance, Match]], build: Callable[[App, Instance, Match], Json]
    ) -> dict[str, Json]:
        """Return the TaskInfo of stored attempts by task id. Skip runs that were stopped meanwhile."""
        infos = {}
        for run, app, place, match in placed:
            if run.stop:
                self._take_back(place.task_id)
                continue
            try:
                info = build(app, place, match)
            except Exception as error:  # one run must not stop all others
                if not isinstance(error, SecretError):
                    log.exception("run %s of %s cannot be launched", run.id, run.app)
                message = f"The task cannot be launched: {error}"[: outcome.MOST_MESSAGE]
                self._finish(self._tasks[place.task_id], Outcome(State.FAILED, message), wall_clock.now())
            else:
                # The executor keeps this limit, also when it cannot reach any scheduler.
                infos[place.task_id] = info | {"max_completion_time": {"nanoseconds": run.timeout * 10**9}}
        return infos

    def launched(self, task_ids: Iterable[str], *, refused: bool) -> None:
        """Record the end of the call. If Mesos did not refuse it, the tasks may exist."""
        for task_id in task_ids:
            if refused:
                self._take_back(task_id)
            elif task := self._tasks.get(task_id):
                task.sent, task.ask_at = True, wall_clock.now() + _ASK_SOON

    def _take_back(self, task_id: str) -> None:
        """Remove an attempt that certainly never reached an agent. The run waits again."""
        task = self._tasks.pop(task_id, None)
        if task is None:
            return
        run = task.run
        run.attempts.pop()
        run.state = State.WAITING
        if run.stop:
            self._end(run, State.STOPPED, run.stop)
        else:
            self.ledger.changed(run)
            self.waiting.add(run)

    # -- statuses ----------------------------------------------------------------------------------------------

    def handle(self, status: Mapping[str, Any]) -> bool:
        """Apply a TaskStatus. Return False if the task is no current attempt."""
        task = self._tasks.get(status["task_id"]["value"])
        if task is None:
            return False
        condition, now = updates.condition_of(status), wall_clock.now()
        # An agent repeats a status with its first time. Its clock may differ from ours.
        moment = min(max(status.get("timestamp", now), task.attempt.started or task.attempt.launched), now)
        task.heard, task.ask_at = True, now + _ASK_AGAIN
        self._set_unreachable(task, condition in (Condition.UNREACHABLE, Condition.UNKNOWN))
        if condition is Condition.RUNNING and task.attempt.started is None:
            task.attempt.started = moment
            task.run.state = task.attempt.state = State.RUNNING
            self.ledger.changed(task.run)
        elif condition is Condition.DROPPED and status.get("reason") == "REASON_INVALID_OFFERS":
            self._take_back(task.attempt.task)
        elif condition.is_terminal and not task.unreachable:
            asked = Outcome(State.STOPPED, task.run.stop) if task.run.stop else task.kill
            result = outcome.of(status, timeout=task.run.timeout, asked=asked)
            is_summary = status.get("reason") == "REASON_RECONCILIATION" and "uuid" not in status
            if is_summary and condition in (Condition.FAILED, Condition.KILLED):
                # This has no exit status. The agent sends the executor's status until it is acknowledged.
                task.reported = task.reported or (result, now + RESULT_WAIT)
            elif task.reported is not None and result.state is State.LOST:
                self._finish(task, task.reported[0], moment)
            else:
                self._finish(task, result, moment)
        return True

    def _set_unreachable(self, task: _Task, unreachable: bool) -> None:
        task.unreachable = unreachable
        task.run.message = ""
        if unreachable:
            until = wall_clock.text(self._surely_over(task))
            task.run.message = (
                f"{task.attempt.host} cannot be reached. The command may still run there until {until}. "
                "If that host is dead, stop the run"
            )

    def _finish(self, task: _Task, result: Outcome, moment: float) -> None:
        run, attempt = task.run, task.attempt
        del self._tasks[attempt.task]
        attempt.state, attempt.message, attempt.exit_status, attempt.ended = (*result, moment)
        if result.state not in FAILURES or run.stop or len(run.attempts) > run.retries:
            self._end(run, result.state, result.message, moment)
            return
        pause = min(FIRST_PAUSE * 2 ** (len(run.attempts) - 1), LAST_PAUSE)
        run.state, run.ready = State.WAITING, wall_clock.now() + pause
        run.message = f"Attempt {len(run.attempts) + 1} of {run.retries + 1} follows after {pause} s. {result.message}"
        self.ledger.changed(run)

    def _end(self, run: Run, state: State, message: str, moment: float | None = None) -> None:
        self.waiting.remove(run)
        self.ledger.end(run, state, message, wall_clock.now() if moment is None else moment)
        level = logging.WARNING if state in FAILURES else logging.INFO
        log.log(level, "run %s of %s: %s", run.id, run.app, f"{state}: {message}" if message else state)

    # -- time --------------------------------------------------------------------------------------------------

    async def run(self) -> None:
        """Check the limits of all runs, ask for tasks and kill tasks, until cancelled."""
        while True:
            self._work.clear()
            runs, pace = self.ledger.all_active(), Pace()
            self._is_idle = not runs
            for run in runs:
                with apart(f"run {run.id} of {run.app}"):
                    self._check(run, wall_clock.now())
                await pace.turn()
            if self._tasks and self._is_subscribed:
                await self._ask()
                await self._kill()
            await set_within(self._work, TICK if runs else None)

    @property
    def _is_subscribed(self) -> bool:
        return self._subscribed_at is not None and self._mesos.connected

    def _check(self, run: Run, now: float) -> None:
        if run.attempt is not None:
            self._check_task(self._tasks[run.attempt.task], now)
        elif run.ended is None:
            self._check_waiting(run, now)

    def _check_waiting(self, run: Run, now: float) -> None:
        if now > run.ready + WAIT_LIMIT:
            why = run.message if run in self.waiting else "No scheduler could launch it"
            self._end(run, State.FAILED, f"The command did not start within {WAIT_LIMIT} s. {why}")
        elif (now >= run.ready or not run.attempts) and run not in self.waiting:
            self.waiting.add(run)

    def _check_task(self, task: _Task, now: float) -> None:
        """Judge a task only by the current subscription. It may have started or ended while no scheduler led."""
        if self._subscribed_at is None or not self._mesos.connected or not task.sent:
            return
        run, attempt = task.run, task.attempt
        over = self._surely_over(task)
        if task.reported is not None:
            if now >= task.reported[1]:
                self._finish(task, task.reported[0], now)
        elif now > (over if task.unreachable else max(over, self._subscribed_at) + PATIENCE):
            message = f"{attempt.host} reported no result, and the time limit of {run.timeout} s has passed"
            self._finish(task, Outcome(State.LOST, message), now)
        elif run.stop and task.unreachable:  # no kill can arrive, so the wait would last for the whole time limit
            message = f"{run.stop}. {attempt.host} cannot be reached: the command is killed if that host returns"
            self._finish(task, Outcome(State.LOST, message), now)
        elif run.stop:
            task.kill = Outcome(State.STOPPED, run.stop)
        elif task.kill is None and task.heard and not task.unreachable:
            if attempt.started is not None and now > attempt.started + run.timeout + AGENT_FIRST:
                task.kill = outcome.timed_out(run.timeout)
            elif attempt.started is None and now > max(attempt.launched, self._subscribed_at) + self._launch_seconds:
                message = f"The command did not start on {attempt.host} within {self._launch_seconds:g} s"
                task.kill = Outcome(State.FAILED, message)

    def _surely_over(self, task: _Task) -> float:
        run, attempt = task.run, task.attempt
        grace = run.definition.task_kill_grace_period_seconds if run.definition else None
        started = attempt.launched + self._launch_seconds if attempt.started is None else attempt.started
        return started + run.timeout + (grace or 0.0) + MARGIN

    async def _ask(self) -> None:
        now = wall_clock.now()
        due = [task for task in self._tasks.values() if task.sent and task.ask_at <= now]
        for start in range(0, len(due), _AT_ONCE):
            some = due[start : start + _AT_ONCE]
            for task in some:
                task.ask_at = now + _ASK_SOON
            try:
                await self._mesos.reconcile([(task.attempt.task, task.attempt.agent) for task in some])
            except MesosError as error:
                log.warning("reconciliation of runs: %s", error)

    async def _kill(self) -> None:
        async def kill(task: _Task) -> None:
            task.kill_at = now + _KILL_AGAIN
            try:
                await self._mesos.kill(task.attempt.task, task.attempt.agent)
            except MesosError as error:
                log.warning("%s is not killed yet: %s", task.attempt.task, error)

        now = wall_clock.now()
        due = [task for task in self._tasks.values() if task.kill and not task.unreachable and task.kill_at <= now]
        if due:
            await self.ledger.flush()  # the next leader must know why the task was killed
            await each(due, kill)
