"""Describe a database as an ordinary application. Pure: the console uses it, too."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from utopia_lib.model.databases import pair
from utopia_lib.model.definition import Application, file_text
from utopia_lib.model.definition.application import Database
from utopia_lib.model.definition.database_options import lacking
from utopia_lib.model.definition.databases import ENGINES, PASSWORD
from utopia_lib.model.definition.labels import DATABASE as _LABEL
from utopia_lib.model.definition.labels import STANDBY
from utopia_lib.model.definition.settings.databases import EXTENSIONS

SHARED = "base"  # the team whose images all teams may use
_SPARED = "test -e /dev/shm/database-spared"  # the image's mark of a full disk or of used-up connections


@dataclass(frozen=True, slots=True, kw_only=True)
class Server:
    """All that differs between two databases. `only`: the attributes that its host must have."""

    team: str
    name: str
    engine: str
    version: str
    memory: int
    cpu: float | None = None
    owner: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)
    only: Mapping[str, str] = field(default_factory=dict)
    further: tuple[str, ...] = ()
    extensions: tuple[str, ...] = ()
    sort: str = ""
    evict: bool = True
    standby: tuple[str, ...] = ()  # the names of the applications that ask for one

    @property
    def id(self) -> str:
        """Return TEAM/NAME."""
        return f"{self.team}/{self.name}"

    @property
    def title(self) -> str:
        """Return `PostgreSQL 15`."""
        return f"{ENGINES[self.engine].title} {self.version}"

    def is_older(self, other: Server) -> bool:
        """Return whether its version is lower."""
        own, theirs = ([int(part) for part in each.version.split(".")] for each in (self, other))
        return own < theirs

    def sized(self, wanted: Database) -> Server:
        """Return it with the settings that a file names. The others stay, because another file may name them."""
        return replace(
            self,
            memory=wanted.memory or self.memory,
            cpu=wanted.cpu or self.cpu,
            further=tuple(sorted({*self.further, *wanted.further.values()})),
            extensions=tuple(sorted({*self.extensions, *wanted.extensions})),
            sort=wanted.sort or self.sort,
            evict=self.evict if wanted.evict is None else wanted.evict,
        )

    def for_user(self, user: str, wanted: Database) -> Server:
        """Return it with a standby while any of its users asks for one. `standby: false` overrules the others."""
        others = set() if wanted.standby is False else set(self.standby) - {user}
        return replace(self, standby=tuple(sorted(others | ({user} if wanted.standby else set()))))

    def file(self, patience: int = 600) -> str:
        """Return its utopia.yaml, without the image. `patience`: the seconds that a deployment waits for its start."""
        engine = ENGINES[self.engine]
        config = {
            "ENGINE": self.engine,
            "VERSION": self.version,
            "MEMORY": self.memory,
            "FURTHER": " ".join(self.further),
            "EXTENSIONS": " ".join(self.extensions),
            "SORT": self.sort,
            "EVICT": "" if self.evict else "never",
        }
        settings = {
            "name": self.name,
            "team": self.team,
            "owner": self.owner,
            "port": engine.port,
            "private": True,
            # A restart only prolongs the recovery from a crash, and helps no busy server.
            "health": {"command": f"{_SPARED} || {engine.health}", "start": f"{max(patience, 3600)}s", "failures": 60},
            "memory": self.memory,
            "cpu": self.cpu,
            "place": {"only": dict(self.only)} if self.only else None,
            # No watch: the rollback of an upgrade would drop what applications have written since.
            "update": {"patience": f"{patience}s", "stop": "2m", "watch": 0},
            "data": "/data",
            "backup": {"command": ["database", "backup"], "folder": "/data/backup", "timeout": "1h"},
            "config": {name: value for name, value in config.items() if value},
            "secrets": [PASSWORD],
            "labels": {**self.labels, _LABEL: f"{self.engine}:{self.version}"},
        }
        return file_text(settings | (self._as_member(settings) if self.standby else {}))

    def _as_member(self, settings: dict[str, Any]) -> dict[str, Any]:
        twin = pair.partner(self.name)
        return {
            "ports": {"patroni": pair.API_PORT},
            "uses": [twin],
            # It passes for the primary and for a synchronous standby. Patroni restarts the server itself.
            "health": {**settings["health"], "command": "test -e /dev/shm/database-ready", "every": "2s"},
            "config": {**settings["config"], pair.MEMBER: self.name, "MEMBERS": f"{self.name} {twin}"},
            "secrets": [PASSWORD, pair.STORE_PASSWORD],
            "labels": {**settings["labels"], STANDBY: " ".join(self.standby)},
        }


def new(user: Application, wanted: Database, release: str) -> Server:
    """Return a database for its first user, with the settings that house rules may require. `release`: Debian's."""
    version = wanted.version or ENGINES[wanted.engine].version_in(release)
    needed = lacking(wanted, version)
    return _like(user, wanted.name, wanted.engine, needed[1] if needed else version).sized(wanted)


def of(app: Application) -> Server | None:
    """Return the database that an application is, if it is one."""
    engine, _, version = app.labels.get(_LABEL, "").partition(":")
    if engine not in ENGINES or not re.fullmatch(r"[0-9]{1,4}(\.[0-9]{1,4})?", version):
        return None
    return replace(
        _like(app, app.name, engine, version),
        memory=app.memory,
        cpu=app.cpu if app.cpu_capped else None,
        further=tuple(app.config.get("FURTHER", "").split()),
        extensions=tuple(each for each in app.config.get("EXTENSIONS", "").split() if each in EXTENSIONS),
        sort=app.config.get("SORT", ""),
        evict=app.config.get("EVICT") != "never",
        standby=tuple(app.labels.get(STANDBY, "").split()),
    )


def repository(team: str, engine: str) -> str:
    """Return the name of an image in the registry. No application can have this name."""
    return f"{team}/databases/{engine}"


def tag(engine: str, version: str, former: str = "") -> str:
    """Return the tag of an image. To read the data of a `former` version, PostgreSQL needs that server, too."""
    return f"{version}-from-{former}" if engine == "postgres" and former not in ("", version) else version


def _like(app: Application, name: str, engine: str, version: str) -> Server:
    return Server(
        team=app.team,
        name=name,
        engine=engine,
        version=version,
        memory=ENGINES[engine].memory,
        owner=app.owner,
        labels={key: value for key, value in app.labels.items() if not key.startswith((_LABEL, "HAPROXY_"))},
        only=app.place.only,
        evict=engine != "redis",  # the other engines have no such setting, and store none
    )
