"""Lead host names to applications, with the rules of Bamboo's API. One rule can have several host names."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from services.console.errors import AwayError
from services.console.platform.service import Answer, Service
from utopia_lib.model.definition import internal_name
from utopia_lib.model.definition.routes import is_plain

_HOSTS = "hdr(host) -i "


class RouteError(Exception):
    """The router rejects a rule. The text has the reason."""

    @property
    def host(self) -> str:
        """Return the first word. If another application has a host name of the rule, this is that name."""
        return str(self).partition(" ")[0].removesuffix(":")


async def routes(router: Service) -> dict[str, list[str]]:
    """Return Marathon's ids and the host names that lead to them. Raise AwayError.

    Rules that no release has written, for example with a path, have no host names here.
    """
    answer = await router.request("GET", "/api/services")
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise _away(router, answer)
    rules = {app_id: str(rule.get("Acl") or "") for app_id, rule in answer.document.items()}
    return {
        app_id: text.removeprefix(_HOSTS).split() if text.startswith(_HOSTS) else [] for app_id, text in rules.items()
    }


async def served(router: Service) -> dict[str, list[str]]:
    """Return Marathon's ids with the host names, paths and ports that lead to them. Raise AwayError.

    Bamboo only knows its rules.
    """
    answer = await router.request("GET", "/api/routes")
    if answer.status == 404:
        return await routes(router)
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise _away(router, answer)
    return {app_id: list(each["routes"]) for app_id, each in answer.document.items()}


async def reads_labels(router: Service) -> bool:
    """Return whether the edges can apply paths, wildcards and `edge`. Bamboo would ignore them. Raise AwayError."""
    answer = await router.request("GET", "/api/problems")
    if answer.status not in (200, 404):
        raise _away(router, answer)
    return answer.status == 200


async def refused(router: Service, app_id: str, wanted: Sequence[str]) -> dict[str, str]:
    """Return those of an application's routes that do not lead to it, each with the reason. Raise AwayError."""
    have = {route.removesuffix("/") for route in (await served(router)).get(app_id, ())}
    missing = [route for route in wanted if route not in have]
    said = [each["message"] for each in await problems(router) if each["app"] == app_id] if missing else []
    other = said[0] if said else "the edge does not have this route"
    return {
        route: next((text for text in said if text.startswith((f"{route} ", f"{route}:"))), other) for route in missing
    }


async def problems(router: Service) -> list[dict[str, str]]:
    """Return what the router reports: app, source and message. Bamboo has no such list. Raise AwayError."""
    answer = await router.request("GET", "/api/problems")
    if answer.status == 404:
        return []
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise _away(router, answer)
    return list(answer.document["problems"])


async def unreached(router: Service) -> dict[str, dict[str, str]]:
    """Return Marathon's id -> task -> its address, and why this edge cannot connect to it. Raise AwayError.

    Bamboo has no such list.
    """
    answer = await router.request("GET", "/api/unreached")
    if answer.status == 404:
        return {}
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise _away(router, answer)
    return {
        app_id: {each["task"]: f"the edge cannot reach {each['address']} ({each['reason']})" for each in servers}
        for app_id, servers in answer.document.items()
    }


async def set_routes(router: Service, app_id: str, hosts: Sequence[str]) -> None:
    """Lead exactly these host names to the application. Raise RouteError and AwayError.

    Other applications also reach it by its internal name. Paths and wildcards are left out: they are in its labels.
    """
    if hosts:
        answer = await router.request("POST", "/api/services", {"id": app_id, "acl": _rule(app_id, hosts)})
    elif app_id in await routes(router):
        answer = await router.request("DELETE", f"/api/services{app_id}")
    else:
        return
    if answer.status == 400:  # ZooKeeper's errors begin with zk:
        if str(answer.document).startswith("zk:"):
            raise _away(router, answer)
        raise RouteError(str(answer.document))
    if answer.status != 200:
        raise _away(router, answer)


async def objections(router: Service, app_id: str, definition: Mapping[str, Any], hosts: Sequence[str]) -> list[str]:
    """Return what the router would refuse of a definition with these routes. Raise AwayError.

    Bamboo and the router of 0.3.0 cannot be asked.
    """
    rule = _rule(app_id, hosts) if hosts else ""
    answer = await router.request("POST", "/api/checks", {**definition, "acl": rule})
    if answer.status in (404, 405):
        return []
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise _away(router, answer)
    return list(dict.fromkeys(each["message"] for each in answer.document["problems"]))


def _rule(app_id: str, hosts: Sequence[str]) -> str:
    return _HOSTS + " ".join(dict.fromkeys([*filter(is_plain, hosts), internal_name(app_id.strip("/"))]))


def _away(router: Service, answer: Answer) -> AwayError:
    return AwayError(router.name, f"HTTP {answer.status}: {str(answer.document)[:200]}")
