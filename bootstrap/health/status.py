"""Query every service of an environment at once, and return its state within three seconds.

Existing hosts also get the time for SSH logins and for their distance. A service that is late on a live host is asked
once more. Machines that the last run found slow get more time. This needs no root, and changes nothing.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from typing import Any, NamedTuple

from bootstrap import health
from bootstrap.base.errors import ExitStatus, OperatorError
from bootstrap.base.events import amount
from bootstrap.health import (
    Health,
    View,
    backup,
    dead_hosts,
    load,
    notices,
    openings,
    outage,
    own_roles,
    pending,
    reminders,
    removed,
    stores,
    unknown,
)
from bootstrap.health import metrics as health_metrics
from bootstrap.health.mesos import AGENT
from bootstrap.health.metrics import Metrics
from bootstrap.health.net import EXPIRED, SECONDS, Login, gather
from bootstrap.health.notices import Notice
from bootstrap.health.older import without_login
from bootstrap.salt import whose_machines
from bootstrap.state import slowness
from bootstrap.state.secrets import Secrets
from bootstrap.state.uninstalled import Removal
from bootstrap.topology import parts, release_record
from bootstrap.topology.model import Cluster, Opening
from bootstrap.topology.older import defaults as older_defaults
from bootstrap.topology.older import names as older_names
from bootstrap.topology.release_record import Record
from utopia_lib.messages.host_report import HostReport

DEADLINE = 2.3  # seconds; with the start of the program, the answer arrives within three
_SECOND_LOOK = 3  # times the limits of the first one
_MOST_SLOWNESS = 10  # so that a hanging service is reported within two minutes
_PER_HUNDRED_HOSTS = 0.5  # more seconds: their connections all pass through one neighbour
OPERATOR = "mesos-operator"  # secret; the principal is `operator`
LOGINS = (
    *("marathon-operator", "router-api", "elasticsearch-operator", "prometheus-operator"),
    *(backup.SECRET, reminders.SECRET),
)
# Other notices are the operator's own choice.
_WARNING_NOTICES = ("unhealthy", "unit", notices.ONE_MEMBER, notices.UNHEARD, reminders.ENDS)


class _Verdict(NamedTuple):
    text: str
    exit_status: ExitStatus


@dataclass(frozen=True, slots=True)
class Status:
    """All findings. A role comes after the roles that it needs."""

    env: str
    found: tuple[Health, ...]
    seconds: float
    metrics: Metrics = field(default_factory=Metrics)
    release: Record | None = None
    openings: tuple[Opening, ...] = ()
    notices: tuple[Notice, ...] = ()
    uninstalled: Removal | None = None
    hosts: Mapping[str, HostReport] = field(default_factory=dict)

    @property
    def brief_notices(self) -> list[Notice]:
        """Return the notices, with only one of each kind that all hosts can have."""
        return notices.folded(self.notices, (*pending.KINDS, load.KIND))

    @property
    def is_locked(self) -> bool:
        """Return whether a run changes the environment now."""
        return any(notice.kind == notices.LOCK for notice in self.notices)

    @property
    def problems(self) -> tuple[Health, ...]:
        """Return the problems, causes first: machines, then roles in the order of their needs, then alerts."""
        return tuple(sorted((entry for entry in self.found if entry.wrong), key=lambda entry: entry.state == "firing"))

    @property
    def verdict(self) -> _Verdict:
        """Judge the rows. The last line, the exit status and the JSON have no other source."""
        problems = len(self.problems)
        warnings = sum(entry.state == "firing" and not entry.wrong for entry in self.found)
        warnings += sum(notice.kind in _WARNING_NOTICES for notice in self.notices)
        warnings += len({notice.kind for notice in self.notices}.intersection(pending.KINDS))
        warnings += bool(self.release and self.release.upgrade_from)
        text = amount(problems, "problem") if problems else "healthy"
        text += f", {amount(warnings, 'warning')}" if warnings else ""
        text += "; the run that holds the lock may be the cause" if problems and self.is_locked else ""
        if problems and self.uninstalled:
            text = removed.text(self.uninstalled)
        return _Verdict(text, ExitStatus.UNHEALTHY if problems else ExitStatus.OK)

    @property
    def exit_status(self) -> ExitStatus:
        """Return OK if there is no problem."""
        return self.verdict.exit_status

    def as_json(self) -> dict[str, Any]:
        """Return the state for `--json`."""
        document = {
            "env": self.env,
            "healthy": self.exit_status is ExitStatus.OK,
            "verdict": self.verdict.text,
            **({"uninstalled": asdict(self.uninstalled)} if self.uninstalled else {}),
            "seconds": round(self.seconds, 3),
            "metrics": {"source": self.metrics.source, **self.metrics.values},
            "found": [
                {"role": h.role, "node": h.node, "state": h.state, "detail": h.detail, "next": h.next_step}
                | ({"severity": h.severity} if h.severity else {})
                for h in self.found
            ],
            "notices": [
                {"kind": n.kind, "node": n.node, "detail": n.detail, "next": n.next_step} for n in self.notices
            ],
            "hosts": {name: asdict(report) for name, report in self.hosts.items()},
            "release": asdict(self.release) if self.release else None,
            "openings": [asdict(opening) for opening in self.openings],
        }
        return older_names.status_json(document)


def ask(cluster: Cluster, *, seconds: float = DEADLINE) -> Status:
    """Query every service of `cluster` at once. Report those that do not answer within `seconds`.

    A service that may only be busy gets a second look.
    Raise UsageError or SaltError if the machines belong to another state folder.
    """
    started = time.monotonic()
    limit, seconds = _limits(cluster, seconds)
    view = View(older_defaults.as_running(cluster), operator(cluster.env), limit, logins=logins(cluster.env))
    without_login.log_in_or_go_direct(view.cluster)
    lost = unknown.unreachable(cluster)
    borne = {"base", *(role for node in cluster.nodes for role in node.roles)}
    checks = {role: check for role, check in (health.checks() | own_roles.checks(cluster)).items() if role in borne}
    jobs: dict[str, Callable[[], list[Health]]] = {role: partial(check, view) for role, check in checks.items()}
    stopped: set[str] = set()
    numbers: list[Metrics] = []
    jobs |= {"machines": partial(_machines, cluster, stopped), "stores": partial(stores.check, view)}
    jobs |= {openings.NAME: partial(openings.of_agents, view), "metrics": partial(_metrics, view, numbers)}
    strange: list[OperatorError] = []
    jobs["whose"] = partial(_whose, cluster, strange)
    noticed: list[Notice] = []
    every = (*notices.SOURCES, *reminders.SOURCES)
    sources = {f"notices {index}": source for index, source in enumerate(every)}
    jobs |= {name: partial(_notices, source, view, noticed) for name, source in sources.items()}
    answers = gather(jobs, seconds)
    if strange:
        raise strange[0]
    for name in ("machines", "metrics", "whose", *sources):
        del answers[name]
    damage = answers.pop("stores") or []
    still_open = [*openings.of_topology(view), *(answers.pop(openings.NAME) or [])]  # a late scheduler has its own row
    if busy := _busy(answers, stopped | set(unknown.unreachable(cluster))):
        patient = replace(view, seconds=view.seconds * _SECOND_LOOK)
        again = gather({role: partial(checks[role], patient) for role in busy}, seconds * _SECOND_LOOK)
        answers |= {role: answer for role, answer in again.items() if answer is not None}
    found = _rows(view, answers, seconds) + _outages(noticed)
    found, noticed = _with_causes(view, found, noticed, stopped, lost | unknown.unreachable(cluster))
    found = stores.first(damage, found) + still_open
    if len(stopped) == len(cluster.nodes):
        found = [Health("base", "", "failed", f"none of its {len(stopped)} machines runs", view.converge)]
    order = role_order(cluster)
    found.sort(key=lambda entry: order.get(entry.role, len(order)))
    hosts = dict(view.hosts)
    found = [load.in_row(entry, hosts.get(entry.node)) for entry in found]
    agents = (hosts[node.name] for node in cluster.with_role(AGENT) if node.name in hosts)
    metrics = load.in_metrics(numbers[0] if numbers else Metrics(), agents)
    noticed += [*pending.notices(view, hosts), *load.notices(hosts)]
    release = release_record.read(cluster.env)
    if removal := removed.find(cluster, found):
        found = removed.explained(view, removal, found)
    found, noticed = _during_a_run(found, noticed)
    under_way = tuple(sorted((each for each in noticed if each.kind != outage.NAME), key=lambda notice: notice.kind))
    spent = time.monotonic() - started
    return Status(cluster.env, tuple(found), spent, metrics, release, cluster.openings, under_way, removal, hosts)


def _rows(view: View, answers: Mapping[str, list[Health] | None], seconds: float) -> list[Health]:
    """Return the findings of the checks, and rows for the roles that were late or cannot be asked."""
    found: list[Health] = []
    for role, answer in answers.items():
        late = Health(role, "", "unknown", f"not all of it answered within {seconds:g} s", view.command("verify"))
        found += [late] if answer is None else answer
    asked = {(entry.role, entry.node) for entry in found}
    return found + [entry for entry in _unasked(view.cluster) if (entry.role, entry.node) not in asked]


def _with_causes(
    view: View, found: list[Health], noticed: list[Notice], stopped: set[str], lost: Mapping[str, OperatorError]
) -> tuple[list[Health], list[Notice]]:
    """Name the cause where it is known: a dead host, a loss of SSH, or a certificate that a run replaces."""
    if dead := stopped | dead_hosts.find(view, found, {*lost, *_without_ssh(found)}):
        found, noticed = dead_hosts.explained(view, found, noticed, dead, stopped)
    found = unknown.correct(view, found, {node: error for node, error in lost.items() if node not in dead})
    return [replace(each, next_step=view.converge) if EXPIRED in each.detail else each for each in found], noticed


def _during_a_run(found: list[Health], noticed: list[Notice]) -> tuple[list[Health], list[Notice]]:
    """Advise only to wait while a run holds the lock. It stops and starts services, and a second run is rejected."""
    lock = next((each for each in noticed if each.kind == notices.LOCK), None)
    if lock is None:
        return found, noticed
    return (
        [replace(each, next_step=lock.next_step) if each.wrong else each for each in found],
        [replace(each, next_step="") if each.next_step.startswith("bootstrap ") else each for each in noticed],
    )


def _outages(noticed: list[Notice]) -> list[Health]:
    """Return an outage as a problem. It arrives with the notices, because one request serves both."""
    return [
        Health(each.kind, "", "failed", each.detail, each.next_step) for each in noticed if each.kind == outage.NAME
    ]


def _limits(cluster: Cluster, seconds: float) -> tuple[float, float]:
    """Return the limits for one request and for all of them."""
    surveying = len(parts.existing(cluster).nodes) // 100 * _PER_HUNDRED_HOSTS
    factor = min(slowness.largest(cluster), _MOST_SLOWNESS)
    return SECONDS * factor + surveying, seconds * factor + surveying


def _without_ssh(found: Iterable[Health]) -> set[str]:
    return {entry.node for entry in found if entry.role == "base" and entry.wrong and entry.detail.startswith("SSH")}


def _busy(answers: Mapping[str, list[Health] | None], away: set[str]) -> list[str]:
    """Return the roles that were late although their hosts are there. The first look itself keeps a small host busy."""
    away = away | _without_ssh(answers.get("base") or ())

    def is_there(node: str) -> bool:
        return node not in away if node else not away  # any lost host can delay a finding about a whole role

    return [
        role
        for role, found in answers.items()
        if (found is None and not away)
        or any(entry.wrong and "in time" in entry.detail and is_there(entry.node) for entry in found or ())
    ]


def operator(env: str) -> Login | None:
    """Return the operator's login, or None. This never creates secrets."""
    secrets = Secrets(env)
    return Login("operator", secrets.value(OPERATOR)) if OPERATOR in secrets.names() else None


def logins(env: str) -> Mapping[str, Login]:
    """Return the operator's logins by the name of their secret, if it exists."""
    secrets = Secrets(env)
    return {name: Login("operator", secrets.value(name)) for name in LOGINS if name in secrets.names()}


def missing_machines(cluster: Cluster) -> set[str]:
    """Return nodes whose machine does not run, as the driver reports. Nothing is known about existing hosts."""
    from bootstrap import drivers

    created = parts.created(cluster)
    if not created.nodes:
        return set()
    try:
        running = {machine.node for machine in drivers.get(created).machines()}
    except OperatorError:
        running = set()  # without an engine, none of its machines runs
    return {node.name for node in created.nodes} - running


def _machines(cluster: Cluster, stopped: set[str]) -> list[Health]:
    stopped |= missing_machines(cluster)
    return []


def _whose(cluster: Cluster, strange: list[OperatorError]) -> list[Health]:
    try:
        whose_machines.refuse(cluster)
    except OperatorError as error:
        strange.append(error)
    return []


def _metrics(view: View, numbers: list[Metrics]) -> list[Health]:
    numbers.append(health_metrics.ask(view))
    return []


def _notices(source: Callable[[View], list[Notice]], view: View, noticed: list[Notice]) -> list[Health]:
    noticed.extend(source(view))
    return []


def role_order(cluster: Cluster) -> Mapping[str, int]:
    """Return role -> position: base first, then along `needs` and `beside`."""
    depth: dict[str, int] = {}

    def measure(name: str) -> int:
        if name not in depth:
            role = cluster.roles[name]
            depth[name] = 0 if name == "base" else 1 + max((measure(n) for n in role.before), default=0)
        return depth[name]

    return {name: measure(name) for name in cluster.roles}


def _unasked(cluster: Cluster) -> list[Health]:
    return [
        Health(role, node.name, "unasked", why)
        for role, why in health.UNASKED.items()
        if role in cluster.roles
        for node in cluster.with_role(role)
    ]
