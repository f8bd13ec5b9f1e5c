"""Ask the backup service about the newest backup and its last attempt. It answers without asking the destination."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any

from bootstrap.base import paths
from bootstrap.health import marathon
from bootstrap.health.model import Health, View
from bootstrap.health.net import UnansweredError, gather, get
from bootstrap.state import found_damage
from bootstrap.topology import component_settings, registry
from bootstrap.topology.backup import COMPONENT, LOGIN, OWN_MACHINES, ROLE, copy_on, is_own, nodes
from bootstrap.topology.model import Node
from utopia_lib.base import durations
from utopia_lib.model.definition.labels import PREVIEW
from utopia_lib.model.names import data_folder, some

SECRET = LOGIN["secret"]
_OF_A_TEAM = "data "  # the start of a gap that names one application
_NAMED = 3
_NAME_ONE = f"set {COMPONENT}.destination ({paths.doc('operate/backup.md#name-a-destination')})"
_HELD = "a restore is unfinished, so no backup is taken: run its command again"
_AT_WORK = {"waiting": "a base is being taken"}


def check(view: View) -> list[Health]:
    """Return the row of each service, then the warnings."""
    every = nodes(view.cluster)
    if SECRET not in view.logins:
        return [Health(ROLE, node.name, "failed", f"{COMPONENT} is not set up yet", view.converge) for node in every]
    rows, answers = [], {}
    for name, answer in gather({node.name: partial(_answer, view, node) for node in every}, 3 * view.seconds).items():
        if isinstance(answer, Mapping):
            answers[name] = answer
        else:
            text = f"{COMPONENT} {answer or 'does not answer in time'}"
            rows.append(Health(ROLE, name, "failed", text, view.journal(name, COMPONENT)))
    # A service that does not answer may still write.
    is_vacant = not rows and not any(each.get("writes", True) or each["next"] for each in answers.values())
    for name, status in answers.items():
        if status.get("writes", True):
            rows += [*judged(view, name, status, time.time()), *_only_copies(view, name)]
        else:
            rows.append(_of_standby(view, name, status, is_missed=is_vacant and name == every[0].name))
    return [*rows, *_without_second(view, every)]


def _answer(view: View, node: Node) -> Mapping[str, Any] | str:
    try:
        return ask(view, node)
    except UnansweredError as error:
        return str(error)


def _of_standby(view: View, node: str, status: Mapping[str, Any], *, is_missed: bool) -> Health:
    if status["hold"]:
        return Health(ROLE, node, "degraded", _HELD, view.command("restore --help"))
    if not status["ready"]:
        text = "it cannot take over, because it has no copy of the admin node's files"
        return Health(ROLE, node, "degraded", text, view.journal(node, COMPONENT))
    if is_missed:
        text = "backups and the archive wait: ZooKeeper has elected neither service"
        return Health(ROLE, node, "degraded", text, view.journal(node, COMPONENT))
    return Health(ROLE, node, "ok", "elected; it writes within a minute" if status["next"] else "stands by")


def _without_second(view: View, every: list[Node]) -> list[Health]:
    """Return a warning if the destination keeps an environment with two registries from having two services."""
    if len(every) > 1 or len(view.cluster.with_role(registry.ROLE)) <= 1:
        return []
    text = (
        f"backups and the archive stop with {every[0].name}: a folder of one host cannot fail over, but S3 or SFTP can"
    )
    return [Health(ROLE, every[0].name, "firing", text, _NAME_ONE, severity="warning")]


def ask(view: View, node: Node | None = None) -> Mapping[str, Any]:
    """Return the status of a service, by default the admin node's. Raise UnansweredError."""
    where = str((node or nodes(view.cluster)[0]).address), view.cluster.port(ROLE, "https")
    answer = get(*where, "/v1/status", login=view.logins[SECRET], ca=view.ca, seconds=view.seconds)
    if answer.status != 200:
        raise UnansweredError(f"answers {answer.status} to /v1/status")
    return dict(answer.json())


def judged(view: View, node: str, status: Mapping[str, Any], now: float) -> list[Health]:
    """Return the rows for the service's answer.

    A team's command may fail for weeks. That is only a warning while an earlier copy of its data stands in.
    """
    newest = status["newest"] or {}
    summary = f"newest backup {newest['name']}, {_age(now - newest['taken'])} old" if newest else "no backup yet"
    summary += ", NOT COMPLETE" if newest.get("missing") else ""
    rows = [Health(ROLE, node, "degraded", text, step) for text, step in _problems(view, status, summary)]
    if not rows:
        schedule = f"every {status['every']}" if status["every_seconds"] else "no schedule"
        if is_own(view.cluster):
            schedule += f"; kept on {' and '.join(filter(None, (node, copy_on(view.cluster))))}"
        rows = [Health(ROLE, node, "ok", f"{summary}; {schedule}" + ("; one runs" if status["running"] else ""))]
    gaps = [gap for gap in newest.get("missing", ()) if _is_only_old(gap, newest)]
    warnings = [f"the newest backup lacks {_some(gaps)}"] if gaps else []
    if status["retention"] and not status.get("damage"):
        warnings.append(f"old backups were not removed: {status['retention']}")
    if status.get("stay"):
        warnings.append(f"the destination had other backups, so the earlier ones stay in {status['stay']}")
    if status.get("unread"):
        warnings.append(f"parts of the destination were not read back for a month: {status['unread']}")
    rows += [Health(ROLE, node, "firing", _line(text), severity="warning") for text in warnings]
    return [*rows, *_of_archives(view, node, status.get("archives", {}))]


def _of_archives(view: View, node: str, archives: Mapping[str, Any]) -> Iterator[Health]:
    """Yield rows with the severities of the archive's alerts."""
    late = [
        f"{app} by {_age(each['lag'])} ({each['problem'] or _AT_WORK.get(each['state'], 'its WAL is being uploaded')})"
        for app, each in archives.items()
        if each["late"]
    ]
    if late:
        text = _line(f"the archive lags behind {_some(late)}")
        apps = tuple(app for app, each in archives.items() if each["late"])
        yield Health(ROLE, node, "firing", text, view.journal(node, COMPONENT), severity="critical", follows=apps)
    if gaps := [app for app, each in archives.items() if each["gap"]]:
        text = _line(f"WAL was lost in the last hour, so some times cannot be recovered: {_some(gaps)}")
        yield Health(ROLE, node, "firing", text, severity="warning")


def _problems(view: View, status: Mapping[str, Any], summary: str) -> Iterator[tuple[str, str]]:
    take = view.command("backup")
    if status["hold"]:
        yield _HELD, view.command("restore --help")
        return
    if damage := status.get("damage") or found_damage.waiting(view.cluster):
        take = view.command("backup --repair")
        yield _line(f"backups may not restore: {damage}"), take
    if failure := status["failure"]:
        yield (
            _line(f"the last backup failed: {failure['message']}; {summary}"),
            (_NAME_ONE if failure.get("kind") == "full" and is_own(view.cluster) else take),
        )
    elif status["old"]:
        yield f"{summary}, although one is due every {status['every']}", take
    for text in status.get("of_own", ()):
        yield _line(text), f"repair that, or {_NAME_ONE}"
    newest = status["newest"] or {}
    if gaps := [gap for gap in newest.get("missing", ()) if not _is_only_old(gap, newest)]:
        yield _line(f"the newest backup lacks {_some(gaps)}"), take


def _is_only_old(gap: str, newest: Mapping[str, Any]) -> bool:
    return gap.startswith(_OF_A_TEAM) and gap not in newest.get("without_copy", ())


def _only_copies(view: View, node: str) -> list[Health]:
    """Return a problem if applications have `data` on the only host with backups, and no one has chosen that."""
    cluster = view.cluster
    if component_settings.of(cluster, COMPONENT)["destination"] or copy_on(cluster):
        return []
    apps = sorted(
        app["id"][1:]
        for app in marathon.applications(view)
        if any(
            each.get("hostPath") == data_folder(app["id"][1:])
            for each in (app.get("container") or {}).get("volumes", ())
        )
        if PREVIEW not in (app.get("labels") or {})
    )
    text = f"the data of {some(apps)} has no copy outside this host, which also has the backups"
    return (
        [Health(ROLE, node, "degraded", text, f"{_NAME_ONE}; or write `destination: {OWN_MACHINES}`")] if apps else []
    )


def _some(gaps: list[str]) -> str:
    return "; ".join(gaps[:_NAMED]) + (f"; and {len(gaps) - _NAMED} more" if len(gaps) > _NAMED else "")


def _line(text: str) -> str:
    """Return one line without control characters: other programs supply parts of it."""
    return " ".join("".join(char if char.isprintable() else " " for char in text).split())


def _age(seconds: float) -> str:
    return durations.text(seconds, least=2, finest=60)
