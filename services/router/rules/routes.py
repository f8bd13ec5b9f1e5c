"""Turn applications, rules and labels into what HAProxy has to do, and list what is wrong with each. Pure.

The first match serves a request: host with path, host, rule about hosts, path of an application's id, other rule.
Each of them has one owner (`owners`). What is refused or not understood is not served by any route.
"""

from __future__ import annotations

import contextlib
import hashlib
import logging
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from services.router.haproxy import counts
from services.router.haproxy.model import Acl, Backend, Listener, Maps, Server, Split, Wanted
from services.router.older import default_paths, inherited
from services.router.rules import canaries, groups
from services.router.rules.claims import Problem, Readings
from services.router.rules.codec import Rule
from services.router.rules.owners import RANK, Claim, owner, settle
from services.router.settings import Settings
from utopia_lib.routes import acl
from utopia_lib.routes.view import App

log = logging.getLogger(__name__)

_Outcome = tuple[dict[str, str], list[Problem]]  # the owners of all places, and the problems of one application


@dataclass(slots=True)
class Routes:
    """What HAProxy has to do, and what is wrong. `names`: the routes of each application, for people.

    `owners`: of all host names, paths, ports and rules. `contested`: of those that several ask for.
    Both also have the records of `inherited` and `default_paths`.
    """

    wanted: Wanted
    problems: list[Problem]
    names: dict[str, list[str]] = field(default_factory=dict)
    owners: dict[str, str] = field(default_factory=dict)
    contested: dict[str, str] = field(default_factory=dict)


def make(
    apps: Mapping[str, App],
    rules: Mapping[str, Rule],
    settings: Settings,
    *,
    servers: Callable[[App, int], tuple[Server, ...]],
    refused: Mapping[str, str],
    kept: Mapping[str, str],
    readings: Readings | None = None,
) -> Routes:
    """Return the routes of all applications.

    `servers` returns the tasks that serve a port. `refused`: texts of rules that HAProxy rejects, each with the reason.
    `kept`: the owners until now. `readings` only saves work.
    """
    problems: list[Problem] = []
    (readings := readings or Readings()).keep(apps)
    claims = _claims(apps, rules, settings, refused, problems, kept=kept, readings=readings)
    settled = settle(claims, kept)
    records = {key: kept[key] for key in {inherited.entry(claim.app.id) for claim in claims if claim.inherited}}
    records |= {} if settings.default_routes else default_paths.remaining(claims, kept)
    problems += [Problem(claim.app.id, claim.source, why) for claim, why in settled.refused]
    problems += [Problem(one, "rule", "there is no such application") for one in sorted(rules.keys() - apps.keys())]
    granted = settled.granted.values()
    texts = [members for members in granted if members[0].kind == "rule"]
    others = [members for members in granted if members[0].kind != "rule"]
    builder = _Builder(servers, canaries.find(apps, settings, []))
    # Rules come last, the oldest first: HAProxy tries them in this order.
    for members in (*sorted(others, key=_by_name), *sorted(texts, key=lambda one: one[0].age)):
        with _alone(members[0].app.id, problems):
            builder.add(members)
    return Routes(builder.wanted(), problems, builder.names, settled.owners | records, settled.contested | records)


def check(
    text: str,
    app: str,
    apps: Mapping[str, App],
    rules: Mapping[str, Rule],
    *,
    settings: Settings,
    kept: Mapping[str, str],
    readings: Readings | None = None,
) -> acl.Parsed:
    """Check a rule before it is stored, and return it. Raises RuleError, also for what another owner has now."""
    parsed = acl.parse(text)
    known = {**{one: App(one) for one in (*rules, app)}, **apps}  # a rule may come before its application
    now = settle(_claims(known, rules, settings, {}, [], kept=kept, readings=readings), kept)
    problems: list[Problem] = []
    others = {key: value for key, value in kept.items() if key != inherited.entry(app)}
    stored = {**rules, app: Rule(app, {"Acl": text})}
    asked = _claims(known, stored, settings, {}, problems, kept=others, readings=readings)
    then = settle(asked, now.owners)
    problems += [Problem(claim.app.id, claim.source, why) for claim, why in then.refused]
    for problem in problems:
        if problem.app == app and problem.source == "rule":
            raise acl.RuleError(problem.message)
    return parsed


def trial(
    app: App,
    text: str,
    apps: Mapping[str, App],
    rules: Mapping[str, Rule],
    *,
    settings: Settings,
    kept: Mapping[str, str],
    readings: Readings | None = None,
) -> list[Problem]:
    """Return the new problems that an application would have with this definition and this rule, or none for ""."""

    def outcome(known: Mapping[str, App], stored: Mapping[str, Rule], owners: Mapping[str, str]) -> _Outcome:
        problems: list[Problem] = []
        settled = settle(_claims(known, stored, settings, {}, problems, kept=kept, readings=readings), owners)
        problems += [Problem(claim.app.id, claim.source, why) for claim, why in settled.refused]
        return settled.owners, [problem for problem in problems if problem.app == app.id]

    known = {**{one: App(one) for one in rules}, **apps}  # a rule may come before its application
    others = {key: rule for key, rule in rules.items() if key != app.id}
    owners, before = outcome(known, rules, kept)
    _, after = outcome({**known, app.id: app}, others | ({app.id: Rule(app.id, {"Acl": text})} if text else {}), owners)
    return [problem for problem in after if problem not in before]


def _claims(
    apps: Mapping[str, App],
    rules: Mapping[str, Rule],
    settings: Settings,
    refused: Mapping[str, str],
    problems: list[Problem],
    *,
    kept: Mapping[str, str],
    readings: Readings | None,
) -> list[Claim]:
    """Return what all applications ask for."""
    readings = readings or Readings()
    claims: list[Claim] = []
    for _, app in sorted(apps.items()):
        if canaries.is_canary(app):
            continue
        with _alone(app.id, problems):
            its = replace(settings, default_routes=True) if default_paths.entry(app.id) in kept else settings
            own = readings.claims(app, rules.get(app.id), its, refused, problems)
            if record := kept.get(inherited.entry(app.id)):
                own, notes = inherited.claims(app, rules.get(app.id), record, own, its)
                problems += notes
            claims += own
    for canary in canaries.find(apps, settings, problems):
        with _alone(canary.app.id, problems):
            claims += canaries.for_testers(canary, claims, settings, problems)
    return claims


@contextlib.contextmanager
def _alone(app: str, problems: list[Problem]) -> Iterator[None]:
    """Make an error a problem of the application on which it happened: the others are routed."""
    try:
        yield
    except Exception as error:
        log.exception("%s", app)
        problems.append(Problem(app, "app", f"not routed, the router failed on it: {error!r}"))


def _by_name(members: list[Claim]) -> tuple[str, int, int, str, str]:
    """Return the key that sorts granted claims. The order decides the names of backends, so it must be stable."""
    first = members[0]
    return first.app.id, first.index, RANK[first.source], first.kind, first.key


class _Builder:
    """Collects backends and what points at them."""

    def __init__(self, servers: Callable[[App, int], tuple[Server, ...]], found: list[canaries.Canary]) -> None:
        self.names: dict[str, list[str]] = {}
        self._servers = servers
        self._backends: dict[str, Backend] = {}
        self._maps: dict[str, dict[str, str]] = {"hosts": {}, "paths": {}, "prefixes": {}}
        self._acls: list[Acl] = []
        self._listeners: list[Listener] = []
        self._canaries = {app.id: canary for canary in found for app in (canary.app, canary.parent)}
        self._splits: dict[str, Split] = {}  # by the parent's backend
        self._shares: dict[str, int] = {}

    def add(self, members: list[Claim]) -> None:
        """Add what one owner was granted: a key, a port or a rule, for one application or for those of a group."""
        members = [claim for claim in members if claim.open]
        if not members:
            return
        first = members[0]
        backend = self._backend(first) if owner(first.app) == first.app.id else self._joined(members)
        if first.kind == "port":
            self._listeners.append(Listener(int(first.key), first.shape.mode, backend, first.app.id, first.address))
        elif first.kind == "rule":
            name = "rule_" + hashlib.sha256(first.key.encode()).hexdigest()[:12]
            early = first.inherited or acl.parse(first.key).of_host  # 0.1.0 tried all rules before the paths of ids
            self._acls.append(Acl(name, first.key, backend, first.app.id, early))
        else:
            self._maps[first.kind][first.key] = backend
        for claim in members:
            self.names.setdefault(claim.app.id, []).append(f":{claim.key}" if claim.kind == "port" else claim.key)

    def wanted(self) -> Wanted:
        """Return all of it."""
        listeners = tuple(sorted(self._listeners, key=lambda one: one.port))
        splits = tuple(split for _, split in sorted(self._splits.items()))
        return Wanted(self._backends, Maps(**self._maps), tuple(self._acls), listeners, splits, self._shares)

    def _backend(self, claim: Claim) -> str:
        """Return the backend of a port; other settings than those of an earlier route make a backend of their own."""
        canary = self._canaries.get(claim.app.id)
        if canary and claim.app is canary.app:  # for testers
            return self._splits[self._backend(replace(claim, app=canary.parent))].new
        suffix = "cluster" if claim.shape.mode == "http" else "tcp"
        name = f"{claim.app.id.replace('/', '::')}-{suffix}" + (f"-{claim.index}" if claim.index else "")
        if claim.shape.redirect:
            name = f"{claim.app.id.replace('/', '::')}-redirect-{hashlib.sha256(claim.key.encode()).hexdigest()[:9]}"
        elif claim.shape.names_prefix:  # the name must not depend on other routes or settings
            name += "-" + hashlib.sha256(claim.shape.strip.encode()).hexdigest()[:6]
        if name in self._backends and self._backends[name].shape != claim.shape:
            name += "-" + hashlib.sha256(repr(claim.shape).encode()).hexdigest()[:6]
        if name not in self._backends:
            servers = () if claim.shape.redirect else self._servers(claim.app, claim.index)
            self._backends[name] = Backend(name, claim.app.id, claim.shape, servers)
            if canary and claim.shape.mode == "http" and not claim.shape.redirect:
                self._split(name, claim, canary)
        return name

    def _split(self, old: str, claim: Claim, canary: canaries.Canary) -> None:
        """Give the canary a backend with the same settings as one of its parent."""
        new, parent, servers = f"{old}-canary", canary.parent.id, self._servers(canary.app, claim.index)
        self._backends[new] = Backend(new, canary.app.id, claim.shape, servers)
        visitors = canary.percent if claim.shape.cookie else 0
        self._splits[old] = Split(parent, old, new, counts.table(parent, canary.release), visitors)
        self._shares[parent] = max(self._shares.get(parent, 0), canary.share(len(servers)))
        for app in (parent, canary.app.id):
            self.names.setdefault(app, [])

    def _joined(self, members: list[Claim]) -> str:
        """Return the backend of a deployment group for one key: it stays while its applications come and go."""
        first = members[0]
        identity = hashlib.sha256(f"{owner(first.app)}\n{first.kind}\n{first.key}".encode()).hexdigest()[:16]
        name = f"group-{identity}-{first.shape.mode}"
        servers = groups.joined([(claim.app, self._servers(claim.app, claim.index)) for claim in members])
        networks = tuple(dict.fromkeys(one for claim in members for one in claim.shape.networks))
        self._backends[name] = Backend(name, first.app.id, replace(first.shape, networks=networks), servers)
        return name
