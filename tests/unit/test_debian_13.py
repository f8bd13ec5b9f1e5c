"""A story of the rota starts each role and component on Debian 13, unless the operator must supply its program."""

import re
from pathlib import Path

import parts
import pytest
import yaml
from labs.operator_folder import enter, init

from bootstrap.base import paths
from bootstrap.topology import config, plan

TESTS = Path(parts.__file__).parent
THREE = "e2e/production/test_three_hosts.py"
# What `bootstrap init` leaves out for three hosts -> its story, and the line there or in its lab that turns it on.
OPTIONAL = {
    "edge-address": (THREE, 'site.set("edge-address", address='),
    "utopia-backup": (THREE, "site.save_to("),
    "wireguard": ("e2e/production/test_growth.py", '"--wireguard"'),
    "role-data": ("e2e/site/test_example.py", 'row["requires"]["data"] = '),
}
SUPPLIED = {"marathon", "bamboo", "fluent-package", "fluentd", "fluentd-aggregator", "newrelic-infra"}


def test_each_component_is_on_three_hosts_or_has_a_story(tmp_path, monkeypatch):
    enter(tmp_path, monkeypatch)
    every = "10.20.0.[11:13]"
    assert init("three", "--lab", admin="10.20.0.11", control=every, agent=every, edge=every) == 0
    made = plan.make(config.load("three"))
    started = {name for phase in made.phases for name in phase.components}
    assert {file.parent.name for file in paths.SALT.glob("*/init.sls")} - started <= OPTIONAL.keys() | SUPPLIED
    for name, row in yaml.safe_load((paths.PILLAR / "roles.yaml").read_text())["roles"].items():
        assert made.cluster.with_role(name) or set(row["components"]) - started, f"no story has the role {name}"


@pytest.mark.parametrize(("story", "line"), OPTIONAL.values(), ids=OPTIONAL)
def test_the_story_turns_it_on_and_the_rota_runs_it_on_debian_13(story, line):
    text = (TESTS / story).read_text() + ((TESTS / "labs/three_hosts.py").read_text() if story == THREE else "")
    assert line in text
    assert "DEBIAN_13)" in ((TESTS / "labs/production.py").read_text() if "/production/" in story else text)
    assert re.search(r"mark\.nightly", text) and parts.part_of(story, ["nightly"]) not in (None, *parts.SUPPLIED)
