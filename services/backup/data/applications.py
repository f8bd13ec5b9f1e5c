"""Ask the scheduler which applications have a `data` folder, and on which host.

The definition counts, not a release: people can also create applications with Marathon's API.
"""

from __future__ import annotations

import json
import time
from dataclasses import dataclass, replace
from http import HTTPStatus
from typing import Any

from services.backup.settings import Settings
from utopia_lib.backups.errors import PartError
from utopia_lib.http import trust
from utopia_lib.http.blocking import Connection, Login
from utopia_lib.messages import edge_report
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels
from utopia_lib.model.names import data_folder
from utopia_lib.service import logins
from utopia_lib.service.settings import SettingsError

SECONDS = 30.0
_CONNECT_SECONDS = 10.0
_FAILED: dict[str, float] = {}  # URL -> its last failure. So only one request waits for a dead scheduler
_DATABASE = "utopia-database"  # the label of utopia_lib/model/databases/server.py
_BINDING = ("IS", "CLUSTER")  # operators of a constraint that names one host


@dataclass(frozen=True, slots=True)
class Application:
    """`id`: TEAM/NAME. `host`: empty if it is bound to none. `serving`: the ids of running, healthy tasks.

    `paths`: of its folders in the container. The first one is stored without its path.
    """

    id: str
    host: str
    instances: int
    has_command: bool
    serving: frozenset[str]
    paths: tuple[str, ...] = ()
    database: str = ""  # ENGINE:VERSION, for one of ours
    member: str = ""  # of a database with a standby: the application that the other fields describe
    members: tuple[Application, ...] = ()  # both, while it has a twin. See primaries.py

    @property
    def folder(self) -> str:
        """Return the name under which its host has the data."""
        return self.member or self.id

    @property
    def home(self) -> str:
        """Return the host on which a restored platform looks for the data."""
        return self.members[0].host if self.members else self.host


def every(settings: Settings) -> list[Application]:
    """Return all applications with `data`, except previews. Raise PartError."""
    return _listed(settings, "")


def databases(settings: Settings) -> list[Application]:
    """Return those of `every` that are our databases. Raise PartError."""
    return [each for each in _listed(settings, f"&label={_DATABASE}") if each.database]


def _listed(settings: Settings, only: str) -> list[Application]:
    found = _get(settings, f"/v2/apps?embed=apps.tasks{only}")
    if found is None:
        raise PartError("the scheduler has no list of applications")
    lasting = (each for each in found["apps"] if labels.PREVIEW not in (each.get("labels") or {}))
    apps = {each.id: each for each in map(_parse, lasting) if each}
    own = (each for each in apps.values() if not (each.member and pair.is_twin(each.id)))
    return sorted((_joined(each, apps.get(pair.partner(each.id))) for each in own), key=lambda each: each.id)


def _joined(app: Application, twin: Application | None) -> Application:
    return replace(app, members=(app, twin)) if app.member and twin and twin.member else app


def one(settings: Settings, app: str) -> Application | None:
    """Return TEAM/NAME, or None if it does not exist or has no `data`. Raise PartError."""
    found = _one(settings, app)
    if not (found and found.member):
        return found
    return None if pair.is_twin(app) else _joined(found, _one(settings, pair.partner(app)))


def _one(settings: Settings, app: str) -> Application | None:
    found = _get(settings, f"/v2/apps/{app}?embed=app.tasks")
    return None if found is None else _parse(found["app"])


def removed(app: str, host: str, stored: dict[str, Any]) -> Application:
    """Return an application that the scheduler no longer has as a stopped one. `stored`: its form in ZooKeeper."""
    volumes = (each for each in stored["container"]["volumes"] if each.get("host_path") == data_folder(app))
    paths = next((_paths(stored, {"containerPath": each["container_path"]}) for each in volumes), ())
    return Application(app, host, 0, labels.BACKUP in (stored.get("labels") or {}), frozenset(), paths)


def _parse(document: dict[str, Any]) -> Application | None:
    app, volumes = document["id"].strip("/"), (document.get("container") or {}).get("volumes") or ()
    if app.count("/") != 1 or all(each.get("hostPath") != data_folder(app) for each in volumes):
        return None
    tasks = [each for each in document.get("tasks") or () if each.get("state") == "TASK_RUNNING"]
    bound = (each[2:] for each in document.get("constraints") or () if each[0] == "hostname" and each[1] in _BINDING)
    hosts = {host for each in bound for host in each} or {each["host"] for each in tasks}
    checks = len(document.get("healthChecks") or ())
    healthy = (each for each in tasks if sum(one["alive"] for one in each.get("healthCheckResults") or ()) >= checks)
    return Application(
        id=app,
        host=hosts.pop() if len(hosts) == 1 else "",
        instances=document["instances"],
        has_command=labels.BACKUP in (document.get("labels") or {}),
        serving=frozenset(each["id"] for each in healthy),
        paths=_paths(document, next(each for each in volumes if each.get("hostPath") == data_folder(app))),
        database=(document.get("labels") or {}).get(_DATABASE, "")[:40],
        member=app if labels.STANDBY in (document.get("labels") or {}) else "",
    )


def _paths(document: dict[str, Any], volume: dict[str, Any]) -> tuple[str, ...]:
    """Return none if another tool has written an unreadable setup: that must not prevent a backup."""
    try:
        setup = json.loads((document.get("env") or {}).get(labels.SETUP, "{}"))
        return tuple(dict.fromkeys([setup.get("original") or volume["containerPath"], *setup.get("folders", ())]))
    except (ValueError, TypeError, AttributeError, KeyError):
        return ()


def _get(settings: Settings, path: str) -> Any:
    """Return the document of the first scheduler that answers, or None for status 404."""
    if settings.scheduler is None:
        raise PartError("the settings have no `scheduler`")
    try:
        login = Login(*logins.load_first(settings.scheduler.login_file)) if settings.scheduler.login_file else None
        tls = trust.context(settings.scheduler.ca)
    except (SettingsError, OSError) as error:
        raise PartError(f"no access to the scheduler: {error}", "run `bootstrap cluster`") from error
    headers = {"User-Agent": edge_report.CONSOLE_AGENT}  # or drains wait for us, as for a load balancer
    reasons = []
    for url in sorted(settings.scheduler.urls, key=lambda each: _FAILED.get(each, 0)):
        try:
            with Connection(url, _CONNECT_SECONDS, silence=SECONDS, tls=tls, login=login) as scheduler:
                answer = scheduler.ask("GET", path, headers=headers)
                if answer.status in (HTTPStatus.OK, HTTPStatus.NOT_FOUND):
                    return json.load(answer) if answer.status == HTTPStatus.OK else None
            reasons.append(f"{url}: status {answer.status}")
        except (OSError, ValueError) as error:
            reasons.append(f"{url}: {error}")
        _FAILED[url] = time.monotonic()
    raise PartError(f"no scheduler tells which applications have data ({'; '.join(reasons)})", "bootstrap status")
