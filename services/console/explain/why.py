"""Explain what is wrong with an application, and what to do next. Pure: from documents to text."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from services.console.explain import (
    drained,
    failing_hosts,
    lost_data,
    lost_host,
    memory_kills,
    platform_faults,
    restarts,
    risks,
    routing,
    status,
)
from services.console.explain.databases import advice
from services.console.explain.databases.steps import reworded
from services.console.explain.error_rates import Requests
from services.console.explain.problem import Problem
from services.console.explain.serving import outcome
from services.console.phrases import age, count, duration, either, joined
from services.console.platform.marathon import App, Failure, Instance, short_id
from services.console.platform.mesos import Agent
from services.console.platform.task_messages import Reason
from services.console.records import failures, specs
from services.console.records.changes import Change
from services.console.records.documents import LIVE, Release
from services.console.records.failures import LISTEN
from services.console.records.progress import serves, still_starting
from utopia_lib.messages import no_contact
from utopia_lib.model.databases import server
from utopia_lib.model.definition import Application

Json = dict[str, Any]
LOST = "TASK_UNREACHABLE"
_SILENT = "The connection was neither accepted nor refused."
_LOST_IMAGE = Problem(
    "The registry lacks the image of the live release, so a host that must pull it cannot start an instance.",
    next=["ask an operator to run `bootstrap restore --part images`, or build and deploy it again"],
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Situation:
    """What is known about an application.

    `queue`: its entry in Marathon's queue, if instances wait. `agents` is None if Mesos does not answer. `changes`:
    between `previous` (the release that was live before) and `release`. `deploying`: the release in progress.
    `starts`: those of instances within `restarts.counted_seconds`. `failing`: the latest requests, if many fail.
    """

    app: App
    now: float
    queue: Json | None = None
    agents: Sequence[Agent] | None = None
    release: Release | None = None
    previous: Release | None = None
    changes: Sequence[Change] = field(default=())
    deploying: int | None = None
    stopped_for: str = ""  # a move or a restore is in progress, which stops the instance
    starts: int | None = None
    failing: Requests | None = None
    may_return: bool = True  # the checks would accept a rollback to `previous`
    settings: Application | None = None  # that run
    undone: Release | None = None  # the last release, if it failed and `failure` does not name it
    undone_cause: str = ""
    undone_kill: bool = False  # one of its processes was killed for lack of memory
    killed_ago: float | None = None  # s since that happened to a process of the live definition
    drains: drained.Drains = field(default_factory=dict)
    unrouted: Mapping[str, str] = field(default_factory=dict)  # route -> why the edge refuses it
    failure: str = ""  # that `release` failed and was not rolled back, and what serves instead
    broken_hosts: failing_hosts.Failing = field(default_factory=dict)
    lost_image: bool = False  # the registry lacks that of `release`
    loss: lost_data.Loss | None = None  # of its data folder
    last_output: Sequence[str] = field(default=(), repr=False)  # of the ended instance. Other teams must not see it
    quotes: bool = True  # the reader may see what it has answered to a health check
    has_backups: bool = True  # the environment has a destination
    lost_host: Problem | None = None  # the only host that can run it does not answer


def explain(situation: Situation) -> Json:
    """Return the answer to `utopia why`. Without a problem, `problems` is empty."""
    app = situation.app
    serving = [instance for instance in app.instances if serves(app, instance)]
    problems: list[Problem] = []
    if app.wanted:
        problems = _ended(situation)
    elif situation.stopped_for:
        text = f"It is down until the {situation.stopped_for} of its data has ended."
        problems = [Problem(text, next=["utopia status -w    watch it"])]
    harmful: failing_hosts.Failing = {}
    image = [_LOST_IMAGE] if situation.lost_image else []
    if len(serving) < app.wanted or situation.failure:
        harmful = failing_hosts.harmful(app, situation.broken_hosts)
        if sum(each.running for each in app.instances) < app.wanted:  # otherwise no instance needs a pull now
            problems, image = [*image, *problems], []
        problems = [*failing_hosts.in_use(app, harmful), *problems]
        problems += [*_unreached(situation), *_unhealthy(situation), *_lost(situation), *_waiting(situation)]
        if situation.failure and not problems:
            problems = [Problem(f"{situation.failure.capitalize()}.", facts=_changed(situation), next=_back(situation))]
        problems = problems or [_unexplained(situation, len(serving))]
        problems = _only_host(situation) or problems  # the others are its effects
    problems = [*risks.shared_data(app), *problems, *routing.refused(situation.unrouted)]
    problems += [*_killed(situation), *_requests(situation)]
    if situation.loss:
        problems = lost_data.explained(app, situation.loss, problems, has_backups=situation.has_backups)
    settings = situation.settings or specs.unrecorded(app).application
    problems = [replace(each, next=reworded(settings, each.next)) for each in problems]
    notes = [_undone(situation, situation.undone)] if situation.undone else []
    others = {host: why for host, why in situation.broken_hosts.items() if host not in harmful}
    one_host = risks.one_host(app, alone=len(situation.agents or ()) == 1)
    of_hosts = [*failing_hosts.in_use(app, others), *drained.waiting(app, situation.drains)]
    return {
        "title": _title(situation, len(serving)),
        "problems": [problem.document() for problem in problems],
        "risks": [risk.document() for risk in (*image, *of_hosts, *risks.random_name(app), *one_host)],
        "notes": [note.document() for note in (*notes, *routing.restricted(situation.settings))],
    }


def _undone(situation: Situation, release: Release) -> Problem:
    cause, steps = situation.undone_cause, [memory_kills.ADVICE] if situation.undone_kill else []
    if steps and "memory" not in cause:
        cause = "; ".join(filter(None, (memory_kills.CAUSE, cause)))
    return Problem(
        outcome(release),
        facts=[("cause", cause)] if cause else [],
        # Without a version, it was never sent: its release command has failed.
        next=[
            *steps,
            f"utopia logs --release {release.release}"
            if release.version or release.canary
            else "utopia job logs release",
        ],
    )


def _title(situation: Situation, serving: int) -> str:
    app = situation.app
    if not app.wanted:
        return f"stopped for a {situation.stopped_for}" if situation.stopped_for else "stopped (0 instances are wanted)"
    if situation.failure:
        return situation.failure
    is_harmed = situation.failing or _killed(situation)
    parts = [f"{serving} of {app.wanted} {'healthy' if app.checked and not is_harmed else 'running'}"]
    since = _since(situation)
    if serving < app.wanted and since is not None and since >= 1:
        parts[0] += f" for {duration(since)}"
    if serving >= app.wanted and (ended := restarts.recent(app, situation.now)) is not None:
        parts.append(f"restarted {duration(ended)} ago")
    if _killed(situation):
        parts.append(memory_kills.CAUSE)
    if situation.failing:
        parts.append(str(situation.failing))
    if situation.loss:
        parts.append(situation.loss.short)
    if situation.queue and serving:
        parts.append(f"{situation.queue.get('count', 0)} waiting")
    if situation.deploying:
        parts.append(f"release {situation.deploying} is being deployed")
    return ", ".join(parts)


def _since(situation: Situation) -> float | None:
    """Return for how many seconds instances have been missing, as far as Marathon knows."""
    moments = [situation.queue.get("since", "")] if situation.queue else []
    moments += [instance.failing_since for instance in situation.app.instances]
    known = [seconds for moment in moments if (seconds := age(moment, situation.now)) is not None]
    return max(known, default=None)


def _killed(situation: Situation) -> list[Problem]:
    """Explain a kill for lack of memory, unless the end of its instance does. A database reports its own."""
    app, failure = situation.app, restarts.to_explain(situation.app, situation.now)
    settings = situation.settings or specs.unrecorded(app).application
    is_explained = server.of(settings) or (failure and failure.end.reason is Reason.MEMORY)
    if situation.killed_ago is None or not app.wanted or is_explained:
        return []
    facts = [("limit", f"{settings.memory} MiB"), ("last kill", f"{duration(situation.killed_ago)} ago")]
    return [Problem(f"In an instance, {memory_kills.CAUSE}.", facts=facts, next=[memory_kills.ADVICE])]


def _requests(situation: Situation) -> list[Problem]:
    """Explain that users get errors, whatever the health checks report."""
    if not situation.failing or not situation.app.wanted:
        return []
    text = f"Users get errors: {situation.failing} at the edges within the last minute."
    if not situation.failure and platform_faults.is_outage(situation.app, situation.now):
        text += " The platform had lost its instances in that time."
        return [Problem(text, next=["utopia status -w    watch it"])]
    return [Problem(text, facts=_changed(situation), next=["utopia logs    show what it logs", *_back(situation)])]


def _not_cut_off(situation: Situation) -> list[Instance]:
    """Return the instances whose state a failing host does not explain."""
    return [each for each in situation.app.instances if not failing_hosts.cuts_off(situation.broken_hosts, each)]


def _unreached(situation: Situation) -> list[Problem]:
    """Explain running instances that an edge cannot connect to."""
    app = situation.app
    found = [each for each in _not_cut_off(situation) if each.running and each.unreached]
    if not found:
        return []
    hosts = joined(sorted({each.host for each in found}))
    steps = [f"ask an operator about {hosts}"]
    has_served = any(each.was_healthy for each in found) and not (situation.deploying or situation.failure)
    if len(found) == len(app.instances) and not has_served:  # else the same release is reached elsewhere
        steps = [LISTEN, f"if it does, {steps[0]}", *_back(situation)]
    facts = [(short_id(each.id), each.unreached) for each in found[:5]]
    return [Problem(f"The edge cannot reach {count(len(found), 'instance')} on {hosts}.", facts=facts, next=steps)]


def _unhealthy(situation: Situation) -> list[Problem]:
    """Explain running instances whose health check fails, one problem per cause."""
    by_cause: dict[str, list[Instance]] = defaultdict(list)
    for instance in _not_cut_off(situation):
        if instance.running and instance.healthy is not True and situation.app.checked:
            by_cause[instance.cause.partition("\n")[0]].append(instance)
    return [_failing(situation, cause, instances) for cause, instances in by_cause.items()]


def _failing(situation: Situation, cause: str, instances: Sequence[Instance]) -> Problem:
    number = len(instances)
    names = joined(short_id(each.id) for each in instances) if number < 4 else f"{number} instances"
    allowed = _starting_for(situation, instances)
    if allowed and (not cause or instances[0].check.is_closed):
        text = f"{names} {either(number, 'is', 'are')} {still_starting(allowed)}" + (f": {cause}" if cause else ".")
        return Problem(text, next=["utopia status -w    watch it"])
    if cause:
        text = f"{names} {either(number, 'runs, but its', 'run, but their')} health check fails: {cause}"
    else:
        text = f"{names} {either(number, 'runs', 'run')}, but no health check has passed yet."
    example = instances[0]
    early = [("state", still_starting(allowed))] if allowed else []
    return Problem(
        text,
        facts=[*early, *_where(situation.app, instances), *_changed(situation)],
        lines=_observed(situation, example.cause.splitlines()[1:]),
        next=[f"utopia logs --instance {short_id(example.id)}    show what it logs", *_back(situation)],
    )


def _observed(situation: Situation, lines: Sequence[str]) -> list[str]:
    """Replace the scheduler's mark with what the check saw: a firewall looks the same as a lost host."""
    mark = no_contact.MARK.strip()
    return [line.replace(mark, _SILENT) for line in lines if situation.quotes or line == mark]


def _starting_for(situation: Situation, instances: Sequence[Instance]) -> float:
    """Return the seconds of `health.start` if all these instances are still starting, or 0."""
    health = (situation.settings or specs.unrecorded(situation.app).application).health
    start = health.start if health else 0.0
    return start if all(status.is_starting(each, situation.now, start) for each in instances) else 0.0


def _where(app: App, sick: Sequence[Instance]) -> list[tuple[str, str]]:
    """Name the hosts if instances only serve elsewhere: a dead host looks like this before Mesos notices it."""
    hosts, good = {each.host for each in sick}, {each.host for each in app.instances if serves(app, each)}
    return [("only on", joined(sorted(hosts)))] if good and not good & hosts else []


def _ended(situation: Situation) -> list[Problem]:
    """Explain the last instance that ended by itself, if it is not replaced yet, or was a moment ago."""
    app, failure = situation.app, restarts.to_explain(situation.app, situation.now)
    if failure is None:
        return []
    replaced = len(app.instances) >= app.wanted
    cause = failures.explain(failure)
    if shown := failures.of_output(situation.last_output):
        cause = replace(cause, cause=shown[0], advice=shown[1])
    is_said = cause.lines or failure.end.reason is Reason.HOST_AWAY
    message = "" if is_said else f": {failure.message.strip().partition(chr(10))[0]}"
    facts = [("last exit", f"{_ago(failure, situation.now)}on {failure.host}{message}")]
    if cause.out_of_memory:
        settings = situation.settings or specs.unrecorded(app).application
        facts.insert(0, ("limit", f"{settings.memory} MiB"))
        if database := server.of(settings):
            cause = replace(cause, advice=advice.more_memory(database))
    if (situation.starts or 0) > app.wanted:
        span = 60 * math.ceil(round(restarts.counted_seconds(app, situation.now)) / 60)  # it includes them all
        facts.append(("starts", f"{situation.starts} in the last {duration(span).removeprefix('1 ')}"))
    left = (situation.queue or {}).get("delay", {}).get("timeLeftSeconds", 0)
    if left > 0:
        facts.append(("restart", f"delayed after repeated failures; next attempt in {duration(left)}"))
    what = f"An instance {'ended and was replaced' if replaced else 'does not stay up'}"
    if fault := platform_faults.of(failure):
        text = f"{what}: {fault}. The cause is the platform, not a release."
        steps = [f"if it happens again, ask an operator about {failure.host}"]
        steps += _back(situation) if situation.failure else []  # a failed release still needs its rollback
        return [Problem(text, facts=facts, lines=_observed(situation, cause.lines), next=steps)]
    has_worked = situation.release and situation.release.result == LIVE and not situation.failure
    if has_worked and failure.end.reason is Reason.PULL and failure.end.pull is None:  # the registry gave no reason
        text = f"{what}: {cause.cause}. The cause is the registry or the host, not a release."
        steps = [f"ask an operator whether {failure.host} reaches the registry; other hosts are tried first"]
        return [Problem(text, facts=facts, lines=_observed(situation, cause.lines), next=steps)]
    steps = [cause.advice] if cause.advice else []
    if failure.end.is_launched:  # otherwise there are no lines
        steps.append(f"utopia logs --instance {short_id(failure.task)}    show its last lines")
    return [
        Problem(
            f"{what}: {cause.cause}.",
            facts=[*facts, *_changed(situation)],
            lines=_observed(situation, cause.lines),
            next=[*steps, *_back(situation)],
        )
    ]


def _ago(failure: Failure, now: float) -> str:
    seconds = age(failure.at, now)
    return f"{duration(seconds)} ago " if seconds is not None else ""


def _only_host(situation: Situation) -> list[Problem]:
    """Explain the loss of the only host that can run the application, or the drain that has stopped it there."""
    app = situation.app
    if situation.lost_host:
        return [situation.lost_host]
    if not lost_host.is_unreachable(app):
        return []
    return drained.stopped(app, situation.drains) or [lost_host.explained(app, has_backups=situation.has_backups)]


def _lost(situation: Situation) -> list[Problem]:
    """Explain instances on hosts that do not answer."""
    lost = [instance for instance in situation.app.instances if instance.state == LOST]
    if not lost:
        return []
    hosts = joined(sorted({instance.host for instance in lost}))
    text = f"The platform has no contact with {hosts}: the state of {count(len(lost), 'instance')} there is unknown."
    return [Problem(text, next=["wait for a replacement, or ask an operator about the host"])]


def _waiting(situation: Situation) -> list[Problem]:
    queue = situation.queue
    if stopped := drained.stopped(situation.app, situation.drains):
        return stopped
    if queue is None or not queue.get("count") or queue.get("delay", {}).get("timeLeftSeconds", 0) > 0:
        return []
    problem = failing_hosts.why_waiting(
        situation.app, queue, situation.agents, situation.drains, situation.broken_hosts
    )
    return [problem] if problem else []


def _unexplained(situation: Situation, serving: int) -> Problem:
    since = age(situation.app.exits.last, situation.now)
    if since is not None and since < restarts.SECONDS:  # the longest delay. Neither a pull nor an offer is the cause
        text = f"An instance exited with status 0 {duration(since)} ago, and its replacement does not run yet."
        return Problem(text, next=["utopia status -w    watch it"])
    starting = [instance for instance in situation.app.instances if not instance.running and instance.state != LOST]
    if starting:
        hosts = joined(sorted({instance.host for instance in starting}))
        text = f"{count(len(starting), 'instance')} {either(len(starting), 'is', 'are')} starting on {hosts}."
        text += " The first start on a host takes longer, because the host pulls the image."
        return Problem(text, next=["utopia status -w    watch it"])
    if situation.queue:
        text = "An instance waits for the next offer of a host. This takes some seconds."
        return Problem(text, next=["utopia status -w    watch it"])
    missing = situation.app.wanted - serving
    text = f"{count(missing, 'instance')} {either(missing, 'is', 'are')} missing. The platform gives no reason."
    return Problem(text, next=["try again in a minute; if nothing changes, ask an operator"])


def _changed(situation: Situation) -> list[tuple[str, str]]:
    """Return what the live release changed, because it may be the cause."""
    if not situation.release or not situation.previous or not situation.changes:
        return []
    names = joined(dict.fromkeys(change.name for change in situation.changes))
    return [
        ("changed", f"release {situation.release.release} changed {names}; release {situation.previous.release} worked")
    ]


def _back(situation: Situation) -> list[str]:
    if not situation.previous or not situation.may_return or situation.loss:
        return []
    return [f"utopia rollback {situation.previous.release}    return to release {situation.previous.release}"]
