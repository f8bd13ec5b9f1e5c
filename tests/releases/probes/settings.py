"""Collect settings that a release accepts: topologies, defaults of components, phases, and files of the services."""

from __future__ import annotations

import dataclasses
import importlib
import json
from pathlib import Path
from typing import Any

import yaml
from releases.probes import laptop
from releases.probes.declared import ROOT

from bootstrap.topology import config, plan

GIVEN = yaml.safe_load(Path(__file__).with_name("settings.yaml").read_text())


def accepted() -> dict[str, Any]:
    with laptop.home():
        services = {
            name: json.loads(json.dumps(dataclasses.asdict(service(name, least))).replace(f"{ROOT}/", ""))
            for name, least in GIVEN["services"].items()
        }
        for name, document in services.items():
            service(name, document)
        topologies = _by_folder("pillar/env/*/cluster.yaml")
        topologies["rare-keys"] = topologies["prod"] | GIVEN["rare keys"]
        defaults = _by_folder("salt/*/defaults.yaml")
        topologies["defaults"] = _without_rejected(topologies["small"] | {"settings": defaults})
        own = {
            f"utopia-{name}": {"config": {key: value for key, value in services[name].items() if value is not None}}
            for name in ("scheduler", "router")
        }
        topologies["services"] = _without_rejected(topologies["small"] | {"settings": own})
        phases = {name: [phase.name for phase in plan_of(topologies[name]).phases] for name in topologies}
    return {"topologies": topologies, "phases": phases, "services": services}


def service(name: str, document: Any) -> Any:
    """Return the settings that a service reads from its file."""
    Path("config.json").write_text(json.dumps(document))
    return importlib.import_module(f"services.{name}.settings").load(Path("config.json"))


def errors(document: Any) -> list[Any]:
    return [each for each in config.check(laptop.topology("site", document)).findings if each.severity == "error"]


def plan_of(document: Any) -> Any:
    found = errors(document)
    assert not found, "\n".join(map(str, found))
    return plan.make(config.load(laptop.topology("site", document)))


def _by_folder(pattern: str) -> dict[str, Any]:
    return {path.parent.name: yaml.safe_load(path.read_text()) or {} for path in sorted(ROOT.glob(pattern))}


def _without_rejected(document: Any) -> Any:
    """Remove the settings that the release itself rejects in a topology, such as those that it derives."""
    while found := errors(document):
        *above, last = found[0].keys
        assert above[:1] == ["settings"], str(found[0])
        parent = document
        for key in above:
            parent = parent[key]
        del parent[last]
    return document
