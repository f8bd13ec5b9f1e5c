"""Run the phases of a plan, one module each.

They share a `Context`. Its connections are opened at first use, so that `--only` and `--from` need only what earlier
phases left on the machines. A command gives them `Options`, and each returns a `PhaseResult`.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING

from bootstrap import drivers
from bootstrap.artifacts.admin_store import AdminStore, exists, is_needed
from bootstrap.artifacts.store import Artifact, ensure
from bootstrap.base import paths
from bootstrap.base.parallel import Steps
from bootstrap.drivers import routes
from bootstrap.phases import early_salt
from bootstrap.phases.first_run import FirstRun
from bootstrap.salt import files as salt_files
from bootstrap.salt import formulas, role_files
from bootstrap.ssh.hosts import Hosts
from bootstrap.state.certificates import Authority
from bootstrap.state.secrets import Secrets
from bootstrap.topology import own_states
from bootstrap.topology import peers as lists
from bootstrap.topology.model import ADMIN_ROLE, Machine
from bootstrap.topology.plan import Phase, Plan, builds_on_admin

if TYPE_CHECKING:
    from bootstrap.salt.api import SaltApi


@dataclass(frozen=True, slots=True)
class Options:
    """What a command asks of its run. `run_operation` adds what follows from the chosen phases."""

    left_out: frozenset[str] = frozenset()  # nodes that the command has not chosen
    restart_anyway: Sequence[str] = ()  # services that restart even if their state is bad
    accept_downtime: Collection[str] = ()  # applications and roles that may stop for a while
    accept_switch: Sequence[str] = ()  # roles that may get another provider
    accept_change: Sequence[str] = ()  # pinned settings that may change without their data
    leaving: Sequence[str] = ()  # nodes whose machines this run removes or replaces
    moving: Sequence[str] = ()  # roles whose data this run takes to their new nodes
    restores: bool = False  # whether this is a whole restore, which may continue an unfinished one
    skips_dead: bool = False  # whether phase machines looks for dead nodes, and goes on without them
    changes_nodes: bool = True  # whether phases follow that absent nodes can make unsafe
    may_spare: bool = False  # whether this run applies all states, and needs nothing else of them (peers.py)
    checks_all: bool = False  # whether it also checks the nodes that its change does not touch
    # Gets the batches that a roll has restarted, and the next one. An error stops the roll.
    before_restart: Callable[[Context, Phase, Sequence[Sequence[str]], Sequence[str]], None] | None = None


@dataclass(frozen=True, slots=True)
class Work:
    """Which nodes need which phases. By default, all nodes need all of theirs."""

    absent: frozenset[str] = frozenset()  # nodes that phases skip: they are dead, left out, or not created yet
    dead: Mapping[str, str] = field(default_factory=dict)  # those that were found not to answer, with the reason
    focus: frozenset[str] | None = None  # the only phases of roles with work, if phase salt found out
    spared: frozenset[str] = frozenset()  # nodes that the change does not touch, or only with new lists of nodes
    settled: bool = False  # all states hold: phases of roles apply none
    marks: Mapping[str, str] = field(default_factory=dict)  # node -> what it has applied, if this run succeeds

    def nodes_of(self, phase: Phase) -> tuple[str, ...] | None:
        """Return the nodes that need the phase, or None if it has nothing to do."""
        if phase.kind not in ("role", "firewall", "smoke", "verify"):
            return phase.nodes  # the other phases handle absent nodes themselves
        if self.focus is not None and phase.kind != "verify" and phase.name not in self.focus:
            return None
        skipped = self.absent | self.spared if phase.kind in ("role", "firewall") else self.absent
        return tuple(node for node in phase.nodes if node not in skipped) or None


@dataclass(frozen=True, slots=True)
class PhaseResult:
    """Changes per node, notes for the journal, warnings for the operator, and the work of the later phases."""

    changes: Mapping[str, int] = field(default_factory=dict)
    notes: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    work: Work | None = None

    def after(self, changes: Mapping[str, int]) -> PhaseResult:
        """Return the result with the changes of an earlier step of the same phase."""
        total = {node: self.changes.get(node, 0) + changes.get(node, 0) for node in (*self.changes, *changes)}
        return replace(self, changes=total)


class Guard:
    """What a run does about the environment's lock and shared state. This one does nothing; see `custody`."""

    def take(self) -> None:
        """Take the lock if the run does not have it yet, and bring the state folder up to date."""

    def take_lock(self) -> None:
        """Take only the lock. The run then sends nothing to the admin node's copy of the state folder."""

    def confirm(self) -> None:
        """Raise an error unless the run still has the lock."""

    def refuse_if_lost(self) -> None:
        """Raise an error if the lock is known to be lost."""

    def share(self) -> None:
        """Send the state folder to the admin node."""

    def share_changes(self) -> None:
        """Send the state folder if the admin node already has a copy."""


class Context:
    """The connections to an environment. `progress(phase, text, node=...)` reports progress."""

    def __init__(self, plan: Plan, progress: Callable[..., None], options: Options | None = None) -> None:
        routes.use(plan.cluster)
        self.plan, self.cluster, self.progress = plan, plan.cluster, progress
        self.options = options or Options()
        self.work = Work(absent=self.options.left_out)
        self.guard = Guard()
        self.first_run = FirstRun(plan)
        self.artifact_warnings: tuple[str, ...] = ()
        self._lock = threading.RLock()
        self._machines: tuple[Machine, ...] | None = None
        self._hosts: Hosts | None = None
        self._salt: SaltApi | None = None
        self._artifacts: Mapping[str, Artifact] | None = None

    @property
    def absent(self) -> frozenset[str]:
        """Return the nodes that phases skip."""
        return self.work.absent

    @property
    def dead(self) -> Mapping[str, str]:
        """Return the absent nodes that do not answer, with the reason. The others may be healthy."""
        return self.work.dead

    def share_state(self) -> None:
        """Send the state folder to the admin node. Call this after a new secret is written, before a node gets it."""
        self.guard.share()

    def present(self, nodes: Iterable[str]) -> tuple[str, ...]:
        """Return those of `nodes` that are not absent, in the same order."""
        return tuple(node for node in nodes if node not in self.absent)

    def lose(self, reasons: Mapping[str, str]) -> None:
        """Record nodes that do not answer, each with the reason."""
        with self._lock:
            self.work = replace(self.work, absent=self.absent.union(reasons), dead={**self.dead, **reasons})

    def progress_of(self, phase: str) -> Callable[[str, str], None]:
        """Return `progress(node or "", message)` for one phase."""
        return lambda node, text: self.progress(phase, text, node=node)

    @property
    def driver(self) -> drivers.Driver:
        """Return the driver of this environment."""
        return drivers.get(self.cluster)

    @property
    def secrets(self) -> Secrets:
        """Return the environment's secrets."""
        return Secrets(self.cluster.env)

    @property
    def authority(self) -> Authority:
        """Return the environment's CA."""
        return Authority(self.cluster.env, self.cluster)

    @property
    def artifacts(self) -> Mapping[str, Artifact]:
        """Return all files for the nodes, available and checked."""
        with self._lock:
            if self._artifacts is None:
                if store := self.admin_store:
                    self._artifacts = self._fill(store)
                    self.artifact_warnings = tuple(store.warnings)
                else:
                    self._artifacts = ensure(self.plan.artifacts, self.progress_of("artifacts"), self.cluster.versions)
            return self._artifacts

    def _fill(self, store: AdminStore) -> Mapping[str, Artifact]:
        with Steps() as steps:
            if self.first_run.sets_up_salt:
                work = partial(
                    early_salt.install, self.cluster.env, self.machines, store, self.progress_of("artifacts")
                )
                store.on_wheels = partial(steps.start, work)
            return store.ensure(self.plan.artifacts)

    @property
    def admin_store(self) -> AdminStore | None:
        """Return the store on the admin node, or None if the artifacts are those of this computer."""
        return AdminStore(self.cluster, self.hosts, self.progress_of("artifacts")) if self._uses_admin_store else None

    @cached_property
    def _uses_admin_store(self) -> bool:
        """Return whether the admin node has the artifacts. A run that changes no node avoids a new store there."""
        admin = self.cluster.with_role(ADMIN_ROLE)[0].name
        if not builds_on_admin(self.cluster) or admin in self.dead:
            return False  # `diff` also works without the admin node
        is_connected = self._hosts is not None  # a run of `--only artifacts` needs no machines
        if is_connected and (self.options.changes_nodes or exists(self.hosts, admin)):
            return True
        return is_needed(self.plan)

    def artifact_file(self, name: str) -> Path:
        """Return an artifact as a file on this computer."""
        artifact, store = self.artifacts[name], self.admin_store
        return store.copy_of(artifact) if store else artifact.path

    @property
    def machines(self) -> tuple[Machine, ...]:
        """Return the SSH access to the nodes."""
        with self._lock:
            if self._machines is None:
                self._machines = self.driver.machines()
            return self._machines

    @machines.setter
    def machines(self, machines: tuple[Machine, ...]) -> None:
        routes.use(self.cluster)  # a new machine may have the address of one that this run has visited
        with self._lock:
            self._machines, self._hosts = machines, None

    @property
    def hosts(self) -> Hosts:
        """Return the SSH connections to the nodes."""
        self.guard.refuse_if_lost()
        with self._lock:
            if self._hosts is None:
                self._hosts = Hosts(self.cluster.env, self.machines)
            return self._hosts

    @property
    def salt(self) -> SaltApi:
        """Return the Salt master's API. It logs in at first use."""
        self.guard.confirm()
        with self._lock:
            if self._salt is None:
                from bootstrap.salt import api as salt_api  # 0.2 s, which commands without Salt save

                self._salt = salt_api.connect(self.cluster, self.secrets, self.authority)
            return self._salt

    def forget_salt(self) -> None:
        """Close the connection to Salt's API. The next one uses the password and the CA that the folder has then."""
        with self._lock:
            if self._salt is not None:
                self._salt.close()
            self._salt = None

    @cached_property
    def state_files(self) -> dict[str, tuple[bytes, int]]:
        """Return our states and the operator's. They are read once, so an edit during a run has no effect."""
        ours = salt_files.states(paths.SALT) | salt_files.peers(lists.of(self.plan))
        ours |= formulas.states(self.cluster, map(self.artifact_file, self.cluster.extensions))
        ours |= salt_files.own_modules(own_states.modules(self.cluster.states, self.cluster.state_files))
        return ours | role_files.served(self.cluster) | salt_files.own_states(self.cluster.state_files)

    @cached_property
    def state_sums(self) -> Mapping[str, str]:
        """Return the checksums of all state files that the master serves."""
        return salt_files.sums(self.state_files)

    def close(self) -> None:
        """Close the connections that were opened."""
        if self._salt is not None:
            self._salt.close()
        if self._hosts is not None:
            self._hosts.close()
