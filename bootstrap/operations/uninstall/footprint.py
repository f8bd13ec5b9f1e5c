"""Derive the order for the hosts from footprint.yaml, each component.yaml and the topology.

The order names every component. A host may have had other roles before, so it finds out itself which ones it has.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from bootstrap.base import paths
from bootstrap.operations.uninstall.on_host.order import Component, Folder, Kept, Order, Part
from bootstrap.preflight import shared
from bootstrap.topology import component_facts, component_settings, pure_yaml, registry, role_table
from bootstrap.topology.model import Cluster

_CHOICE = re.compile(r"\{([^{}]*)\}")


@cache
def table() -> dict[str, Any]:
    """Return footprint.yaml, with the rows and packages of all components."""
    common = pure_yaml.values(Path(__file__).with_name("footprint.yaml").read_text(encoding="utf-8"))
    return {
        "platform": common["platform"],
        "components": common["components"] | component_facts.section("footprint"),
        "packages": {name: row for rows in component_facts.section("packages").values() for name, row in rows.items()},
    }


def order(cluster: Cluster, *, data: bool = False, backups: bool = False) -> Order:
    """Return what the hosts must know. `data`, `backups`: delete these too."""
    settings, rows = component_settings.of_all(cluster), table()["components"]
    names = sorted({*rows, *(path.parent.name for path in paths.SALT.glob("*/init.sls"))})
    pull = registry.of(cluster).get("pull")
    return Order(
        platform=_part(table()["platform"]),
        signs=table()["platform"]["signs"],
        components={name: _component(name, rows.get(name, {})) for name in names},
        folders=[folder for name, row in rows.items() for folder in _folders(name, row, settings)],
        kept=[
            *_kept("data", "", table()["platform"], settings, delete=data),
            *_kept("backups", "", table()["platform"], settings, delete=backups),
            *(each for name, row in rows.items() for each in _kept("data", name, row, settings, delete=data)),
            *(each for name, row in rows.items() for each in _kept("backups", name, row, settings, delete=backups)),
        ],
        packages={name: _part(table()["packages"].get(name, {})) for name in sorted(_packages(settings))},
        docker_keys=["dns", "dns-opts", *settings["docker"]["config"]],
        name_server=settings["container-names"]["address"],
        images=["utopia/task:*", *([f"{pull}/*"] if pull else [])],
        kept_images=settings["docker"]["images"]["keep"],
        # An operator may work on one of the hosts.
        spared=[str(paths.state_path(cluster.env).resolve()), str(cluster.path.resolve().parent)],
    )


def expanded(patterns: Iterable[str]) -> list[str]:
    """Return the patterns with each {a,b} written out."""
    found = []
    for pattern in patterns:
        if choice := _CHOICE.search(pattern):
            found += expanded(pattern.replace(choice[0], word, 1) for word in choice[1].split(","))
        else:
            found.append(pattern)
    return found


def _part(row: Mapping[str, Any]) -> Part:
    return Part(paths=expanded(row.get("paths", ())), users=row.get("users", []))


def _component(name: str, row: Mapping[str, Any]) -> Component:
    entry = shared.table().get(name, {})
    others = {f"{unit}.service" for each in shared.table().values() for unit in each.get("units", ())}
    shipped = component_facts.unit_files(name)
    listed = [f"{unit}.service" for unit in entry.get("units", ())]
    return Component(
        **_part(row),
        signs=row.get("signs", []),
        own_units=[unit for unit in shipped if unit not in others],
        # It also lists the unit of the role's other provider.
        shared_units=[unit for unit in listed if unit in shipped or not any(paths.SALT.glob(f"*/files/{unit}"))],
        written_units=shipped,
        started_units=row.get("units", []),
        replaced=entry.get("replaced", []),
        beside=entry.get("beside", []),
        folder=entry.get("folder", ""),
    )


def _folders(name: str, row: Mapping[str, Any], settings: Mapping[str, Any]) -> Iterator[Folder]:
    described = {key: facts for role in role_table.shipped().values() for key, facts in role.folders.items()}
    for setting, entries in row.get("folders", {}).items():
        default = component_settings.at(component_settings.defaults(name), setting)
        override = described.get(f"{name}.{setting}", {}).get("overridden_by", "").removeprefix("config.")
        for value in (component_settings.at(settings[name], setting), settings[name].get("config", {}).get(override)):
            if path := _absolute(value):
                # Operators put their own certificates into that folder of HAProxy.
                yield Folder(path=path, entries=expanded(entries), whole=path == default and name != "haproxy")


def _kept(kind: str, name: str, row: Mapping[str, Any], settings: Mapping[str, Any], *, delete: bool) -> Iterator[Kept]:
    places: dict[str, list[str]] = {}
    for pattern in expanded(row.get(kind, ())):
        setting, _, entry = pattern.partition("/")
        if not setting and kind == "backups":  # the entries of a repository
            places.setdefault(posixpath.dirname(pattern), []).append(posixpath.basename(pattern))
        elif not setting:
            places[pattern] = []
        elif folder := _absolute(component_settings.at(settings[name], setting)):
            places.setdefault(folder, []).append(entry)
    for path, entries in places.items():
        yield Kept(path=path, entries=entries, kind=kind, component=name, delete=delete)


def _absolute(value: object) -> str:
    """Return a setting if it is a folder of the host. A destination may also be a server."""
    return posixpath.normpath(value) if isinstance(value, str) and re.match(r"/[^/]", value) else ""


def _packages(settings: Mapping[str, Any]) -> set[str]:
    found = set(table()["packages"])
    for name, chosen in settings.items():
        for values in (chosen, component_settings.defaults(name)):
            found.update(component_settings.packages(values))
    return found
