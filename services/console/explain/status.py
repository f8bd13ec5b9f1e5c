"""Describe the state of applications for lists. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import asdict
from operator import itemgetter
from typing import Any

from services.console.explain import restarts, risks
from services.console.explain.error_rates import Requests
from services.console.phrases import age, short_duration
from services.console.platform import marathon
from services.console.platform.marathon import App, Instance, short_id
from services.console.records import autoscaled
from services.console.records.facts import RELEASE
from services.console.records.progress import serves, still_starting
from utopia_lib.base.numbers import whole

Json = dict[str, Any]


def rows(
    documents: Iterable[Mapping[str, Any]],
    deploying: Iterable[str],
    now: float,
    failed: Collection[str] = (),
    *,
    stuck: Collection[str] = (),
    unreached: Mapping[str, Collection[str]] | None = None,
    failing: Mapping[str, Requests] | None = None,
) -> list[Json]:
    """Return a row for each application TEAM/NAME. `documents` have Marathon's counts; `deploying`: TEAM/NAME.

    `failed`: Marathon still tries to start a release that has failed. `stuck`: the same after a restart or a scaling,
    which says nothing about the release. `unreached`: tasks by Marathon's id, and `failing`: requests by TEAM/NAME,
    both from the edges.
    """
    active = set(deploying)
    found = []
    for document in sorted(documents, key=itemgetter("id")):
        app = marathon.parse(document)
        if app.id.count("/") == 2:
            serving = document.get("tasksHealthy" if app.checked else "tasksRunning", 0)
            if unreached and app.id in unreached:
                serving = max(0, serving - len(unreached[app.id]))
            name = app.id.strip("/")
            changing = name in active or (_is_changing(app) and name not in failed and name not in stuck)
            row = _row(app, serving, changing, now, (failing or {}).get(name))
            if name in failed and not changing:  # its healthy instances may all be of the release before
                row["failure"] = f"release {row['release']} failed"
                row["problem"] = row["problem"] if serving < app.wanted else row["failure"]
            found.append(row)
    return found


def one(
    app: App, deploying: bool, now: float, *, failed: bool = False, failing: Requests | None = None, start: float = 0
) -> Json:
    """Return the row of an application whose instances are known. `start`: the seconds of `health.start`."""
    serving = sum(serves(app, instance) for instance in app.instances)
    young = sum(is_starting(each, now, start) for each in app.instances)
    starts = serving + young >= app.wanted and restarts.recent(app, now) is None  # in a crash loop, all are young
    return _row(app, serving, deploying or (_is_changing(app) and not failed), now, failing, starts=starts)


def _is_changing(app: App) -> bool:
    return bool(app.deployments) and not autoscaled.is_scaling(app)


def is_starting(instance: Instance, now: float, start: float) -> bool:
    """Return whether an instance has never been healthy, and has run for less than `start` seconds."""
    since = age(instance.started_at, now)
    return instance.running and not (instance.healthy or instance.was_healthy) and since is not None and since < start


def _row(
    app: App, serving: int, deploying: bool, now: float, failing: Requests | None, *, starts: bool = False
) -> Json:
    wanted = app.wanted
    failures = str(failing) if failing and wanted else ""
    team, name = app.id.strip("/").split("/")
    since = age(app.config_version, now)
    return {
        "team": team,
        "name": name,
        "healthy": min(serving, wanted),  # an update has more
        "instances": wanted,
        "release": whole(app.labels.get(RELEASE, "")),
        "by": app.labels.get("UTOPIA_BY", ""),
        "why": app.labels.get("UTOPIA_WHY", ""),
        "age": "" if since is None else short_duration(since),
        "deploying": deploying,
        "problem": "" if deploying else _problem(app, serving, wanted, now, failures, starts=starts),
        "failing": failures,
        **({"exits": asdict(app.exits)} if app.exits.count and restarts.keeps_exiting(app) else {}),
    }


def _problem(app: App, serving: int, wanted: int, now: float, failures: str, *, starts: bool) -> str:
    if writers := risks.writers(app):
        return f"{writers} instances write to one data folder"
    if serving < wanted and not (serving and autoscaled.is_scaling(app)):  # that lasts `update.patience` at most
        unhealthy = "still starting" if starts else "not healthy"
        return f"{wanted - serving} of {wanted} {unhealthy if app.checked else 'not running'}"
    if failures:
        return failures
    ended = restarts.recent(app, now) if wanted else None
    return "" if ended is None else f"restarted {short_duration(ended)} ago"


def instances(
    app: App, releases: Mapping[str, int | None], now: float, *, failing: bool = False, start: float = 0
) -> list[Json]:
    """Return a row for each instance, the newest first. `releases`: version -> its release.

    `failing`: many requests fail, so no instance is called healthy. `start`: the seconds of `health.start`.
    """
    ordered = sorted(app.instances, key=lambda each: each.staged_at, reverse=True)
    return [
        {
            "id": short_id(each.id),
            "host": each.host,
            "age": "" if (since := age(each.started_at or each.staged_at, now)) is None else short_duration(since),
            "state": "running" if failing and serves(app, each) else state(app, each, now, start),
            "release": releases.get(each.version),
        }
        for each in ordered
    ]


def state(app: App, instance: Instance, now: float = 0, start: float = 0) -> str:
    """Return the state of an instance in words."""
    if instance.state == "TASK_UNREACHABLE":
        return "no contact with its host"
    if not instance.running:
        return "starting"
    if serves(app, instance):
        return "healthy" if app.checked else "running"
    if instance.unreached:
        return f"not healthy: {instance.unreached}"
    cause = instance.cause.partition("\n")[0]
    if start and is_starting(instance, now, start):
        return still_starting(start) + (cause and f": {cause}")
    return f"not healthy: {cause}" if cause else "not healthy yet"
