"""Accept the settings, phases and JSON keys of older releases, in every environment."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

from bootstrap.topology.finding import FileFinding, Keys
from bootstrap.topology.older.defaults import section, set_default

# A phase that does nothing now -> the phases that followed it, for `--from`.
PHASES: Mapping[str, tuple[str, ...]] = {"seal": ("smoke", "verify")}
_WAITED = (
    *("alertmanager", "artifact-server", "bamboo", "docker", "elasticsearch-exporter", "fluentd", "fluentd-aggregator"),
    *("haproxy", "marathon", "mesos-agent", "mesos-master", "newrelic-infra", "node-exporter", "prometheus", "rsyslog"),
    *("utopia-exporter", "utopia-router", "utopia-scheduler", "zookeeper"),
)
_FULL_BUFFER = "when the buffer is full, reading waits; rsyslog.buffer_megabytes makes it larger"
_FLUENTD = "fluent-package before 6.0.4 cannot read Docker's logs, so the default version is used"
_WITHOUT_EFFECT: Mapping[tuple[str, str], str] = {
    **{(component, "ready_timeout"): "every service has 300 s to become ready" for component in _WAITED},
    ("rsyslog", "when_full"): _FULL_BUFFER,
    ("rsyslog", "relay_port"): _FULL_BUFFER,
    ("fluentd", "release"): _FLUENTD,
}
_CHANGED = ("settings", "versions")
_SCHEDULER = ("settings", "utopia-scheduler", "config")


def translate(file: str, topology: Any, findings: list[FileFinding]) -> Any:
    """Return a topology with today's settings instead of older ones, and add a warning for each."""
    if not isinstance(topology, dict):
        return topology

    def ignored(keys: Keys, why: str) -> None:
        findings.append(FileFinding(file, keys, None, f"without effect: {why}", "remove it", "warning"))

    given, topology = topology, topology | {key: copy.deepcopy(topology[key]) for key in _CHANGED if key in topology}
    if section(topology, ("versions",)).get("fluent-package") in ("5.0.8", "6.0.1"):
        del topology["versions"]["fluent-package"]
        ignored(("versions", "fluent-package"), _FLUENTD)
    for (component, key), why in _WITHOUT_EFFECT.items():
        if key in section(given, ("settings", component)):
            topology["settings"][component].pop(key, None)  # with a YAML alias, two components share one mapping
            ignored(("settings", component, key), why)
    if "allow_privileged" in (config := section(topology, _SCHEDULER)):
        keys, value = (*_SCHEDULER, "allow_privileged"), config.pop("allow_privileged")
        if isinstance(value, bool):
            set_default(config, ("policy", "/", "privileged"), value)
            fix = f"write policy: {{/: {{privileged: {str(value).lower()}}}}}"
            findings.append(FileFinding(file, keys, value, "is an old name, and still works", fix, "warning"))
        else:
            findings.append(FileFinding(file, keys, value, "must be true or false", "write true or false"))
    return topology


def status_json(document: Mapping[str, Any]) -> dict[str, Any]:
    """Return the document of `status --json` with its older keys."""
    return {**document, "figures": document["metrics"]}


def plan_json(document: Mapping[str, Any], *, lab: bool) -> dict[str, Any]:
    """Return the document of `plan --json` with its older keys."""
    return {**document, "pillar": {**document["pillar"], "lab": lab}}
