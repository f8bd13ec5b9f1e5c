"""Compare definitions of Marathon: without its defaults, and with the old and the new form of network settings. Pure.

A definition becomes a flat mapping from paths to values: ("env", "CURRENCY") -> "EUR". Equal mappings mean equal
instances, apart from their number.
"""

from __future__ import annotations

from collections.abc import Mapping
from copy import deepcopy
from typing import Any

Json = dict[str, Any]
Path = tuple[str, ...]
Flat = dict[Path, Any]

INSTANCES: Path = ("instances",)
STRATEGY: Path = ("upgradeStrategy",)
OWN = "UTOPIA_"  # labels that records a release; they are no change

_SPLIT = {("env",), ("labels",), ("container",), ("container", "docker")}
_IGNORED = {"id", "version", "versionInfo", "acceptedResourceRoles", "role", "portDefinitions", "ports", "requirePorts"}
_DEFAULTS: Mapping[Path, Any] = {
    ("backoffFactor",): 1.15,
    ("backoffSeconds",): 1,
    ("container", "type"): "DOCKER",
    ("container", "docker", "forcePullImage"): False,
    ("container", "docker", "privileged"): False,
    ("killSelection",): "YOUNGEST_FIRST",
    ("maxLaunchDelaySeconds",): 300,
    ("networks",): [{"mode": "host"}],
    ("unreachableStrategy",): {"inactiveAfterSeconds": 0, "expungeAfterSeconds": 0},
    STRATEGY: {"minimumHealthCapacity": 1, "maximumOverCapacity": 1},
}
_EMPTY: tuple[Any, ...] = (None, "", 0, [], {})
_CHECK: Json = {"gracePeriodSeconds": 300, "intervalSeconds": 60, "timeoutSeconds": 20, "maxConsecutiveFailures": 3}
_CHECK |= {"delaySeconds": 15, "ignoreHttp1xx": False, "ipProtocol": "IPv4"}
_MAPPING = {"hostPort": 0, "protocol": "tcp"}
_MAY_BE_EMPTY = {("env",), ("labels",)}  # FLAG: "" differs from no FLAG


def flat(definition: Mapping[str, Any]) -> Flat:
    """Return the settings of a definition that differ from Marathon's defaults."""
    found: Flat = {}
    _fill(found, (), _new_form(definition))
    return found


def _fill(found: Flat, path: Path, values: Mapping[str, Any]) -> None:
    for key, value in values.items():
        own = (*path, key)
        if own in _SPLIT:
            _fill(found, own, value or {})
        elif (path == () and key in _IGNORED) or (path == ("labels",) and key.startswith(OWN)):
            continue
        elif path in _MAY_BE_EMPTY or not (value in _EMPTY or value == _DEFAULTS.get(own)):
            found[own] = _clean(own, value)


def _clean(path: Path, value: Any) -> Any:
    """Return a value without the defaults in its parts."""
    if path == ("healthChecks",):
        return [_without(check, _CHECK) for check in value]
    if path == ("container", "portMappings"):
        return [_without(mapping, {**_MAPPING, "servicePort": mapping.get("servicePort")}) for mapping in value]
    return value


def _without(document: Mapping[str, Any], defaults: Mapping[str, Any]) -> Json:
    return {key: value for key, value in document.items() if value not in (None, [], {}) and value != defaults.get(key)}


def _new_form(definition: Mapping[str, Any]) -> Json:
    """Move the network settings of Marathon before 1.5 to their new places."""
    made = dict(definition)
    container = dict(made.get("container") or {})
    docker = dict(container.get("docker") or {})
    network, mappings = docker.pop("network", None), docker.pop("portMappings", None)
    if network:
        modes = {"BRIDGE": "container/bridge", "HOST": "host", "USER": "container"}
        made.setdefault("networks", [{"mode": modes.get(network, network)}])
    if mappings:
        container.setdefault("portMappings", mappings)
    if docker:
        container["docker"] = docker
    return {**made, "container": container}


def outside(sent: Mapping[str, Any], live: Mapping[str, Any], new: Mapping[str, Any]) -> list[Path]:
    """Return what was changed since the last release without `utopia`, and not in the file since then.

    `sent`: the definition of the last release. `new`: the one from the file.
    """
    before, now, wanted = flat(sent), flat(live), flat(new)
    return [
        path
        for path in sorted(before.keys() | now.keys())
        if path not in (INSTANCES, STRATEGY)
        and before.get(path) != now.get(path)
        and before.get(path) == wanted.get(path)
    ]


def keep(live: Mapping[str, Any], new: Mapping[str, Any], paths: list[Path]) -> Json:
    """Return the new definition with the live values of these settings."""
    made = deepcopy(dict(new))
    for path in paths:
        source: Any = live
        target: Any = made
        for part in path[:-1]:
            source, target = source.get(part) or {}, target.setdefault(part, {})
        if path[-1] in source:
            target[path[-1]] = source[path[-1]]
        else:
            target.pop(path[-1], None)
    return made
