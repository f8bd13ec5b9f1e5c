"""Find the canaries, and their shares of the requests. Pure.

Only its id says whose canary an application is. So whoever can create one can also change the application itself.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from reprlib import repr as shown

from services.router.haproxy.model import HOST
from services.router.rules.claims import Problem, Reader
from services.router.rules.owners import Claim, owner
from services.router.settings import Settings
from utopia_lib.base.numbers import whole
from utopia_lib.model.definition import canaries, labels
from utopia_lib.routes.view import App

_SUFFIX = f".{canaries.PROCESS}"
_RELEASE = "UTOPIA_RELEASE"
_MOST_HOSTS = 10


@dataclass(frozen=True, slots=True)
class Canary:
    """`app` runs the new release of `parent`."""

    app: App
    parent: App
    percent: int

    @property
    def release(self) -> str:
        return self.app.labels.get(_RELEASE, "")

    def share(self, serving: int) -> int:
        """Return how many of 10,000 requests it gets. Missing instances must not overload those that serve."""
        is_promoted = self.release and self.release == self.parent.labels.get(_RELEASE)
        percent = self.percent or (100 if is_promoted else 0)
        return 100 * percent * min(serving, self.app.instances) // max(1, self.app.instances)


def is_canary(app: App) -> bool:
    """Return whether it asks to be one. It then has no routes of its own."""
    return app.id.endswith(_SUFFIX) and app.id.count("/") > 1 and labels.CANARY in app.labels


def find(apps: Mapping[str, App], settings: Settings, problems: list[Problem]) -> list[Canary]:
    """Return the canaries that can get requests. Add to `problems` why the others cannot."""
    found = []
    for app in filter(is_canary, apps.values()):
        parent, percent = apps.get(app.id.removesuffix(_SUFFIX)), whole(app.labels[labels.CANARY], 0, 100)
        if percent is None:
            wrong = f"{labels.CANARY}: {shown(app.labels[labels.CANARY])} is not a number from 0 to 100"
            problems.append(Problem(app.id, "labels", wrong))
        elif parent is None or is_canary(parent):
            problems.append(Problem(app.id, "app", f"there is no application {app.id.removesuffix(_SUFFIX)}"))
        elif (owner(app), owner(parent)) != (app.id, parent.id):
            problems.append(Problem(app.id, "labels", "a deployment group cannot have a canary"))
        elif Reader(app, settings, problems).has_usable_id():
            found.append(Canary(app, parent, percent))
    return sorted(found, key=lambda canary: canary.app.id)


def for_testers(canary: Canary, claims: Iterable[Claim], settings: Settings, problems: list[Problem]) -> list[Claim]:
    """Return the claims of the testers' host names: the parent's public paths, each with its restrictions."""
    hosts = canary.app.labels.get(labels.CANARY_HOST, "").lower().split()
    if len(hosts) > _MOST_HOSTS or not all(map(HOST.fullmatch, hosts)):
        problems.append(Problem(canary.app.id, "labels", f"{labels.CANARY_HOST}: not up to {_MOST_HOSTS} host names"))
        return []
    internal = {".".join(reversed(canary.parent.id[1:].split("/")))} - set(settings.public_names)
    sites = [claim for claim in claims if claim.app.id == canary.parent.id and claim.kind in ("hosts", "paths")]
    by_path: dict[str, Claim] = {}
    for claim in sorted(sites, key=lambda one: one.index):
        if claim.open and not claim.shape.redirect and claim.key not in internal:
            by_path.setdefault("".join(claim.key.partition("/")[1:]), claim)
    wanted = (
        replace(claim, app=canary.app, key=host + path, source="labels", since="", inherited=False)
        for host in hosts
        for path, claim in by_path.items()
    )
    return list(Reader(canary.app, settings, problems).permitted(wanted))
