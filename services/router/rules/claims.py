"""Find the ways in which one application wants to be reached, from its rule, labels, environment and id. Pure."""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from services.router.haproxy.model import NAME, PLAIN, Shape
from services.router.rules import labels
from services.router.rules.codec import Rule
from services.router.rules.labels import plain_address
from services.router.rules.owners import Claim, Kind, Source
from services.router.rules.ways import Way
from services.router.settings import Settings
from utopia_lib.model.definition import routes
from utopia_lib.routes import acl
from utopia_lib.routes.values import tcp_port
from utopia_lib.routes.view import App

MOST_PROBLEMS = 20  # of the labels of one application
APP_ID = re.compile(r"(/[a-z0-9][a-z0-9.-]*)+|/")


@dataclass(frozen=True, slots=True)
class Problem:
    """`source`: "rule", "labels", "app", "task", "certificate" or "haproxy"."""

    app: str
    source: str
    message: str


class Readings:
    """Remembers what each application asks for. Every plan, rule and task needs the claims of all, and changes one."""

    def __init__(self) -> None:
        self._known: dict[str, tuple[object, list[Claim], list[Problem]]] = {}

    def claims(
        self, app: App, rule: Rule | None, settings: Settings, refused: Mapping[str, str], problems: list[Problem]
    ) -> list[Claim]:
        """Return `Reader.claims`. Read only if an argument differs from the last time."""
        given = (app, rule, settings, dict(refused))
        if app.id not in self._known or self._known[app.id][0] != given:
            found: list[Problem] = []
            self._known[app.id] = given, Reader(app, settings, found).claims(rule, refused), found
        _, claims, found = self._known[app.id]
        problems += found
        return list(claims)

    def keep(self, apps: Container[str]) -> None:
        """Forget all other applications."""
        self._known = {app: each for app, each in self._known.items() if app in apps}


class Reader:
    """Reads what one application asks for. An application that is refused anything gets no default path."""

    def __init__(self, app: App, settings: Settings, problems: list[Problem]) -> None:
        self._app = app
        self._settings = settings
        self._problems = problems

    def claims(self, rule: Rule | None, refused: Mapping[str, str]) -> list[Claim]:
        """Return the claims; problems go to the list. `refused`: texts of rules that HAProxy rejects."""
        app = self._app
        if not self.has_usable_id():
            return []
        found = labels.read(app, self._settings.groups)
        number, wrong = tcp_port(app.env)
        for message in (*found.problems, *wrong)[:MOST_PROBLEMS]:
            self._problem("labels", message)
        claims = [claim for port in found.ports for claim in self._port(port)]
        claims += [replace(self._site(site, 0, PLAIN), open=False) for site in found.held]
        # Everything that leads to the first port has the restrictions of its labels.
        first = next((port.shape for port in found.ports if port.index == 0), PLAIN)
        web = first if first.mode == "http" else Shape(networks=first.networks)
        tcp = first if first.mode == "tcp" else Shape("tcp", "roundrobin", networks=first.networks)
        others = self._rule(rule, web, refused) if rule else []
        # During a deployment, the rule still has a host name that now has options.
        others = [claim for claim in others if not any(claim.key in port.options for port in found.ports)]
        others += self._listen(number, 0, tcp, "*") if number else []
        claims += [replace(claim, open=not found.closed) for claim in others]
        has_port = app.service_ports or app.mappings or any(task.ports for task in app.tasks)
        asked = rule or number or wrong or any(port.asks for port in found.ports)
        if found.default and has_port and not asked and self._settings.default_routes and app.id != "/":
            claims.append(self._claim("prefixes", f"{app.id}/", 0, web, "app"))
        return list(self.permitted(claims))

    def has_usable_id(self) -> bool:
        """Return whether backends can be named after it. If not, that is a problem."""
        if APP_ID.fullmatch(self._app.id) and NAME.fullmatch(self._app.id.replace("/", "::") + "-cluster-000-000000"):
            return True
        self._problem("app", "its id cannot be the name of a backend")
        return False

    def _problem(self, source: str, message: str) -> None:
        self._problems.append(Problem(self._app.id, source, message))

    def permitted(self, claims: Iterable[Claim]) -> Iterator[Claim]:
        """Yield the claims without hosts that are reserved for others."""
        for claim in claims:
            holder = None
            if claim.kind in ("hosts", "paths"):
                host = claim.key.partition("/")[0]
                holder = "the edge" if plain_address(host) else self._reserved_for(host)
            if holder:
                self._problem(claim.source, f"{claim.place} belongs to {holder}")
            else:
                yield claim

    def _reserved_for(self, host: str) -> str | None:
        """Return who alone may have the host, or one of the names that a wildcard covers."""
        settings, names = self._settings, [host]
        if host.startswith(routes.WILDCARD):
            reserved = (*settings.domains, *(name for route in settings.fixed_routes.values() for name in route.hosts))
            names += [name for name in reserved if routes.wildcard_of(name) == host]
        return next(filter(None, (settings.reserved_for(name, self._app.id) for name in names)), None)

    def _claim(self, kind: Kind, key: str, index: int, shape: Shape, source: Source = "labels") -> Claim:
        return Claim(self._app, kind, key, index, shape, source)

    def _site(self, site: str, index: int, shape: Shape) -> Claim:
        return self._claim("paths" if "/" in site else "hosts", site, index, shape)

    def _rule(self, rule: Rule, shape: Shape, refused: Mapping[str, str]) -> list[Claim]:
        try:
            parsed = acl.parse(rule.acl)
        except acl.RuleError as error:
            self._problem("rule", str(error))
            return []
        reason = f"HAProxy refuses it: {refused[parsed.text]}" if parsed.text in refused else acl.captures(parsed)
        if hosts := acl.matching(parsed, self._settings.domain_samples):
            reason = f"it would also match {hosts[0]}; in a reserved domain, rules must name exact hosts"
        if reason:
            self._problem("rule", reason)
            return []
        kind: Kind = "hosts" if parsed.hosts else "rule"
        claims = [self._claim(kind, key, 0, shape, "rule") for key in parsed.hosts or (parsed.text,)]
        return [replace(claim, since=rule.since) for claim in claims]

    def _port(self, port: labels.Port) -> list[Claim]:
        number, index = port.port, port.index
        implied = self._settings.service_ports or (port.shape.mode == "tcp" and port.asks)
        if number is None and implied and port.routes is None and index < len(self._app.service_ports):
            number = self._app.service_ports[index]
        if port.tls:
            number = None
        claims = self._listen(number, index, port.shape, port.address) if number else []
        if port.shape.mode == "tcp":
            if port.asks and not number:
                self._problem("labels", f"HAPROXY_{index}_PORT: a TCP service needs a port")
            return claims
        for site in port.sites:
            way = port.options.get(site) or Way(index, port.shape)
            claims.append(self._site(site, way.index, way.shape))
        if not port.hosts and port.port is None:
            claims += [self._claim("prefixes", path, index, port.shape) for path in port.paths]
        return claims

    def _listen(self, port: int, index: int, shape: Shape, address: str) -> list[Claim]:
        low, high = self._settings.tcp_ports
        if port in self._settings.platform_ports:
            self._problem("labels", f"port {port} is not available: a service of the platform has it on an edge")
            return []
        if port in self._settings.reserved_ports or not low <= port <= high:
            self._problem("labels", f"port {port} is not available: {low} to {high} are, but the router's own")
            return []
        return [replace(self._claim("port", str(port), index, shape), address=address)]
