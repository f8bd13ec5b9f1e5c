"""The log index: who may form a cluster, and how another version gets to run."""

from __future__ import annotations

import copy

from bootstrap.base import paths


def test_no_configuration_lets_a_member_form_a_cluster(rendered):
    """Only the state `forming` does, while there has never been one; its file goes when there is."""
    found = [
        f"{node}: {path}"
        for node, answer in rendered.items()
        for path, text in answer["files"].items()
        if "initial_master_nodes" in text
    ]
    assert found == []


def test_a_member_that_joins_differs_from_the_first_in_its_own_names_alone(rendered):
    first, second = (
        rendered[f"local/{node}"]["files"]["/etc/elasticsearch/elasticsearch.yml"].splitlines()
        for node in ("control-1", "control-2")
    )
    differing = {line.split(":")[0] for pair in zip(first, second, strict=True) if len(set(pair)) > 1 for line in pair}
    assert differing == {"node.name", "network.host"}


def test_a_change_of_the_other_members_needs_no_restart(rendered):
    answer = rendered["local/control-1"]
    (mark,) = [c for c in answer["chunks"] if c["fun"] == "marked" and c["name"] == "elasticsearch"]
    assert "172.30.10.12:9300" in answer["files"]["/etc/elasticsearch/unicast_hosts.txt"].split()
    assert not [path for path in mark["files"] if "172.30.10.12" in answer["files"].get(path, "")]


def test_another_version_marks_the_member_for_its_turn(render, minions):
    """The unit names the version, and the mark looks at the unit."""
    pillar = copy.deepcopy(minions("local")["local/control-1"]["pillar"])
    pillar["artifacts"]["files"]["elasticsearch-small"] |= {"version": "8.19.99", "file": "elasticsearch-8.19.99.zip"}
    answer = render(paths.SALT, {"a": {"pillar": pillar}})["a"]
    unit = "/etc/systemd/system/elasticsearch.service"
    assert "/opt/elasticsearch-small/elasticsearch-8.19.99/bin/elasticsearch" in answer["files"][unit]
    (mark,) = [c for c in answer["chunks"] if c["fun"] == "marked" and c["name"] == "elasticsearch"]
    assert unit in mark["files"]
    (unpacked,) = [c for c in answer["chunks"] if c["__id__"] == "unpack elasticsearch"]
    assert unpacked["name"].endswith("elasticsearch-8.19.99.zip")


def test_a_member_has_as_long_to_start_as_its_setting_says(render, minions):
    pillar = copy.deepcopy(minions("local")["local/control-1"]["pillar"])
    pillar["settings"]["elasticsearch"]["ready_timeout"] = 777
    names = ["elasticsearch", "elasticsearch.restart"]
    extra = render(paths.SALT, {"a": {"pillar": pillar, "top": False, "sls": names}})["a"]["extra"]
    assert [c.get("timeout") for name in names for c in extra[name] if c["state"] == "readiness"] == [777, 777]


def test_each_build_has_a_folder_of_its_own(rendered):
    """Both builds of a release unpack to the same name, and an environment may change from one to the other."""
    for node, build in {"prod/control-1": "elasticsearch-small", "originals/control-1": "elasticsearch-full"}.items():
        (unpacked,) = [c for c in rendered[node]["chunks"] if c["__id__"] == "unpack elasticsearch"]
        assert f"cd /opt/{build};" in unpacked["name"]
        assert unpacked["makes"] == [f"/opt/{build}/elasticsearch-8.19.21"]
        unit = rendered[node]["files"]["/etc/systemd/system/elasticsearch.service"]
        assert f"ExecStart=/opt/{build}/elasticsearch-8.19.21/bin/elasticsearch" in unit
