"""Give Salt's API the port of its setting. The usual one, 8000, is also that of the router's API.

It does not follow from the roles: it would return to 8000 when the edge leaves, while the router still listens there.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from bootstrap.topology import component_settings
from bootstrap.topology.model import ADMIN_ROLE, Role

NAME = "salt-api"
SETTING = "artifact-server.salt_api_port"
BESIDE_EDGE = "artifact-server: {salt_api_port: 8001}"
ALLOWED = range(1024, 10000)  # applications have the ports above


def applied(roles: Mapping[str, Role], settings: Any) -> Mapping[str, Role]:
    """Return the role table with the port from `settings`. A rule reports an invalid one."""
    number = component_settings.at(settings, SETTING)
    if not isinstance(number, int) or number not in ALLOWED or ADMIN_ROLE not in roles:
        return roles
    admin = roles[ADMIN_ROLE]
    ports = tuple(replace(port, number=number) if port.name == NAME else port for port in admin.ports)
    return {**roles, ADMIN_ROLE: replace(admin, ports=ports)}
