"""Read the results of a node's states in test mode: what would change, and which services would restart. No I/O."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from bootstrap.health.diagnosis.masks import Masks
from bootstrap.operations.diff import lines

Result = Mapping[str, Any]  # of one state, see on_node.py

_FOLLOWS = "One or more requisite failed"
_SERVICES = ("restart", "readiness", "own_role")  # modules whose states only report on services
_HELD = "the restart is left to"  # see salt/_states/own_role.py
_ATTRIBUTES = ("mode", "user", "group")
_OF_FILES = {
    "file.absent": "would be removed",
    "file.directory": "the folder would be created or corrected",
    "file.symlink": "the link would be set",
}
# Commands that run once, by the start of the name of their mark -> the end of the path that they rewrite.
_INSTALLS = {"mesos-": "/utopia-mesos.list", ".made-of-": "/python/.stamp"}


@dataclass(frozen=True, slots=True)
class Change:
    """`kind`: file, state, restart, reload, drain, unready or failing. `lines`: a file's difference, masked."""

    kind: str
    name: str
    detail: str = ""
    lines: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Drift:
    """What differs on a node. `state`: same, differs, new, dead, unchecked or untouched. `detail`: why."""

    state: str
    changes: tuple[Change, ...] = ()
    detail: str = ""


@dataclass(frozen=True, slots=True)
class Group:
    """Nodes with equal differences."""

    nodes: tuple[str, ...]
    drift: Drift

    def as_json(self) -> dict[str, Any]:
        """Return the group for `--json`."""
        return {"nodes": self.nodes, **asdict(self.drift)}


def groups(drifts: Mapping[str, Drift]) -> list[Group]:
    """Return the nodes with equal differences together, in the order of their first node."""
    found: dict[Drift, list[str]] = {}
    for node, drift in drifts.items():
        found.setdefault(drift, []).append(node)
    return [Group(tuple(nodes), drift) for drift, nodes in found.items()]


def read(results: Sequence[Result], templates: Mapping[str, bytes], masks: Masks) -> list[Change]:
    """Return the changes in the order of the states, then the restarts. `templates`: by their path under salt://."""
    found = []
    for result in results:
        comment = str(result["comment"])
        if result["result"] is False:
            if not comment.startswith(_FOLLOWS):
                found.append(Change("failing", _subject(result, masks), lines.message(comment, masks)))
        elif result["function"] == "readiness.wait" and result["result"] is None:
            found.append(Change("unready", result.get("unit") or result["name"], lines.message(comment, masks)))
        elif _would_change(result) and result["function"].partition(".")[0] not in _SERVICES and _HELD not in comment:
            found.append(_change(result, templates, masks))
    return [*found, *_restarts(results)]


def _would_change(result: Result) -> bool:
    return result["result"] is None or bool(result["changes"] or result.get("download"))


def _change(result: Result, templates: Mapping[str, bytes], masks: Masks) -> Change:
    function, changes = result["function"], result["changes"] or {}
    if function == "units.running" and "restarted" in str(result["comment"]):
        return Change("restart", result["name"], "its files change")
    if function != "file.managed":
        return Change("state", _subject(result, masks), _difference(result, masks))
    if result.get("download") or "newfile" in changes:
        return Change("file", result["name"], "is downloaded" if result.get("download") else "is new")
    detail = ", ".join(f"gets {key} {changes[key]}" for key in _ATTRIBUTES if key in changes)
    if "diff" not in changes:
        return Change("file", result["name"], detail)
    if not result["private"]:
        return Change("file", result["name"], detail, lines.public(changes["diff"], masks))
    source = str(result.get("source", "")).removeprefix("salt://")
    return Change("file", result["name"], detail, lines.private(changes["diff"], _text(templates, source)))


def _subject(result: Result, masks: Masks) -> str:
    """Return what a state is about: a path, a unit, a user. The text of an operator's command may have a secret."""
    module = result["function"].partition(".")[0]
    if module == "pkg":
        return "packages"
    if module in ("cmd", "once"):
        return f'the command "{result["id"]}"'
    return lines.message(str(result["name"] or result["id"]), masks)


def _difference(result: Result, masks: Masks) -> str:
    """Return what would change. Of Salt's changes, only attributes are shown: the rest may be lines of a file."""
    function, changes = result["function"], result["changes"] or {}
    if function == "pkg.installed" and changes:
        return f"{', '.join(sorted(changes))} would be installed"
    if function.startswith(("cmd.", "once.")):
        return "would run"
    if function.startswith("file."):
        own = changes[result["name"]] if isinstance(changes.get(result["name"]), dict) else changes
        attributes = ", ".join(f"gets {key} {own[key]}" for key in _ATTRIBUTES if key in own)
        return attributes or _OF_FILES.get(function, "its content would change")
    return lines.message(" ".join(str(result["comment"]).split()), masks) or "would change"


def _text(templates: Mapping[str, bytes], source: str) -> str:
    return templates.get(source, b"").decode(errors="replace")


def _restarts(results: Sequence[Result]) -> Iterator[Change]:
    written = tuple(_written(results))
    waiting = {
        each["name"] for each in results if each["function"] == "restart.pending" and each["comment"] == "pending"
    }
    for result in results:
        kind = {"restart.marked": "restart", "restart.reloaded": "reload"}.get(result["function"])
        if result["function"] == "own_role.marked" and result["name"] in waiting:
            yield Change("restart", result["name"], "an earlier run left it pending")
        elif result["function"] == "own_role.marked" and result["result"] is None:
            yield Change("restart", result["name"], result["comment"])
        if not kind:
            continue
        if any(path.endswith(written) for path in result["files"]):
            yield Change(kind, result["name"], "its files change")
        elif kind == "restart" and result["name"] in waiting:
            yield Change(kind, result["name"], "an earlier run left it pending")
        elif result["result"] is None:
            yield Change(kind, result["name"], "it is older than its files")


def _written(results: Iterable[Result]) -> Iterator[str]:
    """Yield the ends of the paths that get a new content."""
    for result in filter(_would_change, results):
        changes = result["changes"] or {}
        if result["function"] == "file.managed" and ("diff" in changes or "newfile" in changes):
            yield result["name"]
        elif result["function"] == "pkg.installed":
            yield from (f"/dpkg/info/{package}.list" for package in changes)
        elif result["function"] == "once.run":
            mark = result["mark"].rpartition("/")[2]
            yield from (path for start, path in _INSTALLS.items() if mark.startswith(start))
