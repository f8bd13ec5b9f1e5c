"""Every example of `cluster.yaml` in the docs passes validation, and its states render.

`test_own_states.py` has the example of `states`, and `test_own_roles.py` that of `roles`.
"""

import re
import textwrap

import pytest
import yaml
from labs.lab import changed_copy

from bootstrap.base import paths
from bootstrap.topology import config

KEYS = "settings|providers|versions|everywhere|waivers|driver|network"
INLINE = re.compile(rf"`((?:{KEYS}): [^`]+)`")
BLOCK = re.compile(rf"^(?P<indent> *)(?:{KEYS}):.*\n(?:(?P=indent)(?!```)\S.*:.*\n|(?P=indent) +\S.*\n)*", re.MULTILINE)
OMITTED = re.compile(r"\.\.\.(?:, )?")  # {..., roles: []} stands for the node's other keys
PLACE = re.compile(r": \[?(\.\.\.|…)\]?}")
HOST_KEY = "SHA256:" + "A" * 43
CHECKSUM = "ab" * 32


def examples():
    for page in (*sorted(paths.CHECKOUT.glob("docs/*/*.md")), paths.SALT / "README.md"):
        text = page.read_text()
        for found in (*INLINE.finditer(text), *BLOCK.finditer(text)):
            example = found[1] if found.re is INLINE else textwrap.dedent(found[0])
            inner = found.re is BLOCK and text[: found.start()].endswith("]\n") and example.startswith("settings")
            if not PLACE.search(example) and not inner:  # these only name a setting, or belong to `states`
                line = text.count("\n", 0, found.start()) + 1
                yield pytest.param(
                    yaml.safe_load(OMITTED.sub("", example.replace("SHA256:...", HOST_KEY))), id=f"{page.name}:{line}"
                )


def merge(topology, example):
    for key, value in example.items():
        if isinstance(value, dict) and isinstance(topology.get(key), dict):
            merge(topology[key], value)
        else:
            topology[key] = value


def complete(topology, example, folder):
    """Add what the text around an example asks for."""
    providers, settings = example.get("providers", {}), example.get("settings", {})
    if "fluentd" in settings or "log-aggregator" in str(example.get("nodes")):
        topology["providers"] = {"logs": "fluentd"}
    if providers.get("monitoring") == "newrelic" or "monitoring" not in example.get("everywhere", ["monitoring"]):
        for node in ("admin-1", "control-1"):
            topology["nodes"][node]["roles"].remove("alerts")
    if providers.get("monitoring") == "newrelic":
        merge(topology, {"settings": {"newrelic-infra": {"key_fingerprint": "AB" * 20}}})
    releases = {"file": "es.zip", "sha256": CHECKSUM, "sources": [{"url": "https://files.example.com/es.zip"}]}
    artifacts = {name: {"releases": {version: releases}} for name, version in example.get("versions", {}).items()}
    if artifacts:
        (folder / "artifacts.yaml").write_text(yaml.safe_dump({"artifacts": artifacts}))


EXAMPLES = list(examples())


def test_the_examples_are_found():
    assert len(EXAMPLES) > 20


@pytest.mark.parametrize("example", EXAMPLES)
def test_an_example_works(example, tmp_path, render, minions):
    def change(topology):
        merge(topology, example)
        complete(topology, example, tmp_path)

    env = "local" if example.get("driver", {}).get("name") == "docker" else "prod"
    spec = changed_copy(tmp_path, env, change)
    assert [str(finding) for finding in config.check(spec).findings] == []
    before, after = minions(env), minions(spec)
    kinds = {str(minion["pillar"]["components"]): name for name, minion in after.items() if minion != before.get(name)}
    changed = set(example.get("settings", ()))
    if changed:  # one node that has the component is enough
        kinds = {part: name for name, minion in after.items() for part in changed & {*minion["pillar"]["components"]}}
    answers = render(paths.SALT, {name: after[name] for name in set(kinds.values())})
    assert {name: answer["errors"] for name, answer in answers.items() if answer["errors"]} == {}
