"""Test the size of virtual machines."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bootstrap.drivers import machine_size
from bootstrap.drivers.machine_size import Size
from bootstrap.preflight import needs
from bootstrap.topology import config


@pytest.mark.parametrize("env", ["local", "prod", "vagrant"])
def test_a_machine_has_what_preflight_wants_and_little_more(env: str) -> None:
    cluster = config.load(env)
    for node in cluster.nodes:
        wanted, size = needs.of(cluster, node).memory, machine_size.of(cluster, node)
        unsaid = 2048 if "mesos-agent" in node.roles and "mem" not in node.resources else 0
        assert wanted * 1.03 + 128 <= size.memory < (wanted + unsaid) * 1.03 + 384, node.name


@pytest.mark.parametrize(
    ("resources", "size"),
    [
        ({}, Size(3584, 2)),
        ({"mem": "512", "cpus": "0.5"}, Size(2048, 2)),
        ({"mem": "8192", "cpus": "3.5"}, Size(9984, 4)),
    ],
)
def test_an_agent_has_what_it_offers(resources: dict[str, str], size: Size) -> None:
    cluster = config.load("local")
    agent = replace(cluster.with_role("mesos-agent")[0], resources=resources)
    assert machine_size.of(cluster, agent) == size
