"""Give the services of a site's role our restarts, although its states are plain Salt.

bootstrap/salt/role_files.py puts `watched` before those states, and `marked` after them. Both learn the files of a
service from its `watch` and `listen`. The pillar's `role_units` has the role of each such service on this node.
"""

import fnmatch
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

Low = Mapping[str, Any]  # one compiled state

__salt__: dict[str, Any]
__opts__: dict[str, Any]
__states__: dict[str, Any]
__pillar__: dict[str, Any]
__context__: dict[str, Any]
__lowstate__: Sequence[Low]
__running__: Mapping[str, Mapping[str, Any]]

HELD = "is left to `bootstrap cluster`, which restarts one node after another"  # see operations/diff/changes.py
_STOPPED = "utopia_stopped_units"  # key in the context of a run
_LARGEST = 1 << 20  # bytes; a larger file is a program, which is not rolled back
_OTHER_UNITS = (".socket", ".timer", ".path", ".mount", ".target")


def watched(name: str) -> dict[str, Any]:
    """Fail if a state of role `name` would restart a service on all nodes. Copy the files that its services use."""
    units = [unit for unit, role in __pillar__["role_units"].items() if role == name]
    own = [low for low in __lowstate__ if _role_of(low["__sls__"]) == name]
    if objections := [text for low in own if (text := _objection(low, name, units))]:
        return _result(name, False, "; ".join(objections))
    for unit in units:
        if __salt__["last_ready.started_at"](unit) == float("inf"):
            __context__.setdefault(_STOPPED, set()).add(unit)
        if not __opts__["test"]:
            _watch(unit)
            if __salt__["last_ready.outdated"](unit) and __salt__["readiness.probe"](name)["ready"]:
                __salt__["last_ready.keep"](unit)
    return _result(name, True, "its services restart one node after another")


def startable(name: str) -> dict[str, Any]:
    """Prepare the start of service `name`. With the configuration of its package, it may have used up its starts."""
    if name.removesuffix(".service") in __context__.get(_STOPPED, ()) and not __opts__["test"]:
        __salt__["units.forget_crashes"](name)
    return _result(name, True, "")


def held(name: str, sls: str) -> dict[str, Any]:
    """Answer for `service.mod_watch` in a state of `sls`. Without a comment, Salt may restart service `name` now."""
    unit, role = name.removesuffix(".service"), _role_of(sls)
    if unit not in __pillar__["role_units"]:
        is_refused = role in __pillar__["role_units"].values() and not unit.endswith(_OTHER_UNITS)
        return _result(name, not is_refused, _unlisted(unit, role) if is_refused else "")
    # Its package has only just started it. It serves no one yet, and later states may need its configuration.
    if unit in __context__.get(_STOPPED, ()):
        return _result(name, True, "")
    return {**_needed(unit), "name": name, "comment": f"the restart {HELD}"}


def marked(name: str) -> dict[str, Any]:
    """Leave a marker if service `name` is older than what it watches."""
    role = __pillar__["role_units"][name]
    results = list(__running__.values())
    if any(each["result"] is False and _role_of(each.get("__sls__") or "") == role for each in results):
        return _result(name, False, f"One or more requisite failed: {role}")  # Salt's words for a consequence
    if not __opts__["test"]:
        _watch(name)  # a folder may have new files
    found: dict[str, Any] = __states__["restart.marked"](name, _files(name))
    if found["changes"] or name in __context__.get(_STOPPED, ()):
        return found
    # Salt skips `mod_watch` after a state with changes of its own, and calls listeners only after this state.
    tags = ("{state}_|-{__id__}_|-{name}_|-{fun}".format_map(low) for low in _triggers(name))
    return _needed(name) if any(__running__.get(tag, {}).get("changes") for tag in tags) else found


def _needed(unit: str) -> dict[str, Any]:
    return dict(__states__["restart.needed"](unit, "a state that it watches changes"))


def _watch(unit: str) -> None:
    small = [path for path in _files(unit) if not Path(path).exists() or Path(path).stat().st_size <= _LARGEST]
    __salt__["last_ready.watch"](unit, small, __pillar__["role_units"][unit])


def _objection(low: Low, role: str, units: Sequence[str]) -> str:
    unit = _restarted_by(low)
    if unit and unit not in __pillar__["role_units"] and not unit.endswith(_OTHER_UNITS) and any(_triggers(unit)):
        return _unlisted(unit, role)
    text = str(low["name"]) if low["state"] == "cmd" else ""
    if low["state"] == "module" and (low["name"] == "service.restart" or "service.restart" in low):
        text = f"systemctl restart {low.get('m_name')} {low.get('service.restart')}"
    for command in re.split(r"[;&|\n]", text):
        words = {word.removesuffix(".service") for word in re.findall(r"[\w@.-]+", command)}
        if words & {"systemctl", "service"} and words & {"restart", "try-restart"} and words & set(units):
            return f"'{low['__id__']}' would restart its service on all nodes at once: use service.running with watch"
    return ""


def _unlisted(unit: str, role: str) -> str:
    return f"{unit} would restart on all nodes at once: add it to `restart` in roles/{role}/role.yaml, or reload it"


def _restarted_by(low: Low) -> str:
    """Return the service that this state restarts after a watched change, or ""."""
    restarts = low["state"] in ("service", "units") and low["fun"] == "running" and not low.get("reload")
    return str(low["name"]).removesuffix(".service") if restarts else ""


def _triggers(unit: str) -> Iterator[Low]:
    """Yield the states whose changes restart a service. Salt has turned each `watch_in` into a `watch`."""
    for service in (low for low in __lowstate__ if _restarted_by(low) == unit):
        wanted = [each for key in ("watch", "watch_any", "listen") for each in service.get(key) or ()]
        for low in __lowstate__:
            if _is_among(low, wanted) or _is_among(service, low.get("listen_in") or ()):
                yield low


def _is_among(low: Low, requisites: Sequence[Any]) -> bool:
    for requisite in requisites:
        for kind, pattern in (requisite if isinstance(requisite, Mapping) else {"id": requisite}).items():
            own = (
                (low["__sls__"], *low.get("__sls_included_from__", ()))
                if kind == "sls"
                else (low["__id__"], low["name"])
            )
            is_named = any(each == pattern or fnmatch.fnmatchcase(str(each), str(pattern)) for each in own)
            if is_named and kind.partition(".")[0] in ("sls", "id", low["state"]):
                return True
    return False


def _files(unit: str) -> list[str]:
    found = [
        Path(path)
        for low in __lowstate__
        if (low["state"], low["fun"], low["name"]) == ("restart", "marked", unit)
        for path in low["files"]
    ]
    for low in _triggers(unit):
        # The service itself writes into a file that its state only creates.
        if low["state"] in ("file", "ini") and low["fun"] != "directory" and low.get("replace") is not False:
            found += Path(low["name"]).rglob("*") if low["fun"] == "recurse" else [Path(low["name"])]
    return sorted({str(path) for path in found if path.is_absolute() and not path.is_dir() and not path.is_symlink()})


def _role_of(sls: str) -> str:
    return sls.partition(".")[0]


def _result(name: str, result: bool, comment: str) -> dict[str, Any]:
    return {"name": name, "result": result, "comment": comment, "changes": {}}
