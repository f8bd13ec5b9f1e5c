"""Which members of ZooKeeper run with little memory."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bootstrap.topology import config, plan, zookeeper_size


@pytest.mark.parametrize(
    ("agents", "compact", "settings", "small"),
    [
        (50, False, {}, True),
        (51, False, {}, False),
        (1, False, {"heap": "1g"}, False),
        (1, False, {"java_options": ["-XX:+UseG1GC"]}, False),
        (1, False, {"java_options": ["-Xms512m"]}, False),
        (1, False, {"java_options": ["-Djute.maxbuffer=2000000"]}, True),
        (51, True, {"heap": "2g"}, True),
        (1, True, {"java_options": ["-XX:+UseG1GC"]}, False),
    ],
)
def test_large_or_tuned_ensembles_keep_their_java(agents, compact, settings, small):
    cluster = config.load("small")
    admin, member, agent = cluster.nodes
    member = replace(member, compact=compact)
    nodes = (admin, member, *(replace(agent, name=f"agent-{number}") for number in range(agents)))
    assert zookeeper_size.is_small(replace(cluster, nodes=nodes, settings={"zookeeper": settings}), member) is small


def test_only_members_learn_their_size():
    pillars = plan.make(config.load("small")).node_pillar
    assert [name for name, pillar in pillars.items() if "small_zookeeper" in pillar] == ["control-1"]
