"""Read the settings of utopia.yaml that say how applications call each other."""

from __future__ import annotations

import re
from dataclasses import replace

from utopia.model.definition import calls, values
from utopia.model.definition.application import Application
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError


def port(key: str, item: Item) -> tuple[int, bool]:
    """Return the number of a named port, and whether it is for UDP."""
    number, slash, protocol = item.content.partition("/") if isinstance(item.content, str) else ("", "", "")
    if slash and protocol.lower() not in ("tcp", "udp"):
        raise WrongError("a number, or one with its protocol, such as 53/udp", why="for both, write two entries")
    return values.port(key, Item(item.line, number)), protocol.lower() == "udp"


def caller(item: Item) -> str:
    """Return TEAM or TEAM/NAME."""
    try:
        return values.application(item)
    except WrongError:
        team = str(item).removesuffix("/*")
        fix = team if re.fullmatch(r"[a-z0-9-]+", team) else ""
        raise WrongError("TEAM/NAME, or TEAM for all its applications", fix=fix) from None


def alias(key: str, item: Item) -> str:
    """Return the application that a host name stands for."""
    if not calls.is_host_name(key):
        raise WrongError("a host name of letters, digits, '_', '-' and '.', other than localhost or an address")
    return values.application(item)


def checked(app: Application, top: Section) -> Application:
    """Report settings that contradict each other. Return the application without its own team in the names it uses."""
    own = f"{app.team}/"
    uses = tuple(dict.fromkeys(name.removeprefix(own) for name in app.uses))
    aliases = {host: name.removeprefix(own) for host, name in app.aliases.items()}
    taken = calls.hosts(replace(app, aliases={}))
    for host, name in aliases.items():
        full = calls.full_name(app, name)
        if name not in uses and (uses or not top.has("uses")):  # otherwise `uses` has its own error
            top.section("aliases").reject(host, WrongError(f"{name} in `uses`, too"))
        elif (other := taken.setdefault(host.lower(), full)) != full:
            top.section("aliases").reject(host, WrongError("another host name", why=f"this one leads to {other}"))
    for key in ("routes", "tcp", "edge") if app.private else ():
        if top.has(key):
            top.reject(key, WrongError("no `private`", why="the edges do not serve a private application"))
    return replace(app, uses=uses, aliases=aliases)
