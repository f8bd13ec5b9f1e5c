"""Read `routes` and `edge` of utopia.yaml: which requests reach the application, and how."""

from __future__ import annotations

import re
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Network

from utopia.model.definition import maintenance, route_options, routes, values
from utopia.model.definition.application import Application, Edge, RouteOptions
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

MOST = 100  # networks, and routes with a path, wildcard or options. The router limits the size of labels
_LONGEST_PATH = 200
_PATH = re.compile(r"(/(?!\.\.?(/|$))[a-z0-9_.~-]+)*", re.ASCII)
_OF_HTTP = ("https_only", "timeout", "http2", "sticky", "compress", "strict_headers", "maintenance")
_ROUTE = "a host name without protocol or port, such as shop.example.com, shop.example.com/api or '*.shop.example.com'"


def route_list(item: Item) -> tuple[str, ...]:
    """Return the routes in small letters, without a slash at their end."""
    names, long = [], set()
    for each in item.content if isinstance(item.content, list) else ():
        if not isinstance(each.content, dict):
            names.append(each)
            continue
        with suppress(KeyError, WrongError):  # `with_route_options` reports it
            long.add(_route(each.content["route"]))
            names.append(each.content["route"])
    short = Item(item.line, names) if isinstance(item.content, list) else item
    try:
        found = values.listed(_route)(short)
    except WrongError as wrong:
        wrong.fix = wrong.fix if short == item else ""  # it would drop the options
        raise
    if twice := [route for route, times in Counter(map(_route, names)).items() if times > 1 and route in long]:
        raise WrongError(f"{twice[0]} only once", why="a route leads to one place")
    if sum(each in long or not routes.is_plain(each) for each in found) > MOST:
        raise WrongError(
            f"at most {MOST} routes with a path or `*`", why="those with options count, too" if long else ""
        )
    return found


def with_route_options(app: Application, top: Section) -> Application:
    """Return the application with the options of the routes that are written as mappings."""
    entries = [(*_options(app, section), section) for section in top.entries("routes")[:MOST]]
    app = replace(app, route_options={route: each for route, each, _ in entries if route and each != RouteOptions()})
    for route, _, section in entries:
        if route_options.is_endless(app, route):
            section.reject("redirect", WrongError("another host name", why="the redirects would never end"))
    return app


def _options(app: Application, section: Section) -> tuple[str, RouteOptions]:
    route = section.take_required("route", _route, "shop.example.com")
    port = section.take("port", partial(_port, app), None)
    found = RouteOptions(
        port=port or "",
        http2=section.take("http2", values.yes, False),
        strip=section.take("strip", values.yes, False),
        redirect=section.take("redirect", _target, ""),
    )
    section.close()
    if found.strip and route and "/" not in route:
        section.reject("strip", WrongError(f"a route with a path, such as {route}/api"))
    if found.redirect and section.has("port"):
        section.reject("port", WrongError("no `redirect`", why="the edge itself answers a redirected request"))
    if section.has("http2") and (port == "" or not section.has("port")):
        section.reject("http2", WrongError("a `port` from `ports`", why="the main port has `edge.http2`"))
    return route, found


def _port(app: Application, item: Item) -> str:
    """Return the name of a port that is given by its name or number. That of `port` is empty."""
    if item.content in (values.MAIN_PORT, str(app.port)):
        return ""
    ports = {name: number for name, number in app.ports.items() if name not in app.udp}
    for name, number in ports.items():
        if item.content in (name, str(number)):
            return name
    why = f"it has {', '.join(ports)}" if ports else "declare it first, for example ports: {admin: 9000}"
    raise WrongError("the name or number of a TCP port in `ports`", why=why)


def _target(item: Item) -> str:
    given = item.content.lower().removesuffix("/") if isinstance(item.content, str) else ""
    if values.is_host_name(given) and ("." in given or given == "localhost"):  # `true` and `301` are no targets
        return given
    why = "the request keeps its protocol, port and path; for HTTPS, set `edge.https_only`"
    raise WrongError("a host name, such as shop.example.com", why=why, fix=given.partition("://")[2])


def edge(top: Section) -> Edge:
    """Return `edge`, with defaults."""
    section = top.section("edge")
    found = Edge(
        https_only=section.take("https_only", values.yes, False),
        timeout=section.take("timeout", values.seconds, None),
        allow=section.take("allow", _networks, ()),
        http2=section.take("http2", values.yes, False),
        sticky=section.take("sticky", values.yes, False),
        compress=section.take("compress", values.yes, False),
        strict_headers=section.take("strict_headers", values.yes, False),
        maintenance=section.take("maintenance", values.yes, False),
        maintenance_page=maintenance.page(section.section("maintenance_page", short="text")),
    )
    section.close()
    if section.is_empty("allow"):  # a list that was commented out must not open the application
        section.reject("allow", WrongError("at least one network", why="to allow all, remove the setting"))
    if found != Edge() and not top.has("port"):
        top.reject("edge", WrongError("`port`, too", why="requests go to this port of the application"))
    for key in _OF_HTTP if top.has("tcp") and not top.has("routes") else ():
        if getattr(found, key):
            why = "it is for HTTP; of `edge`, only `allow` works with `tcp`"
            section.reject(key, WrongError("`routes`, too", why=why))
    return found


def _route(item: Item) -> str:
    given = item.content.lower() if isinstance(item.content, str) else ""
    if _is_route(found := given.removesuffix("/")):
        if found.startswith(routes.WILDCARD) and routes.host(found).count(".") < 2:
            raise WrongError("at least two parts after `*.`, such as '*.shop.example'", why="others need these names")
        return found
    bare = re.sub(r"^(?:https?://)?([^:/]*)(?::(?:80|443)\b)?", r"\1", given).removesuffix("/*").rstrip("/")
    why = "a path has letters, digits and `_ . ~ -`, and includes all below it" if _is_route(routes.host(given)) else ""
    raise WrongError(_ROUTE, why=why, fix=bare if _is_route(bare) and "*" not in bare else "")


def _is_route(text: str) -> bool:
    host = routes.host(text)
    path = text.removeprefix(host)
    name = host.replace("*", "x", 1) if host.startswith(routes.WILDCARD) else host
    return values.is_host_name(name) and len(path) <= _LONGEST_PATH and _PATH.fullmatch(path) is not None


def _networks(item: Item) -> tuple[str, ...]:
    found = values.listed(_network)(item)
    if not 0 < len(found) <= MOST:
        raise WrongError(f"1 to {MOST} networks", why="" if found else "to allow all, remove the setting")
    return found


def _network(item: Item) -> str:
    """Return a network with its length. The edges listen on IPv4 only."""
    given = item.content if isinstance(item.content, str) else ""
    try:
        network = IPv4Network(given, strict=False)
    except ValueError:
        raise WrongError("an IPv4 address or network, for example 10.0.0.0/8") from None
    if str(network.network_address) != given.partition("/")[0]:  # 10.1.2.3/8 may mean one host, or millions
        raise WrongError(f"the first address of the network, {network}, or one address without `/`")
    return str(network)
