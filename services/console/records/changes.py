"""Describe the differences between two definitions for people. Pure."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import takewhile
from typing import Any, NamedTuple

from services.console.records.compare import INSTANCES, STRATEGY, Path, flat

_NAMES: Mapping[Path, tuple[str, str]] = {  # setting -> its name in utopia.yaml, unit
    ("container", "docker", "image"): ("image", ""),
    ("cmd",): ("command", ""),
    ("args",): ("command", ""),
    ("cpus",): ("cpu", " cores"),
    ("mem",): ("memory", " MiB"),
    ("disk",): ("disk", " MiB"),
    ("container", "portMappings"): ("port", ""),
    ("healthChecks",): ("health", ""),
    ("constraints",): ("place", ""),
    ("taskKillGracePeriodSeconds",): ("stop", " s"),
    STRATEGY: ("update", ""),
    ("container", "volumes"): ("data", ""),
    ("container", "docker", "parameters"): ("uses", ""),
}
_VARIABLES = "config"  # the name of `env` in utopia.yaml
_LONGEST = 60


class Change(NamedTuple):
    """One line of a plan."""

    name: str
    text: str

    def document(self) -> dict[str, str]:
        """Return it for the API."""
        return self._asdict()


def changes(live: Mapping[str, Any], new: Mapping[str, Any], kept: Collection[Path] = ()) -> list[Change]:
    """Return the differences without the number of instances. `kept`: settings that were changed outside `utopia`."""
    before, after = flat(live), flat(new)
    paths = sorted((before.keys() | after.keys()) - {INSTANCES}, key=_order)
    found = [_change(path, before.get(path), after.get(path)) for path in paths if before.get(path) != after.get(path)]
    for path in kept:
        name, text = _named(path, "changed outside `utopia`, stays; `--overwrite` restores it")
        value = _text(before.get(path)) + _NAMES.get(path, ("", ""))[1]
        found.append(Change(name, f"{text} ({value})" if before.get(path) is not None else text))
    return found


def _order(path: Path) -> tuple[int, Path]:
    known = list(_NAMES)
    return (known.index(path) if path in known else len(known), path)


def _change(path: Path, before: Any, after: Any) -> Change:
    if path == ("container", "docker", "image"):
        return Change("image", images(before, after))
    if path == ("healthChecks",):
        before, after = _check(before), _check(after)
    if path == ("container", "portMappings"):
        before, after = _ports(before), _ports(after)
    if path == STRATEGY:
        return Change("update", "changed")
    unit = _NAMES.get(path, ("", ""))[1]
    if before is None:
        text = f"{_text(after)}{unit} (new)"
    elif after is None:
        text = f"{_text(before)}{unit} -> default" if path[0] not in ("env", "labels") else "removed"
    else:
        long = max(len(_plain(before)), len(_plain(after))) > _LONGEST
        text = _later(before, after) if long else f"{_text(before)} -> {_text(after)}{unit}"
    return Change(*_named(path, text))


def _named(path: Path, text: str) -> tuple[str, str]:
    if path[0] == "env":
        return _VARIABLES, f"{path[1]}  {text}"
    if path[0] == "labels":
        return "labels", f"{path[1]}  {text}"
    return _NAMES.get(path, (path[-1], ""))[0], text


def without_values(documents: Iterable[Mapping[str, str]]) -> list[Mapping[str, str]]:
    """Return changes for people outside the team: which variables changed, but not their values."""
    return [
        {**each, "text": f"{each['text'].partition('  ')[0]}  changed"} if each["name"] == _VARIABLES else each
        for each in documents
    ]


def images(before: str | None, after: str | None) -> str:
    """Return the change of an image. Names of the same repository are not repeated."""
    if not before or not after:
        return _short(after or before or "")
    (old, old_tag), (new, new_tag) = split(before), split(after)
    return f"{old_tag} -> {new_tag}" if old == new and old_tag and new_tag else f"{_short(before)} -> {_short(after)}"


def split(image: str) -> tuple[str, str]:
    """Return the repository and the tag or digest of an image. A digest is shortened, as people read it."""
    name, _, digest = image.partition("@")
    repository, colon, tag = name.rpartition(":")
    if not colon or "/" in tag:  # the colon belongs to the registry's port
        repository, tag = name, ""
    return repository, tag or digest.removeprefix("sha256:")[:12]


def _short(image: str) -> str:
    repository, tag = split(image)
    return f"{repository}:{tag}" if tag else repository


def _check(checks: Sequence[Mapping[str, Any]] | None) -> str | None:
    """Return what a health check does, for example /health every 5 s."""
    if not checks:
        return None
    check = checks[0]
    what = check.get("path") or (check.get("command") or {}).get("value") or "tcp"
    return f"{what} every {check.get('intervalSeconds', 60)} s, {check.get('gracePeriodSeconds', 300)} s to start"


def _ports(mappings: Sequence[Mapping[str, Any]] | None) -> str | None:
    return ", ".join(str(each.get("containerPort", 0)) for each in mappings) if mappings else None


def _later(before: Any, after: Any) -> str:
    """Return two long values, from shortly before their first difference."""
    old, new = _plain(before), _plain(after)
    same = takewhile(lambda pair: pair[0] == pair[1], zip(old, new, strict=False))
    start = max(0, sum(1 for _ in same) - 10)
    dots = "..." if start else ""
    return f"{dots}{_text(old[start:].lstrip())} -> {dots}{_text(new[start:].lstrip())}"


def _plain(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value)


def _text(value: Any) -> str:
    text = _plain(value)
    return text if len(text) <= _LONGEST else text[: _LONGEST - 3] + "..."
