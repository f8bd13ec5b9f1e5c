"""Read the settings of a component: its defaults, and the values of the environment."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import Any

from bootstrap.base import paths
from bootstrap.topology import pure_yaml
from bootstrap.topology.model import Cluster


def of(cluster: Cluster, component: str) -> dict[str, Any]:
    """Return the settings of a component. Mappings are merged key by key, as Salt does on the nodes."""
    for state in cluster.states:
        if state.component == component:
            return dict(state.settings)
    for formula in cluster.formulas:
        if formula.component == component:
            return {"packages": list(formula.packages)}
    return merged(defaults_in(cluster, component), cluster.settings.get(component, {}))


def packages(values: Mapping[str, Any]) -> set[str]:
    """Return the packages that the settings of a component name, for any release of Debian."""
    single = [values["package"]] if "package" in values else []
    return set(single).union(values.get("packages") or (), *values.get("packages_of", {}).values())


def of_all(cluster: Cluster) -> dict[str, dict[str, Any]]:
    """Return the settings of every component. Some read those of a component that the environment does not have."""
    names = (*components(), *(role.name for role in cluster.own_roles))
    return {component: of(cluster, component) for component in names}


def defaults_in(cluster: Cluster, component: str) -> Mapping[str, Any]:
    """Return the defaults of one of our components, or of a role of the site."""
    role = cluster.roles.get(component)
    return role.defaults if role and role.folder else defaults(component)


@cache
def components() -> tuple[str, ...]:
    """Return the components that have settings."""
    return tuple(sorted(path.parent.name for path in paths.SALT.glob("*/defaults.yaml")))


@cache
def defaults(component: str) -> Mapping[str, Any]:
    """Return salt/<component>/defaults.yaml, or {} if there is none."""
    path = paths.SALT / component / "defaults.yaml"
    return pure_yaml.read(path, str(path)).data or {} if path.is_file() else {}


def at(settings: Any, setting: str) -> Any:
    """Return the value of COMPONENT.KEY in `settings`, which may be invalid; "" if there is none."""
    for key in setting.split("."):
        settings = settings.get(key, "") if isinstance(settings, Mapping) else ""
    return settings


def merged(below: Mapping[str, Any], above: Mapping[str, Any]) -> dict[str, Any]:
    """Return `below` with the values of `above`. Mappings are merged key by key."""
    values = dict(below)
    for key, value in above.items():
        both = isinstance(value, Mapping) and isinstance(values.get(key), Mapping)
        values[key] = merged(values[key], value) if both else value
    return values


def written_limits(settings: Mapping[str, Any]) -> list[str]:
    """Return the dotted names of the time limits among the operator's settings. They hold also on a slow machine."""
    names = [key for key in settings if str(key).endswith("_timeout")]
    for key, value in settings.items():
        if isinstance(value, Mapping):
            names += [f"{key}.{name}" for name in written_limits(value)]
    return sorted(names)
