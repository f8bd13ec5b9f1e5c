"""Read a request that sets and removes secrets. Errors never repeat a text that could be a value."""

from __future__ import annotations

import base64
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from services.scheduler.definitions import reading
from services.scheduler.definitions.errors import INVALID_OBJECT, Problems, not_valid
from services.scheduler.definitions.rules_secrets import MOST_SECRETS, NAME, NAME_RULE
from services.scheduler.definitions.shapes import anything, array, boolean, integer, mapping, record, string

MOST_VALUE = 64 * 1024  # bytes
MOST_BYTES = 256 * 1024  # of all values of an application
_REVISION = integer(least=1, most=999_999_999)
_FIELDS = {
    "set": anything,
    "unset": anything,
    "by": string(most=200),
    "keep": mapping(array(_REVISION, most=1000)),
    "forget": array(anything, most=MOST_SECRETS),
    "revert": mapping(_REVISION),
    "if_missing": boolean,
}


@dataclass(frozen=True, slots=True)
class Change:
    """`by`: who asks for it. Its repr has no values.

    `keep`: the revisions that releases name, the most important first. A secret without an entry loses its former
    values when it is set. `forget`: deletes former values. `revert`: deletes those after a revision.
    `if_missing`: a secret that has a value keeps it.
    """

    by: str
    values: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    unset: tuple[str, ...] = ()
    keep: Mapping[str, Sequence[int]] = field(default_factory=dict)
    forget: tuple[str, ...] = ()
    revert: Mapping[str, int] = field(default_factory=dict)
    if_missing: bool = False


def parse(document: object, login: str) -> Change:
    """Return the change; without `by`, it is by the `login`. Raise InvalidDefinition with all errors."""
    clean = reading.shaped(document, record(_FIELDS))
    given, unset = clean.get("set", {}), clean.get("unset", [])
    forget, revert = clean.get("forget", []), clean.get("revert", {})
    if not isinstance(given, dict) or not isinstance(unset, list) or not (given or unset or forget or revert):
        raise not_valid("", 'expected {"set": {NAME: VALUE in base64}}, {"unset": [NAME]}, or both')
    if max(len(given), len(unset), len(revert)) > MOST_SECRETS:
        raise not_valid("", f"an application can have at most {MOST_SECRETS} secrets")
    problems = Problems()
    values = {}
    for index, (name, text) in enumerate(given.items()):
        if _is_name(name, f"/set/keys({index})", problems):
            values[name] = _value(text, f"/set/{name}", problems)
    for index, name in enumerate(unset):
        if _is_name(name, f"/unset({index})", problems) and name in given:
            problems.add(f"/unset({index})", f"{name} is also in set")
    for path, names in (("/forget", forget), ("/revert/keys", revert)):
        for index, name in enumerate(names):
            _is_name(name, f"{path}({index})", problems)
    if sum(map(bool, (given or unset, forget, revert))) > 1:
        problems.add("", "forget and revert each need a request of their own")
    problems.raise_as(INVALID_OBJECT)
    return Change(
        clean.get("by") or login,
        values,
        tuple(dict.fromkeys(unset)),
        clean.get("keep", {}),
        tuple(forget),
        revert,
        clean.get("if_missing", False),
    )


def _is_name(name: object, path: str, problems: Problems) -> bool:
    fits = isinstance(name, str) and re.fullmatch(NAME, name) is not None
    if not fits:
        problems.add(path, f"a name has {NAME_RULE}")
    return fits


def _value(text: str, path: str, problems: Problems) -> bytes:
    try:
        value = base64.b64decode(text, validate=True)
    except (ValueError, TypeError):
        problems.add(path, "the value must be written in base64")
        return b""
    if not 0 < len(value) <= MOST_VALUE:
        problems.add(path, f"the value must have 1 to {MOST_VALUE} bytes, but has {len(value)}")
    return value
