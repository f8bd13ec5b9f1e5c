"""Define what the repairs of all stores share: the findings of the nodes, a way back, and commands on nodes."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from bootstrap.backups import service
from bootstrap.base.errors import MachinesError, NotReadyError, OperatorError, RefusedError
from bootstrap.base.report import Report
from bootstrap.health import View, alerts, sites, status
from bootstrap.operations.recovery.steps import Order
from bootstrap.operations.restore.request import own_lineage
from bootstrap.operations.steps import Step
from bootstrap.phases import PhaseResult, causes
from bootstrap.phases.live import members, waiting
from bootstrap.phases.stores import shows_damage
from bootstrap.topology import backup, stores
from bootstrap.topology.plan import Phase, Plan
from utopia_lib.backups.manifest import PLATFORM, Manifest, from_json
from utopia_lib.model.names import some

AGAIN = "run the same command again"
START_SECONDS = 600.0
WHOLE_SECONDS = 12 * 3600  # to read the largest store


@dataclass(frozen=True)
class Copy:
    """The findings of one node. `repair`: one that was interrupted. `is_rejected`: only its service finds a fault."""

    damage: Mapping[str, str] = field(default_factory=dict)
    facts: Mapping[str, Any] = field(default_factory=dict)
    repair: str = ""
    is_rejected: bool = False

    @property
    def is_intact(self) -> bool:
        """Return whether it has data, and all of it is readable."""
        return not (self.damage or self.facts.get("empty"))


@dataclass(frozen=True)
class Survey:
    """The copies by node, the nodes whose service works, and why the other nodes were not read."""

    copies: Mapping[str, Copy]
    serving: frozenset[str]
    unread: Mapping[str, str] = field(default_factory=dict)

    @property
    def damaged(self) -> list[str]:
        """Return the nodes with damage."""
        return [node for node, copy in self.copies.items() if copy.damage]

    @property
    def is_interrupted(self) -> bool:
        """Return whether a repair of all members has begun and not finished."""
        return any(copy.repair for copy in self.copies.values())

    def is_majority(self, nodes: Iterable[str]) -> bool:
        """Return whether these are more than half of all members."""
        return 2 * len(set(nodes)) > len(self.copies) + len(self.unread)

    def require_all(self) -> None:
        """Raise RefusedError if a member was not read."""
        if self.unread:
            raise RefusedError(
                f"the files on {some(self.unread)} are unknown, so nothing is given up",
                lines=[f"{node}: {why}" for node, why in self.unread.items()],
                cause="they may be the best copy",
                next_step=f"start the machine, or `bootstrap node replace` it; then {AGAIN}",
            )


@dataclass(frozen=True)
class Way:
    """The next part of a repair. `action` completes "this ...". With `losses`, the operator must confirm it."""

    action: str
    phases: tuple[Phase, ...] = field(compare=False)
    losses: tuple[str, ...] = ()


class Repair(Order):
    """The repair of one store. `taken`: the actions that this command has completed."""

    def __init__(self, plan: Plan, report: Report, store: str, taken: Sequence[str] = ()) -> None:
        super().__init__(plan, report.progress)
        self.report, self.store, self.taken = report, store, taken
        self.nodes, self.unit = stores.nodes(self.cluster, store), stores.unit(store)

    def survey(self, seconds: float = 30) -> Survey:
        """Let each node read its files."""
        command = stores.command(self.cluster, self.store, "look", f"--seconds={seconds}")
        answers = self.hosts.run_all(command, self.nodes, sudo=True, timeout=2 * seconds + 300)
        copies, unread, serving = {}, {}, self.serving()
        for node, ran in answers.items():
            if isinstance(ran, OperatorError):
                unread[node] = ran.what
                continue
            step = f"correct what the lines report (the phase base of a run installs the program), then {AGAIN}"
            ran.require(MachinesError, f"cannot read the store of {self.store}", where=f"node {node}", next_step=step)
            found = json.loads(ran.out)
            copies[node] = copy = Copy(found["damage"], found["facts"], found["repair"])
            if copy.is_intact and not copy.repair and node not in serving and self._is_rejected(node):
                folder = stores.folders(self.cluster, self.store)[0]
                copies[node] = Copy({folder: f"is rejected by {self.unit}"}, is_rejected=True)
        return Survey(copies, serving, unread)

    def serving(self) -> frozenset[str]:
        """Return the nodes whose service works."""
        if self.store in stores.ROLES:
            return frozenset(members.serving(self, self.store))
        view = View(self.cluster, seconds=members.SECONDS, logins=status.logins(self.cluster.env))
        if self.store == stores.PROMETHEUS:
            asked = self.cluster.with_role(alerts.ROLE)
            return frozenset(node.name for node in asked if not alerts._ready(view, self.store, node))
        return frozenset(row.node for row in sites.check_of(self.store)(view) if row.node and not row.wrong)

    def change(self, node: str, verb: str, only: Iterable[str] = ()) -> None:
        """Change a node's files, and report where the former ones are."""
        command = stores.command(self.cluster, self.store, verb, *(f"--only={path}" for path in only))
        for folder in json.loads(self.shell(node, command, f"cannot repair the files of {self.store}")):
            self.report.warning(f"{node}: the former files are in {folder}, until you delete them")

    def note(self, repair: str) -> None:
        """Record on all members that a repair has begun, or with "" that it has finished."""
        command = stores.command(self.cluster, self.store, "note", f"--repair={repair}")
        for node in self.nodes:
            self.shell(node, command, "cannot record the repair")

    def systemctl(self, verb: str, *nodes: str) -> None:
        """Start, stop or restart the service."""
        for node in nodes:
            self.shell(node, f"systemctl {verb} {self.unit}", f"cannot {verb} {self.unit}")

    def start(self, *nodes: str) -> None:
        """Start the service, and wait until it works."""
        self.systemctl("start", *nodes)
        try:
            self.wait(
                lambda: [f"{node} does not serve" for node in sorted(set(nodes) - self.serving())],
                f"{self.unit} did not start",
            )
        except NotReadyError as error:
            causes.add_broken_units(self, nodes, error, [self.unit])
            raise

    def wait(self, missing: Callable[[], Sequence[str]], what: str) -> None:
        """Return when `missing` returns no line. Raise NotReadyError."""
        step = f"correct what `journalctl -u {self.unit}` reports there, then {AGAIN}"
        say = partial(self.progress, "repair")
        waiting.until_nothing(missing, say, seconds=START_SECONDS, what=what, next_step=step)

    def shell(self, node: str, command: str, what: str) -> str:
        """Return the output of a command as root."""
        ran = self.hosts.run(node, command, sudo=True, timeout=WHOLE_SECONDS)
        ran.require(MachinesError, what, where=f"node {node}")
        return ran.out

    def newest_backup(self, part: str) -> Manifest | None:
        """Return the newest backup of this environment that has a part."""
        if not self.cluster.with_role(backup.ROLE):
            return None
        every = map(from_json, service.call(self, "list")["backups"])
        own = (each for each in every if each.kind == PLATFORM and each.lineage == own_lineage(self.cluster.env))
        return max((each for each in own if each.of(part)), key=lambda each: each.taken, default=None)

    def _is_rejected(self, node: str) -> bool:
        with suppress(OperatorError):  # without Salt, the files alone decide
            quote = self.salt.call([node], "log_cause.quote", self.unit, timeout=30)[node]
            own = quote.partition(f"`journalctl -u {self.unit}`:")[2]
            # What our own check has logged is outdated, because it now finds nothing.
            return shows_damage(self.cluster, own) and "damaged store: " not in own
        return False


def step(summary: str, nodes: Sequence[str], work: Callable[[Repair], object], name: str = "repair") -> Phase:
    """Return a phase that changes these nodes."""

    def function(context: Repair, _phase: Phase) -> PhaseResult:
        work(context)
        return PhaseResult(changes=dict.fromkeys(nodes, 1))

    return Step(name, function, summary).on(nodes)


def finish(nodes: Sequence[str]) -> Phase:
    """Return the phase that ends a repair of all members."""
    return step("the members record the end of the repair", nodes, lambda context: context.note(""), "finish")


def way(action: str, nodes: Sequence[str], work: Callable[[Repair], object], losses: Iterable[str] = ()) -> Way:
    """Return a way of one phase."""
    return Way(action, (step(action, nodes, work),), tuple(losses))


def starting(found: Survey, usable: Iterable[str]) -> Way | None:
    """Return the way that starts those of the `usable` nodes that do not serve, as after an interrupted repair."""
    down = [node for node in usable if node not in found.serving]
    return way(f"starts the service on {some(down)}", down, lambda context: context.start(*down)) if down else None
