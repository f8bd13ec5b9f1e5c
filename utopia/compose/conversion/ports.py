"""Convert `ports` and `expose`. Only what Compose publishes becomes public, and never a database."""

from __future__ import annotations

import re
from collections.abc import Sequence

from utopia import names
from utopia.compose.conversion.draft import CHECK, REFUSED, Draft
from utopia.compose.conversion.images import STORE_PORTS
from utopia.compose.project import Port
from utopia.definition.values import TCP_PORTS

INSIDE = "only other applications reach"  # starts the notes about ports that are not published
_WEB = (80, 8080, 3000, 8000, 5000)
_TLS = frozenset({443, 4443, 8443, 9443})
_NOT_HTTP = _TLS | {21, 22, 25, 53, 110, 143, 389, 445, 465, 587, 636, 993, 995, 1025, 1883, 1935, 2222, 5222, 25565}
_DEBUGGERS = frozenset({2345, 5005, 9229, 9230})
_MOST_PORTS = 32


def convert(drafts: Sequence[Draft]) -> None:
    """Set `port`, `ports`, `private` and `tcp`."""
    for draft in (each for each in drafts if not each.runs_once):
        is_used = any(draft in other.uses for other in drafts)
        _convert(draft, is_used=is_used, taken={each.settings.get("tcp") for each in drafts})
    published = {port.published for each in drafts for port in each.service.get("ports", ())}
    for draft in drafts:
        for name, value in draft.settings["config"].items():
            if published.intersection(re.findall(r"//(?:localhost|127\.0\.0\.1):([0-9]+)", value)):
                draft.note(CHECK, f"environment.{name}", "it names localhost; browsers need the address of the route")


def _convert(draft: Draft, *, is_used: bool, taken: set[int | None]) -> None:
    published: list[Port] = [*_behind_proxy(draft), *draft.take("ports", ())]
    declared = [*published, *map(Port, draft.called), *draft.take("expose", ())]
    store = [Port(draft.image.store[0])] if draft.image.store and draft.is_store else []
    every = list(dict.fromkeys(each[:2] for each in (*declared, *store, *draft.image.ports)))
    if len(every) > _MOST_PORTS:
        draft.note(REFUSED, "ports", f"it has {len(every)} ports, and the platform has no ranges")
        published, declared, every = published[:_MOST_PORTS], declared[:_MOST_PORTS], every[:_MOST_PORTS]
    public = [] if store else [each for each in published if _may_be_public(each)]
    # A worker often has the image of a server. A check of that image's port would never pass.
    likely = draft.image.ports if is_used and not draft.service.keys() & {"command", "entrypoint"} else ()
    of_store = [each for each in declared if store and each.target == store[0].target]
    main = next(filter(None, (_main(draft, each) for each in (public, of_store, declared, store, likely))), None)
    is_public = any(each[:2] == (main, "tcp") for each in public)
    others = [each for each in every if each != (main, "tcp")] if declared or store or is_used else []
    draft.settings["port"] = main
    draft.settings["ports"] = {f"{kind}-{port}": port if kind == "tcp" else f"{port}/{kind}" for port, kind in others}
    if main and not is_public:
        draft.settings["private"] = True
    elif main and main in _NOT_HTTP:
        first, last = TCP_PORTS
        tcp = next(each for each in (*range(first + main % 1000, last), *range(first, last)) if each not in taken)
        draft.settings["tcp"] = tcp
        draft.note(CHECK, "ports", f"{main} is not for plain HTTP, so it is published as port {tcp} of the edges")
    if is_used and not every:
        draft.note(CHECK, "expose", "no port is known; if other services call it, add `port` and `private: true`")
    _report(draft, [each for each in published if not (is_public and each[:2] == (main, "tcp"))], public)


def _may_be_public(port: Port) -> bool:
    return not re.fullmatch(r"127\..*|::1", port.address) and port.target not in STORE_PORTS | _DEBUGGERS


def _main(draft: Draft, ports: Sequence[Port]) -> int | None:
    checked = re.findall(r":([0-9]{2,5})", " ".join(draft.service.get("healthcheck", {}).get("test", ())))
    numbers = [each.target for each in ports if each.protocol == "tcp"]
    return min(numbers, key=lambda each: (each in _NOT_HTTP, each not in _WEB, str(each) not in checked), default=None)


def _behind_proxy(draft: Draft) -> list[Port]:
    """Return the port that Traefik publishes. With a middleware, it may have a login, which the edges would lack."""
    labels = {name: value or "" for name, value in draft.service.get("labels", {}).items()}
    address = "127.0.0.1" if any(name.endswith(".middlewares") for name in labels) else ""
    numbers = [value for name, value in labels.items() if re.fullmatch(r"traefik\.http\..*\.server\.port", name)]
    is_on = labels.get("traefik.enable") != "false"
    return [Port(int(each), address=address) for each in numbers if is_on and re.fullmatch(r"[0-9]{1,5}", each)]


def _report(draft: Draft, inside: Sequence[Port], public: Sequence[Port]) -> None:
    """Explain each published port that only other applications reach."""
    groups: dict[tuple[str, str], dict[str, None]] = {}
    for port in inside:
        if port.protocol != "tcp":
            is_all = port in public and all(each.protocol != "tcp" for each in public)
            note = (REFUSED if is_all else CHECK, "the edges publish no UDP")
        elif port not in public:
            note = (CHECK, "from your machine, use `utopia forward`")
        elif port.target in _TLS:
            note = (CHECK, "the edges serve HTTPS themselves")
        else:
            note = (CHECK, "for HTTP, add {route: HOST, port: NUMBER} to `routes`")
        groups.setdefault(note, {})[str(port.target)] = None
    for (kind, advice), numbers in groups.items():
        draft.note(kind, "ports", f"{INSIDE} {names.some(numbers)}: {advice}")
