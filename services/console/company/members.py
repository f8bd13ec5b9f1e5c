"""Turn the provider's claims into a person of the platform. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from services.common.accounts.people import Person, is_name
from services.console.company.refusal import refused
from services.console.settings import CompanyLogin
from utopia.names import is_label


def name(claims: Mapping[str, Any], settings: CompanyLogin) -> str:
    """Return the name in lower case. Of an e-mail address, it is the part before the @. Raise ConsoleError."""
    given = claims.get(settings.name_claim)
    if not isinstance(given, str):
        raise refused(f"the provider has sent no claim {settings.name_claim}, which has the name")
    if settings.name_claim == "email" and claims.get("email_verified") in (False, "false"):
        raise refused("the provider has not verified your e-mail address")
    short = given.partition("@")[0]
    if not short.isascii() or not is_name(short.lower()):  # the lower case of some other letters is ASCII
        raise refused(f"the name {short[:80]!r} does not fit: a name has up to 64 of a-z, 0-9, '.', '_' and '-'")
    return short.lower()


def person(claims: Mapping[str, Any], settings: CompanyLogin) -> Person:
    """Return the person, who may have no team. Raise ConsoleError."""
    given = claims.get(settings.groups_claim)
    groups = [each for each in (given if isinstance(given, list) else [given]) if isinstance(each, str) and each]
    teams = {team for group in groups if is_label(team := _team(group, settings))}
    return Person(name(claims, settings), tuple(sorted(teams)), settings.operators in groups)


def _team(group: str, settings: CompanyLogin) -> str:
    if group in settings.teams:
        return settings.teams[group]
    if settings.team_prefix is None or group == settings.operators or not group.startswith(settings.team_prefix):
        return ""
    return group.removeprefix(settings.team_prefix)
