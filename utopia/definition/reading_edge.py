"""Read `routes` and `edge` of utopia.yaml: which requests reach the application, and how."""

from __future__ import annotations

import re
from ipaddress import IPv4Network

from utopia.definition import routes, values
from utopia.definition.application import Edge
from utopia.definition.items import Item
from utopia.definition.section import Section
from utopia.definition.values import WrongError

MOST = 100  # networks, and routes with a path or wildcard. The router limits the size of labels
_LONGEST_PATH = 200
_PATH = re.compile(r"(/(?!\.\.?(/|$))[a-z0-9_.~-]+)*", re.ASCII)
_OF_HTTP = ("https_only", "timeout", "http2")
_ROUTE = "a host name without protocol or port, such as shop.example.com, shop.example.com/api or '*.shop.example.com'"


def route_list(item: Item) -> tuple[str, ...]:
    """Return the routes in small letters, without a slash at their end."""
    found = values.listed(_route)(item)
    if sum(not routes.is_plain(each) for each in found) > MOST:
        raise WrongError(f"at most {MOST} routes with a path or `*`")
    return found


def edge(top: Section) -> Edge:
    """Return `edge`, with defaults."""
    section = top.section("edge")
    found = Edge(
        https_only=section.take("https_only", values.yes, False),
        timeout=section.take("timeout", values.seconds, None),
        allow=section.take("allow", _networks, ()),
        http2=section.take("http2", values.yes, False),
    )
    section.close()
    if section.is_empty("allow"):  # a list that was commented out must not open the application
        section.reject("allow", WrongError("at least one network", why="to allow all, remove the setting"))
    if found != Edge() and not top.has("port"):
        top.reject("edge", WrongError("`port`, too", why="requests go to this port of the application"))
    for key in _OF_HTTP if top.has("tcp") else ():
        if getattr(found, key):
            section.reject(key, WrongError("no `tcp`", why="it is for HTTP; of `edge`, only `allow` works with `tcp`"))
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
