"""Test the options that depend on ZooKeeper's version."""

import pytest

from bootstrap.base import paths


@pytest.mark.parametrize(
    ("version", "forced"), [("3.8.0-11+deb12u2", True), ("3.9.3-1+deb13u1", True), ("3.9.4-1", False)]
)
def test_only_the_versions_that_drop_writes_send_whole_snapshots(render, minions, version, forced):
    pillar = next(node["pillar"] for node in minions("small").values() if "zookeeper" in node["pillar"]["components"])
    minion = {"pillar": pillar | {"components": ["zookeeper"]}, "installed": {"libzookeeper-java": version}}
    options = render(paths.SALT, {"a": minion})["a"]["files"]["/etc/zookeeper/jvm.options"].splitlines()
    assert "-XX:+ExitOnOutOfMemoryError" in options
    assert ("-Dzookeeper.forceSnapshotSync=true" in options) == forced
