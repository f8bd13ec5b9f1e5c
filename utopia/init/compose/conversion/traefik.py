"""Read the labels for Traefik: the port that it publishes, and what its middlewares do before a request arrives."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from utopia.init.compose.conversion.draft import CHECK, LEFT_OUT, Draft
from utopia.init.compose.project import Json, Port

_ADDRESSES = "a list of addresses"
_GUARDS = {
    **dict.fromkeys(("basicauth", "digestauth"), "a password"),
    **dict.fromkeys(("ipallowlist", "ipwhitelist"), _ADDRESSES),
    "forwardauth": "a login at another service",
}
_ADMITS_ALL = re.compile(
    "addprefix|buffering|circuitbreaker|compress|contenttype|errors|grpcweb|headers|inflightreq|passtlsclientcert"
    "|ratelimit|redirectregex|replacepath(regex)?|retry|stripprefix(regex)?"
)
_TO_HTTPS = "redirectscheme"
_NAMED_REDIRECT = re.compile(r"(redirect|https?|ssl|tls|to|2|force|only|secure|scheme|web|[_-])+(@\w+)?")
_OF_ENTRY_POINT = re.compile(r"entrypoints[._][\w-]+[._]http[._]middlewares[= ](\S+)")


def ports(draft: Draft) -> list[Port]:
    """Return the ports that Traefik publishes."""
    labels = _labels(draft.service)
    numbers = [value for name, value in labels.items() if re.fullmatch(r"traefik\.http\..*\.server\.port", name)]
    valid = [int(each) for each in numbers if re.fullmatch(r"[0-9]{1,5}", each) and 0 < int(each) < 65536]
    return [Port(each, "tcp", "80") for each in valid if _is_on(labels)]


def note_middlewares(draft: Draft) -> bool:
    """Name what the edges do not apply. Return whether that may be a guard, so that the service must stay private."""
    guards: dict[str, str] = {}
    for name, kind in _middlewares(draft):
        if _ADMITS_ALL.fullmatch(kind):
            draft.note(LEFT_OUT, "labels", f"the edges do not apply Traefik's middleware {name} ({kind})")
        elif kind != _TO_HTTPS:
            unknown = f"the unknown kind {kind}" if kind else "not defined in these files"
            guards[f"the middleware {name}"] = _GUARDS.get(kind, f"{unknown}, so perhaps a guard")
    for name, router in _routers(draft.service).items():
        if "clientip(" in router.get("rule", ""):
            guards[f"the rule of {name}"] = _ADDRESSES
    if guards:
        listed = " and ".join(f"{name} ({what})" for name, what in guards.items())
        first = (
            "list the addresses in `edge.allow`"
            if {*guards.values()} == {_ADDRESSES}
            else "check that it has its own login"
        )
        text = f"Traefik applies {listed}, and the edges do not, so it stays private"
        step = "remove `private`" if draft.settings["port"] else "add `port`"
        draft.note(CHECK, "labels", f"{text}. Before you {step}, {first}", is_danger=True)
    return bool(guards)


def _middlewares(draft: Draft) -> Iterator[tuple[str, str]]:
    """Yield the name and kind of each one that its requests pass. Any service can define one."""
    defined: dict[str, dict[str, str]] = {}
    for service in draft.project.services.values():
        for label, value in _labels(service).items():
            if found := re.match(r"traefik\.http\.middlewares\.([^.]+)\.([^.]+)", label):
                defined.setdefault(found[1], {})[found[2]] = value
    routers = list(_routers(draft.service).values())
    waiting = [
        name
        for router in routers
        for name in _names(router.get("middlewares", ""))
        if name in defined or not _leads_to_twin(name, router, routers)
    ]
    waiting += _of_entry_points(draft) if routers or ports(draft) else []
    for name in waiting:  # a chain makes it longer
        for kind, value in defined.get(name, {"": ""}).items():
            if kind == "chain":
                waiting += [each for each in _names(value) if each not in waiting]
            else:
                yield name, kind


def _leads_to_twin(name: str, router: Mapping[str, str], routers: list[dict[str, str]]) -> bool:
    """Return whether a middleware of another file is the redirect to a router with the same rule and TLS."""
    twins = [each for each in routers if each.get("rule") == router.get("rule") and _has_tls(each)]
    return bool(_NAMED_REDIRECT.fullmatch(name) and twins) and not _has_tls(router)


def _has_tls(router: Mapping[str, str]) -> bool:
    return router.get("tls") != "false" and any(key.partition(".")[0] == "tls" for key in router)


def _of_entry_points(draft: Draft) -> Iterator[str]:
    """Yield the middlewares that Traefik's own command or variables put before all routers."""
    for service in draft.project.services.values():
        words = [*(service.get("command") or ()), *map("=".join, service["environment"].items())]
        for listed in _OF_ENTRY_POINT.findall(" ".join(words).lower()):
            yield from _names(listed)


def _routers(service: Json) -> dict[str, dict[str, str]]:
    labels = _labels(service)
    routers: dict[str, dict[str, str]] = {}
    for label, value in labels.items() if _is_on(labels) else ():
        if found := re.fullmatch(r"traefik\.http\.routers\.([^.]+)\.(.+)", label):
            routers.setdefault(found[1], {})[found[2]] = value
    return routers


def _names(listed: str) -> list[str]:
    return [each.strip().removesuffix("@docker") for each in listed.split(",") if each.strip()]


def _labels(service: Json) -> dict[str, str]:
    """Traefik ignores the case of labels."""
    return {name.lower(): (value or "").lower() for name, value in service.get("labels", {}).items()}


def _is_on(labels: Mapping[str, str]) -> bool:
    return labels.get("traefik.enable") not in ("false", "f", "0")
