"""Turn the provider's claims into a person of the platform. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from services.common.accounts.people import Person, is_name
from services.console.company.refusal import refused
from services.console.errors import ConsoleError
from services.console.settings import CompanyLogin
from utopia.names import is_label

PROOFS = ("email_verified", "xms_edov")  # of an e-mail address. Entra ID has only the second, as an optional claim
_SHOWN = 10  # groups in an error


def name(claims: Mapping[str, Any], settings: CompanyLogin) -> str:
    """Return the name in lower case. Of an e-mail address, it is the part before the @. Raise ConsoleError."""
    given = claims.get(settings.name_claim)
    if not isinstance(given, str):
        raise refused(f"the provider has sent no claim {settings.name_claim}, which has the name")
    if settings.name_claim == "email":
        _check_address(claims)
    short = given.partition("@")[0]
    if not short.isascii() or not is_name(short.lower()):  # the lower case of some other letters is ASCII
        raise refused(f"the name {short[:80]!r} does not fit: a name has up to 64 of a-z, 0-9, '.', '_' and '-'")
    return short.lower()


def is_complete(claims: Mapping[str, Any], settings: CompanyLogin) -> bool:
    """Return whether the claims of an ID token suffice without the user info."""
    lacks_proof = settings.name_claim == "email" and claims.keys().isdisjoint(PROOFS)
    return {settings.name_claim, settings.groups_claim} <= claims.keys() and not lacks_proof


def merged(token: Mapping[str, Any], info: Mapping[str, Any]) -> dict[str, Any]:
    """Return the claims of the ID token, completed by the user info. A proof counts only for the address beside it."""
    address = token.get("email", info.get("email"))
    return {
        key: value
        for source in (info, token)
        for key, value in source.items()
        if key not in PROOFS or source.get("email") == address
    }


def person(claims: Mapping[str, Any], settings: CompanyLogin) -> Person:
    """Return the person, who may have no team. Raise ConsoleError."""
    groups = _groups(claims, settings)
    teams = {team for group in groups if is_label(team := _team(group, settings))}
    return Person(name(claims, settings), tuple(sorted(teams)), settings.operators in groups)


def no_team(claims: Mapping[str, Any], settings: CompanyLogin) -> ConsoleError:
    """Return the error for a person without a team. It names the groups, so an operator sees a wrong setting."""
    groups = _groups(claims, settings)
    some = ", ".join(repr(group[:80]) for group in groups[:_SHOWN]) + (", ..." if groups[_SHOWN:] else "")
    sent = f"the provider has sent {some or 'none'} in the claim {settings.groups_claim}"
    cause = f"no group of {name(claims, settings)} is a team of this platform: {sent}"
    return refused(cause, "ask to join the group of your team")


def _groups(claims: Mapping[str, Any], settings: CompanyLogin) -> list[str]:
    given = claims.get(settings.groups_claim)
    return [each for each in (given if isinstance(given, list) else [given]) if isinstance(each, str) and each]


def _check_address(claims: Mapping[str, Any]) -> None:
    """Many providers let people enter any address. With it, they could take a name before its owner's first login."""
    proofs = [claims[each] for each in PROOFS if each in claims]
    if not proofs:
        step = "operators can set login.name_claim to preferred_username, or let the provider send one of these claims"
        raise refused(f"the provider sends neither {' nor '.join(PROOFS)}, so your address may be anyone's", step)
    if not all(proof in (True, "true", "1") for proof in proofs):
        raise refused("the provider has not verified your e-mail address")


def _team(group: str, settings: CompanyLogin) -> str:
    if group in settings.teams:
        return settings.teams[group]
    if settings.team_prefix is None or group == settings.operators or not group.startswith(settings.team_prefix):
        return ""
    return group.removeprefix(settings.team_prefix)
