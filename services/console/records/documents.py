"""Define the documents of releases in ZooKeeper. Later versions may add fields; unknown ones are ignored."""

from __future__ import annotations

from dataclasses import dataclass, field, fields, replace
from typing import Any
from urllib.parse import urlsplit

from services.console.records.actions import HasKind
from utopia_lib.model.definition import storing

Json = dict[str, Any]
load = storing.record

# Results of a release. An empty result: in progress.
RESULTS = ("live", "rolled back", "stopped", "failed", "not started")
LIVE, ROLLED_BACK, STOPPED, FAILED, NOT_STARTED = RESULTS


@dataclass(frozen=True, slots=True, kw_only=True)
class Release(HasKind):
    """One release. Times are Unix seconds. `id` is that of its deployment."""

    release: int
    id: str
    by: str
    why: str = ""
    at: float = 0.0
    do: str = "deploy"
    image: str = ""
    version: str = ""  # Marathon's version of the definition
    routes: list[str] = field(default_factory=list)
    patience: float = 120.0
    instances: int = 1  # that the shares of the update strategy are made for
    file_instances: int | None = None  # the number in utopia.yaml
    file_processes: dict[str, int] = field(default_factory=dict)  # the same for each of its `processes`
    scaled: Json | None = None  # who chose another number, and when: instances, by, at
    host: str = ""  # that keeps the data, also if this release does not use it
    overruled: str = ""  # the host in `place` that no longer counts, because the data was moved from there
    copy_of: int | None = None  # a rollback or a move: the release that it repeats
    left: str = ""  # Marathon's deployment that goes on after a failure
    result: str = ""
    seconds: float = 0.0
    adjusted: float = 0.0  # the end of its last successful `restart` or `scale`
    verdict: Json | None = None  # of the watch after its deployment
    config: Json | None = None  # revisions of `utopia config`: those that it `took`, and the highest so far, `through`
    # What it runs: see spec.py. None: 0.2.0 stored this release. Empty: Marathon had dropped it before the migration.
    spec: Json | None = field(default=None, repr=False)
    secrets: dict[str, list[int]] = field(default_factory=dict)  # whose value it changes: the old and the new revision
    creates: bool = False  # no release was live before it
    removed: bool = False  # the application was removed after it
    left_secrets: Json | None = None  # at that removal: name -> when it was set. None: unknown
    canary: Json | None = None  # if it began as one: share, verdict, text, promoted_by, and its versions in Marathon
    paused: Json = field(default_factory=dict)  # the processes whose `autoscale` a `scale` overrides: by, at
    visit: Json | None = None  # what a browser got, if it has had faults. See explain/visit/

    def document(self) -> Json:
        """Return it for the API. All teams read this, so it lacks `spec`, which has the values of `config`."""
        return {item.name: getattr(self, item.name) for item in fields(self) if item.name != "spec"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Job(HasKind):
    """A deployment in progress, as it was requested. This document is the lock of the application.

    `release`: the new one; `scale` and `restart` change the live one. `definition` is None for them.
    Only a restart that changes secrets has a release of its own.
    """

    id: str
    app: str  # TEAM/NAME
    do: str  # one of actions.KINDS
    release: int
    by: str
    why: str = ""
    at: float
    base: str = ""  # Marathon's version before; empty: the application does not exist
    definition: Json | None = None
    instances: int = 1
    instances_before: int = 0
    previous: int | None = None  # the release that stays live if this one fails
    routes: list[str] | None = None  # None: they stay
    routes_before: list[str] = field(default_factory=list)
    patience: float = 120.0
    rolls_back: bool = True
    changed: list[str] = field(default_factory=list)  # names of what this release changes
    url: str = ""
    stopped_by: str = ""
    clears: str = ""  # Marathon's deployment that an earlier failure has left
    watch: float = 0  # seconds after the deployment in which crashes and failed requests roll it back
    undoable: bool = True  # False: the checks would refuse the way back, so it is not suggested
    secrets: list[str] = field(default_factory=list)  # of which new instances get a newer value than old ones have
    process: str = ""  # `scale` or `restart` changes only this worker; `base` and `instances` are its own
    has_workers: bool = False
    workers: dict[str, str] = field(default_factory=dict)  # that change, too, with their `base`
    dropped: list[str] = field(default_factory=list)  # workers that are removed at the end
    source: str = ""  # a move: the host that has the data
    target: str = ""  # and the host that gets it
    revisions: dict[str, list[int]] = field(default_factory=dict)  # `secrets` of its release
    canary: Json | None = None  # if it begins as one: share, promote, compare, url, hosts
    promoted_by: str = ""
    beside: Json | None = None  # a job that scales the old release while the canary runs
    autoscaled: bool = False  # its numbers may be outdated, until releases/handover.py has checked them
    pauses: bool | None = None  # `scale` of a process with `autoscale`: it pauses that, or resumes it
    last_good: int | None = None  # the newest release that has not failed. `previous` may have
    notes: list[str] = field(default_factory=list)  # lines for its end, if it succeeds
    leaves_pair: bool = False  # of a database with a standby: its twin must leave first

    @property
    def app_id(self) -> str:
        """Return Marathon's id."""
        return f"/{self.app}.{self.process}" if self.process else f"/{self.app}"

    @property
    def makes_release(self) -> bool:
        """Return whether it creates a release of its own."""
        return self.definition is not None

    @property
    def host(self) -> str:
        """Return the host name in the URL."""
        return urlsplit(self.url).hostname or ""

    def as_release(self, release: int, definition: Json) -> Job:
        """Return the job for a release that has its number."""
        return replace(self, release=release, definition=definition)


@dataclass(frozen=True, slots=True, kw_only=True)
class Journal:
    """How far a deployment is, and its events. Only the leader changes it, in one step with each event."""

    id: str  # of the job
    step: str
    version: str = ""  # of the definition that was sent
    deployment: str = ""  # in Marathon
    back: str = ""  # the deployment in Marathon that reverts it
    progress: Json = field(default_factory=dict)
    failure: Json | None = None
    events: list[Json] = field(default_factory=list)
    end: Json | None = None
    replaced: bool = False  # no old instance was left when the rollback began
    outage: bool = False  # and for a time, no new one served
    workers: Json = field(default_factory=dict)  # for each worker that was sent: version and progress
    final: bool = False  # workers are being removed, so it can no longer be rolled back
    move: Json = field(default_factory=dict)  # see data/move_state.py
    canary: Json = field(default_factory=dict)  # see canaries.py
    page_worked: bool = False  # the address answered without an error before the change


def key(app: str) -> str:
    """Return the name of an application's documents: TEAM:NAME."""
    return app.replace("/", ":")
