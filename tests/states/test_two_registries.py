"""The files with which two registries find each other, and nodes find both."""

from __future__ import annotations

import json

from samples.three_hosts import three_hosts

from bootstrap.base import paths
from services.registry.settings import Settings
from utopia_lib.service.settings import parse

ADDRESSES = ["10.0.0.11", "10.0.0.12"]


def test_each_node_knows_both(render, minions, tmp_path):
    nodes = {name.partition("/")[2]: minion for name, minion in minions(three_hosts(tmp_path)).items()}
    answers = render(paths.SALT, nodes)
    assert [answer["errors"] for answer in answers.values() if answer["errors"]] == []
    for node, other in (("admin-1", ADDRESSES[1]), ("control-1", ADDRESSES[0])):
        config = json.loads(answers[node]["files"]["/etc/utopia-registry/config.json"])
        assert parse(Settings, config, node).peer == f"https://{other}:5000"
    files = answers["control-2"]["files"]
    proof = json.loads(files["/etc/utopia/node-proof.json"])
    name = proof["registry"].partition(":")[0]
    assert [line.split()[0] for line in files["/etc/utopia/hosts"].splitlines() if name in line] == ADDRESSES
    assert proof["registries"] == ADDRESSES
    assert " and ".join(ADDRESSES) in files["/etc/systemd/system/node-proof.service"]
    routes = json.loads(files["/etc/utopia-router/config.json"])["fixed_routes"]
    assert {name: route.get("one_at_a_time") for name, route in routes.items()} == {"console": None, "registry": True}
