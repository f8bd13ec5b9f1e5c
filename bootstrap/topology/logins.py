"""Derive the logins of the scheduler's and the router's API: their rights, and the secrets with their passwords."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from bootstrap.topology import component_settings, sites
from bootstrap.topology.model import Cluster, Role

MARATHON = "marathon"
COMPONENT = "utopia-services"  # has the setting `logins`
OPERATOR, ROUTER = "operator", "router"  # the platform's own logins
SECRET = "login-"  # noqa: S105 - prefix of the names of secrets: login-NAME
READ, WRITE = "read", "write"


@dataclass(frozen=True, slots=True)
class _Login:
    """`groups`: groups of applications that it belongs to. `may`: read or write."""

    secret: str
    groups: tuple[str, ...] = ()
    may: str = READ


def of_marathon(cluster: Cluster) -> dict[str, Any]:
    """Return the pillar data of the scheduler's logins. `reader`: the login of the routers."""
    reader = ROUTER if _has_rights(cluster) else OPERATOR
    logins = _marathon(cluster)
    return {**_pillar(logins), "reader": {"user": reader, "secret": logins[reader].secret}}


def of_router(cluster: Cluster) -> dict[str, Any]:
    """Return the pillar data of the logins of the router's API."""
    return _pillar(_router(cluster))


def with_secrets(cluster: Cluster, role: Role) -> Role:
    """Return a role whose nodes also receive the secrets of its logins."""
    if role.name == MARATHON:
        logins = _marathon(cluster) if _has_rights(cluster) else {}
        added = [login.secret for login in logins.values()]
    elif role.name == sites.INGRESS:
        logins = _router(cluster) if role.provider == role.default_provider else {}
        added = [of_marathon(cluster)["reader"]["secret"], *(login.secret for login in logins.values())]
    elif role.name == "mesos-agent" and component_settings.of(cluster, role.name)["operator_login"]:
        added = ["mesos-operator"]
    else:
        return role
    return replace(role, secrets=tuple(dict.fromkeys((*role.secrets, *added))))


def _has_rights(cluster: Cluster) -> bool:
    """Return whether the scheduler knows rights. The original Marathon has one login, which may do everything."""
    role = cluster.roles[MARATHON]
    return role.provider == role.default_provider


def _marathon(cluster: Cluster) -> dict[str, _Login]:
    return {
        OPERATOR: _Login("marathon-operator", ("/",), WRITE),
        ROUTER: _Login("marathon-router"),
        **_given(cluster),
    }


def _router(cluster: Cluster) -> dict[str, _Login]:
    return {OPERATOR: _Login("router-api", ("/",), WRITE), **_given(cluster)}


def _given(cluster: Cluster) -> dict[str, _Login]:
    """Return the logins of the topology."""
    found: Mapping[str, Any] = component_settings.of(cluster, COMPONENT)["logins"]
    return {
        name: _Login(f"{SECRET}{name}", tuple(login["groups"]), login.get("may", READ)) for name, login in found.items()
    }


def _pillar(logins: Mapping[str, _Login]) -> dict[str, Any]:
    return {
        "logins": {name: {"groups": list(login.groups), "may": login.may} for name, login in logins.items()},
        "passwords": {name: login.secret for name, login in logins.items()},
    }
