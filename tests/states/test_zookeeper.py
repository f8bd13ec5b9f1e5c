"""Test how a node gets ZooKeeper's jars."""

import re

from bootstrap.base import paths


def test_other_jars_get_another_folder_and_so_a_new_unit(render, minions):
    pillar = next(node["pillar"] for node in minions("small").values() if "zookeeper" in node["pillar"]["components"])
    now = pillar["artifacts"]["files"]["zookeeper"]
    releases = {"now": now, "server": now | {"version": "3.9.99"}, "library": now | {"sha256": "f5" * 32}}
    nodes = {
        name: {"pillar": pillar | {"components": ["zookeeper"], "artifacts": {"files": {"zookeeper": release}}}}
        for name, release in releases.items()
    }
    units = [each["files"]["/etc/systemd/system/zookeeper.service"] for each in render(paths.SALT, nodes).values()]
    assert len({re.findall(r"-cp /etc/zookeeper:(/usr/lib/utopia/zookeeper/\S+)/\* ", unit)[0] for unit in units}) == 3


def test_repaired_jars_restart_the_server(render, minions):
    pillar = next(node["pillar"] for node in minions("small").values() if "zookeeper" in node["pillar"]["components"])
    chunks = render(paths.SALT, {"one": {"pillar": pillar | {"components": ["zookeeper"]}}})["one"]["chunks"]
    (seal,) = (each["mark"] for each in chunks if each["__id__"] == "unpack zookeeper")
    (files,) = (each["files"] for each in chunks if (each["state"], each["fun"]) == ("restart", "marked"))
    assert seal in files
