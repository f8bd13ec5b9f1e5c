"""Who may write where in ZooKeeper, in the environments of the product."""

from __future__ import annotations

from pathlib import Path

import pytest
from samples.more_topologies import with_originals

from bootstrap.topology import config, plan, trees

TOP = {"/zookeeper": "super", "/zookeeper/quota": "super", "/": "super"}


def test_each_tree_has_the_login_of_its_role() -> None:
    found = trees.of(config.load("local"))
    assert found == {
        "/mesos": "mesos",
        "/marathon": "marathon",
        "/marathon-haproxy": "router",
        "/marathon-haproxy/state": "router",
        "/elasticsearch": "elasticsearch",
        "/utopia": "console",
        **TOP,
    }
    assert [*found][-1] == "/", "it is closed when all trees exist"


def test_bamboo_has_no_login(tmp_path: Path) -> None:
    found = trees.of(config.load(with_originals(tmp_path)))
    assert found["/marathon-haproxy/state"] == found["/marathon-haproxy"] == ""


@pytest.mark.parametrize("env", ["local", "prod", "small"])
def test_its_nodes_know_the_passwords_of_all_trees(env: str) -> None:
    cluster = config.load(env)
    made = plan.make(cluster)
    needed = {f"zookeeper-{login}" for login in trees.of(cluster).values()}
    for node in cluster.with_role("zookeeper"):
        assert needed <= set(made.secrets[node.name])
