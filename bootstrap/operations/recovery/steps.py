"""Define the steps that restore ZooKeeper's data, or give it up."""

from __future__ import annotations

import shlex
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial

from bootstrap import health
from bootstrap.backups import service
from bootstrap.base.errors import BackupError, NotReadyError, RefusedError, UsageError, all_or_raise
from bootstrap.health import elasticsearch, recovery, status, zookeeper
from bootstrap.operations.steps import Step
from bootstrap.phases import Context, PhaseResult
from bootstrap.phases.live import marks, members, scheduler, waiting
from bootstrap.phases.live.scheduler import ADOPT_SECONDS
from bootstrap.state import secrets_key
from bootstrap.topology import component_settings, role_table, stores
from bootstrap.topology.plan import Phase, Plan

WRITERS = tuple(role_table.stopping(role_table.having(lambda role: "stop" in role.recovery)))
CLIENTS = role_table.having(lambda role: "rejoin" in role.recovery)
REJOIN_SECONDS = 90.0
END_SECONDS = 600.0
_FORMED = "/elasticsearch/formed"  # see salt/_states/elasticsearch.py
_AGAIN = "run the same command again"


class Order(Context):
    """What was asked for. `keys`: those of secrets in the backup. `tasks`: the ids to end."""

    def __init__(
        self,
        plan: Plan,
        progress: Callable[..., None],
        *,
        backup: str = "",
        keys: Sequence[bytes] = (),
        tasks: Sequence[str] = (),
    ) -> None:
        super().__init__(plan, progress)
        self.backup, self.keys, self.tasks = backup, keys, tasks

    def effects_of_anew(self, found: recovery.Recovery) -> list[str]:
        """Return the effects of a start without the data. Raise RefusedError unless it is lost."""
        if not found.is_lost:
            what = f"{self.cluster.env} has not lost the data of ZooKeeper; nothing was changed"
            raise RefusedError(what, cause=found.message, next_step="bootstrap recovery")
        return [
            "Applications and secrets start empty. So do releases, people and tokens, if they are lost too.",
            "Running tasks keep their routes until they are deployed again or ended. "
            "A task that fails is not replaced.",
        ]

    def choose_tasks(self, found: recovery.Recovery, names: Sequence[str]) -> list[str]:
        """Choose the newer tasks of these applications, or of all. Return a line for each."""
        if found.state != recovery.WHOLE:
            raise RefusedError(f"{found.fact}; no task was ended", next_step="bootstrap recovery")
        apps = {name.strip("/") for name in names}
        if unknown := sorted(apps - {task.app for task in found.newer}):
            raise UsageError(f"no newer task belongs to {', '.join(unknown)}", next_step="bootstrap recovery")
        tasks = [task for task in found.newer if task.app in apps or not apps]
        self.tasks = [task.id for task in tasks]
        return [
            f"{task.app}: {task.id} on {task.host}"
            + ("; the backup's release starts instead" if task.defined and task.kind == "instance" else "")
            for task in tasks
        ]


def _stop(context: Order, phase: Phase) -> PhaseResult:
    return _systemctl(context, phase, "stop", WRITERS)


def _start(context: Order, phase: Phase) -> PhaseResult:
    return _systemctl(context, phase, "start", WRITERS[::-1])


def _systemctl(context: Order, phase: Phase, verb: str, roles: Sequence[str]) -> PhaseResult:
    for role in roles:
        nodes = [node.name for node in context.cluster.with_role(role)]
        _as_root(context, nodes, f"systemctl {verb} {context.cluster.roles[role].unit}", f"cannot {verb} {role}")
    return PhaseResult(changes=dict.fromkeys(phase.nodes, 1))


def _ensemble(context: Order, phase: Phase) -> PhaseResult:
    """Empty the members that do not serve. Their files may be damaged, or newer than those of the others."""
    serving = members.serving(context, zookeeper.ROLE)
    broken = [node for node in phase.nodes if node not in serving]
    settings, aside = component_settings.of(context.cluster, zookeeper.ROLE), f"set-aside-{int(time.time())}"
    folders = list(dict.fromkeys((settings["data_dir"], settings["log_dir"])))
    script = (
        f"set -e; systemctl stop zookeeper; for folder in {shlex.join(folders)}; do "
        f'if [ -e "$folder/version-2" ]; then mv -T "$folder/version-2" "$folder/{aside}"; fi; done'
    )
    _as_root(context, broken, script, "cannot empty a member of ZooKeeper")
    where = " and ".join(f"{folder}/{aside}" for folder in folders)
    warning = f"{', '.join(broken)} did not serve; any files of ZooKeeper are in {where}, until you delete them"
    return PhaseResult(changes=dict.fromkeys(broken, 1), warnings=(warning,) if broken else ())


def _as_root(context: Order, nodes: Sequence[str], command: str, what: str) -> None:
    for node, ran in all_or_raise(context.hosts.run_all(command, nodes, sudo=True, timeout=120)).items():
        if not ran.ok:
            step = f"correct what the lines report (a new machine needs `bootstrap cluster`), then {_AGAIN}"
            raise BackupError(what, where=f"node {node}", lines=ran.tail(3), cause=ran.cause, next_step=step)


def _load(context: Order, phase: Phase) -> PhaseResult:
    say = partial(context.progress, phase.name)
    facts = service.call(context, "load", context.backup, zookeeper.ROLE, progress=say)["facts"]
    return PhaseResult(changes={phase.nodes[0]: 1}, warnings=tuple(facts.get("notes", ())))


def _anew(context: Order, phase: Phase) -> PhaseResult:
    marks.complete(context)  # first: afterwards, the command could not be repeated
    scheduler.start_anew(context)
    return PhaseResult(changes={phase.nodes[0]: 1})


def _settle(context: Order, phase: Phase) -> None:
    """Adopt the tasks, also if the data is from before the scheduler's first start. The operator has confirmed that."""
    _adopt(context, phase, recovery.LOST)
    if scheduler.read(context).state == recovery.LOST:
        _anew(context, phase)
        _adopt(context, phase)


def _adopt(context: Order, phase: Phase, *also: str) -> None:
    def missing() -> list[str]:
        try:
            found = scheduler.read(context)
        except NotReadyError as error:
            return [error.what, *error.lines]
        return [] if found.state in (recovery.WHOLE, *also) else [found.message]

    waiting.until_nothing(
        missing,
        partial(context.progress, phase.name),
        seconds=ADOPT_SECONDS,
        what="the scheduler has not adopted the running tasks",
        next_step=f"bootstrap status; then {_AGAIN}",
    )
    _end_repair(context)


def _index(context: Order, _phase: Phase) -> PhaseResult:
    """Record an index that serves. One that does not may have lost its data too, and must be allowed to form again."""
    serving = sorted(members.serving(context, elasticsearch.ROLE))
    if not serving:
        return PhaseResult(warnings=("the log index does not serve: start all its old members before you add one",))
    context.salt.call(serving[:1], "znode.protect", _FORMED, elasticsearch.ROLE, elasticsearch.ROLE)
    return PhaseResult()


def _old_key(context: Order, _phase: Phase) -> None:
    """Add the backup's keys. The rotation that follows encrypts all secrets again, and removes them."""
    env = context.cluster.env
    ring = secrets_key.read(env)
    secrets_key.write(env, replace(ring, keys=tuple(dict.fromkeys((*ring.keys, *context.keys)))))


def _end_repair(context: Order) -> None:
    """End an interrupted `recovery --store`, whose continuation would now give up new data."""
    command = stores.command(context.cluster, stores.ZOOKEEPER, "note")
    # No error: `status` keeps naming a member that has missed this.
    context.hosts.run_all(command, stores.nodes(context.cluster, stores.ZOOKEEPER), sudo=True, timeout=120)


def _rejoin(context: Order, phase: Phase) -> PhaseResult:
    """Wait for the clients. A dead edge is no reason to call the restore a failure."""
    env = context.cluster.env
    view = health.View(context.cluster, status.operator(env), members.SECONDS, status.logins(env))
    checks = [health.checks()[role] for role in CLIENTS if context.cluster.with_role(role)]

    def missing() -> list[str]:
        found = (each for check in checks for each in check(view) if each.wrong)
        return [f"{each.role} {each.node}: {each.detail}" for each in found]

    try:
        say = partial(context.progress, phase.name)
        waiting.until_nothing(missing, say, seconds=REJOIN_SECONDS, what="not all clients work", next_step="")
    except NotReadyError as error:
        return PhaseResult(warnings=tuple(f"{line}; see `bootstrap status`" for line in error.lines))
    return PhaseResult()


def _end(context: Order, phase: Phase) -> PhaseResult:
    def left() -> list[str]:
        return [task.id for task in scheduler.read(context).newer if task.id in context.tasks]

    scheduler.end(context, left())
    waiting.until_nothing(
        left,
        partial(context.progress, phase.name),
        seconds=END_SECONDS,
        what="the tasks have not ended",
        next_step="bootstrap status; then bootstrap recovery",
    )
    return PhaseResult(changes={phase.nodes[0]: len(context.tasks)})


def _hold(context: Order, _phase: Phase) -> None:
    service.hold(context)


def _release(context: Order, _phase: Phase) -> None:
    service.release(context)


HOLD = Step("hold", _hold, "the admin node takes and removes no backup until the end")
STOP = Step("stop", _stop, "consoles and schedulers stop; tasks and edges go on")
ENSEMBLE = Step("ensemble", _ensemble, "members that do not serve set their files aside, and start empty")
LOAD = Step("load", _load, "ZooKeeper gets the backup's applications, releases, people, secrets and routes")
START = Step("start", _start, "schedulers and consoles start")
ANEW = Step("anew", _anew, "the scheduler starts without applications; their tasks keep running")
ADOPT = Step("adopt", _adopt, "wait until the scheduler knows all running tasks")
SETTLE = replace(ADOPT, function=_settle)
INDEX = Step("index", _index, "ZooKeeper records that the log index exists")
OLD_KEY = Step("old-key", _old_key, "the state folder gets the key with which the backup's secrets are encrypted")
REJOIN = Step("rejoin", _rejoin, "wait until edges, consoles and the registry use the new data")
RELEASE = Step("release", _release, "backups begin again")
END = Step("end", _end, "the edges let go of the tasks, then they stop")
