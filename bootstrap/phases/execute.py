"""Run a plan. Phases that do not need each other run at the same time."""

from __future__ import annotations

import errno
import fcntl
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from bootstrap import __version__
from bootstrap.base import process
from bootstrap.base.errors import BusyError, DiskFullError, ExitStatus, OperatorError, UsageError
from bootstrap.base.events import Kind, amount
from bootstrap.phases import Context, PhaseResult, artifacts, firewall, machines, preflight, role, salt, smoke, verify
from bootstrap.phases.first_run import FirstRun
from bootstrap.state.journal import Journal
from bootstrap.topology.older import names as older_names

if TYPE_CHECKING:
    from bootstrap.topology.plan import Phase, Plan


class _Module(Protocol):
    def run(self, context: Context, phase: Phase) -> PhaseResult: ...


# The plan lies below this package, so its phases have a kind instead of a function.
_OF_CLUSTER: dict[str, _Module] = {
    "machines": machines,
    "preflight": preflight,
    "artifacts": artifacts,
    "salt": salt,
    "firewall": firewall,
    "role": role,
    "smoke": smoke,
    "verify": verify,
}


@dataclass(frozen=True, slots=True)
class PhaseOutcome:
    """The result of one phase. `seconds` is wall clock time."""

    name: str
    seconds: float
    result: PhaseResult = field(default_factory=PhaseResult)
    error: OperatorError | None = None

    @property
    def changes(self) -> int:
        """Return the number of changes on all nodes."""
        return sum(self.result.changes.values())

    def as_json(self) -> dict[str, Any]:
        """Return the result for `--json` and the journal."""
        return {
            "name": self.name,
            "seconds": round(self.seconds, 3),
            "changes": self.changes,
            "nodes": {node: count for node, count in self.result.changes.items() if count},
            "notes": [*self.result.notes, *self.result.warnings],
            "error": self.error.as_json() if self.error else None,
        }


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of a run. `dead`: the nodes that it should have changed and that did not answer, with the reason.

    `untouched`: the nodes whose states it has not checked, because its change does not concern them.
    """

    env: str
    seconds: float
    phases: tuple[PhaseOutcome, ...]
    skipped: tuple[str, ...]
    dead: Mapping[str, str] = field(default_factory=dict)
    untouched: tuple[str, ...] = ()

    @property
    def changes(self) -> int:
        """Return the number of changes in all phases."""
        return sum(phase.changes for phase in self.phases)

    @property
    def errors(self) -> tuple[OperatorError, ...]:
        """Return the errors in order of time, each once: several phases can meet one fault. Dead nodes come last."""
        errors = tuple({str(phase.error.as_json()): phase.error for phase in self.phases if phase.error}.values())
        if not self.dead:
            return errors
        from bootstrap.phases import presence

        return (*errors, presence.left_behind(self.dead))

    @property
    def status(self) -> ExitStatus:
        """Return the first error's exit status, or OK."""
        return self.errors[0].status if self.errors else ExitStatus.OK

    def as_json(self) -> dict[str, Any]:
        """Return phases, changes and seconds for `--json`."""
        return {
            "env": self.env,
            "status": int(self.status),
            "changes": self.changes,
            "seconds": round(self.seconds, 3),
            "phases": [phase.as_json() for phase in self.phases],
            "skipped": list(self.skipped),
            "dead": dict(self.dead),
            "untouched": list(self.untouched),
        }


def select(plan: Plan, *, only: Sequence[str] = (), start: str = "", skip: Sequence[str] = ()) -> tuple[Phase, ...]:
    """Return the phases that `--only`, `--from` and `--skip` choose, in the plan's order.

    The order of phases stays the same, even if a phase between them is skipped.
    """
    names = [phase.name for phase in plan.phases]
    for asked in (*only, *skip, *([start] if start else [])):
        if asked not in names and asked not in older_names.PHASES:
            raise UsageError(f"there is no phase '{asked}' in this plan", next_step=f"choose from: {', '.join(names)}")
    rest = names[names.index(start) :] if start in names else older_names.PHASES.get(start, names)
    chosen = set(only or rest) - set(skip)
    before: dict[str, set[str]] = {}
    for phase in plan.phases:  # in the plan's order, so needed phases come first
        before[phase.name] = set(phase.needs).union(*(before[need] for need in phase.needs))
    return tuple(
        replace(phase, needs=tuple(name for name in names if name in before[phase.name] & chosen))
        for phase in plan.phases
        if phase.name in chosen
    )


def execute(plan: Plan, phases: Sequence[Phase], context: Context, journal: Journal) -> Outcome:
    """Run the chosen phases. After a failure, running phases finish and no others start.

    An unexpected error or an interrupt stops every program that a phase has started.
    """
    started = time.monotonic()
    context.first_run = FirstRun(plan, phases)
    journal.write("run-start", release=__version__, env=plan.env, phases=[phase.name for phase in phases])
    outcomes: list[PhaseOutcome] = []
    pool = ThreadPoolExecutor(max_workers=max(1, len(phases)), thread_name_prefix="phase")
    try:
        _walk(phases, outcomes, lambda phase: pool.submit(_run, phase, context, journal))
    except KeyboardInterrupt:
        journal.write("run-interrupted", env=plan.env)
        raise  # the CLI exits without waiting for the pool: every step can be repeated
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
        process.ALL.interrupt()
        context.close()
    done = {outcome.name for outcome in outcomes}
    skipped = tuple(phase.name for phase in plan.phases if phase.name not in done)
    refused = any(each.error and each.name == "machines" for each in outcomes)  # its error names the dead nodes
    dead = {node: why for node, why in context.dead.items() if node not in context.options.left_out}
    dead = dead if context.options.skips_dead and not refused else {}
    untouched = tuple(sorted(context.work.spared))
    outcome = Outcome(plan.env, time.monotonic() - started, tuple(outcomes), skipped, dead, untouched)
    journal.write("run-end", **{key: value for key, value in outcome.as_json().items() if key != "phases"})
    return outcome


def of_cluster(context: Context, phase: Phase) -> PhaseResult:
    """Run a phase of `bootstrap cluster` by its kind."""
    return _OF_CLUSTER[phase.kind].run(context, phase)


def _walk(phases: Sequence[Phase], outcomes: list[PhaseOutcome], submit: Any) -> None:
    waiting = {phase.name: phase for phase in phases}
    running: dict[Future[PhaseOutcome], str] = {}
    failed = False
    while waiting or running:
        for name, phase in list(waiting.items()):
            if not failed and not any(need in waiting or need in running.values() for need in phase.needs):
                del waiting[name]
                running[submit(phase)] = name
        if not running:
            return
        for future in wait(running, return_when=FIRST_COMPLETED).done:
            del running[future]
            outcomes.append(future.result())
            failed = failed or outcomes[-1].error is not None


def _run(phase: Phase, context: Context, journal: Journal) -> PhaseOutcome:
    nodes = context.work.nodes_of(phase)
    phase = replace(phase, nodes=nodes or ())
    context.progress(phase.name, f"on {amount(len(phase.nodes), 'node')}", kind=Kind.START)
    journal.write("phase-start", phase=phase.name)
    started = time.monotonic()
    result, error = PhaseResult(), None
    try:
        if nodes is not None:
            context.guard.confirm()
            result = (phase.function or of_cluster)(context, phase) or result
            if result.work:
                context.work = result.work
            context.guard.share_changes()
    except OperatorError as caught:
        error = caught
        with suppress(OperatorError):  # the first error is the one to report
            context.guard.share_changes()
    except OSError as caught:
        if caught.errno != errno.ENOSPC:
            raise
        error = DiskFullError(
            f"no space left while writing {caught.filename or 'a file'}",
            cause="the file system is full",
            next_step="make room, then run the same command again",
        )
    outcome = PhaseOutcome(phase.name, time.monotonic() - started, result, error)
    journal.write("phase-end", **outcome.as_json())
    for node, count in result.changes.items():
        if count:
            context.progress(phase.name, amount(count, "change"), node=node, kind=Kind.RESULT)
    summary = f"failed: {error.what}" if error else amount(outcome.changes, "change")
    context.progress(phase.name, f"{summary} ({outcome.seconds:.1f} s)", kind=Kind.FAILED if error else Kind.END)
    return outcome


@contextmanager
def exclusive(folder: Path) -> Iterator[None]:
    """Allow one run at a time per state folder. The kernel releases the lock however a run ends."""
    descriptor = os.open(folder / "lock", os.O_RDWR | os.O_CREAT, 0o600)
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            holder = os.read(descriptor, 32).decode().strip()
            raise BusyError(
                "another run holds this environment",
                where=str(folder),
                cause=f"process {holder or 'unknown'} has not ended",
                next_step="wait for it, or stop it. The next run continues its work",
            ) from None
        os.ftruncate(descriptor, 0)
        os.write(descriptor, str(os.getpid()).encode())
        yield
    finally:
        os.close(descriptor)
