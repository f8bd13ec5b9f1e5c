"""Know where Entra ID differs from other providers. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from services.console.settings import CompanyLogin

_ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_USER_INFO = "/oidc/userinfo"  # at Microsoft Graph, whose host differs between clouds


def lasting_id(claims: Mapping[str, Any]) -> str:
    """Return the person's id in the tenant, or "" for other providers. `sub` changes with the console's client_id."""
    tenant, person = str(claims.get("tid")), str(claims.get("oid"))
    return person if _ID.fullmatch(tenant) and _ID.fullmatch(person) and tenant in claims["iss"].split("/") else ""


def withholds_groups(claims: Mapping[str, Any], settings: CompanyLogin) -> bool:
    """Return whether the claims only refer to the groups, as for a person who has more than 200."""
    elsewhere = claims.get("_claim_names")
    return settings.groups_claim not in claims and isinstance(elsewhere, dict) and settings.groups_claim in elsewhere


def groups_address(user_info: str, settings: CompanyLogin) -> str:
    """Return where Graph lists the person's groups, or "" if that cannot help: it shows only their ids."""
    named = [group for group in (*settings.teams, settings.operators) if group]
    if not user_info.endswith(_USER_INFO) or not named or not all(map(_ID.fullmatch, named)):
        return ""
    return f"{user_info.removesuffix(_USER_INFO)}/v1.0/me/transitiveMemberOf?$select=id&$top=999"
