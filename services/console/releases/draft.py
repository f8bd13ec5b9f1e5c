"""Draft what a request would change. Pure."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, field

from services.console.errors import ConsoleError, Exit
from services.console.platform.marathon import App
from services.console.records.changes import Change
from services.console.records.documents import Json
from services.console.records.facts import Facts
from services.console.releases.request import Request

PATIENCE = 120.0  # seconds without progress, if no release defines it


@dataclass(frozen=True, slots=True, kw_only=True)
class Draft:
    """What would be sent. `definition` is None if only the number of instances changes, or for a restart.

    `release`: fields of the release's record.
    """

    title: str
    changes: Sequence[Change] = ()
    changed: bool = True
    definition: Json | None = None
    instances: int = 1
    routes: list[str] = field(default_factory=list)
    patience: float = PATIENCE
    uses: list[str] = field(default_factory=list)  # applications that this one finds by name
    release: Json = field(default_factory=dict)


def title(facts: Facts) -> str:
    """Return the step between releases. The number of the new one is a guess until it is deployed."""
    if facts.live is None:
        return "first release"
    return f"release {facts.release} -> {next_release(facts)}" if facts.release else f"release {next_release(facts)}"


def next_release(facts: Facts) -> int:
    """Return the number of the next release, if no one else deploys first."""
    return max([release.release for release in facts.releases], default=0) + 1


def scale(request: Request, facts: Facts) -> Draft:
    """Draft another number of instances. Raise ConsoleError."""
    live = existing(facts)
    count = request.instances
    if count is None:
        count = facts.record.file_instances if facts.record else None
    if count is None:
        what = f"no utopia.yaml of {facts.app} is known here; nothing was changed"
        raise ConsoleError(what, status=Exit.INVALID, http=422, next_steps=("utopia scale 3",))
    text = f"{live.wanted} -> {count}" if count != live.wanted else f"{count} (unchanged)"
    return Draft(
        title="",
        changes=[Change("instances", text)],
        changed=count != live.wanted,
        instances=count,
        patience=facts.record.patience if facts.record else PATIENCE,
    )


def restart(facts: Facts) -> Draft:
    """Draft a restart of all instances. Raise ConsoleError."""
    live = existing(facts)
    return Draft(
        title=f"restart of release {facts.release}" if facts.release else "restart",
        changed=live.wanted > 0,
        instances=live.wanted,
        patience=facts.record.patience if facts.record else PATIENCE,
    )


def remove(facts: Facts) -> Draft:
    """Draft the removal of the application. Raise ConsoleError."""
    live = existing(facts)
    changes = [Change("instances", f"{live.wanted} -> 0")] if live.wanted else []
    if facts.record and facts.record.routes:
        changes.append(Change("routes", f"{', '.join(facts.record.routes)} -> none"))
    hosts = " and ".join(sorted({instance.host for instance in live.instances})) or "its host"
    for volume in (live.definition.get("container") or {}).get("volumes") or ():
        if volume.get("hostPath"):
            changes.append(Change("data", f"{volume['hostPath']} stays on {hosts}"))
    return Draft(title="removal", changes=changes, instances=0)


def existing(facts: Facts) -> App:
    """Return the live application. Raise ConsoleError if there is none."""
    if facts.live is None:
        raise ConsoleError(
            f"{facts.app} does not exist here",
            status=Exit.INVALID,
            http=404,
            next_steps=("utopia status   list all applications", "utopia deploy   create this one"),
        )
    return facts.live


def labelled(definition: Json, **labels: str) -> Json:
    """Return the definition with the labels that record the release. Empty ones are left out."""
    own = {key: value for key, value in (definition.get("labels") or {}).items() if key not in labels}
    return {**definition, "labels": {**own, **{key: value for key, value in labels.items() if value}}}


def day(at: float, now: float | None = None) -> str:
    """Return a day for people: today, on Tuesday, on 12 December. In UTC."""
    now = time.time() if now is None else now
    moment = time.gmtime(at)
    if moment[:3] == time.gmtime(now)[:3]:
        return "today"
    return time.strftime("on %A" if now - at < 6 * 86400 else "on %-d %B", moment)
