"""Test where nodes get New Relic's agent, and how it calls Docker."""

from __future__ import annotations

import pytest
import yaml
from samples.more_topologies import with_originals

from bootstrap.base import paths
from bootstrap.topology import config

OWN = {"repository": "https://mirror.example.com/newrelic"}


@pytest.fixture
def files(render, minions, tmp_path):
    def run(settings, installed=""):
        pillar = minions(with_originals(tmp_path, settings))["originals/agent-01"]["pillar"]
        minion = {"pillar": pillar | {"components": ["newrelic-infra"]}, "installed": {"newrelic-infra": installed}}
        answer = render(paths.SALT, {"a": minion})["a"]
        assert not answer["errors"]
        return answer["files"]

    return run


@pytest.mark.parametrize(
    ("base", "folders"),
    [
        ({}, ["/etc/apt/sources.list.d"]),
        ({"apt_from_admin": True}, ["/etc/utopia/apt"]),
        ({"apt_sources": [{"uri": "https://mirror.example.com/debian", "suites": ["./"]}]}, ["/etc/utopia/apt"]),
        ({"apt_sources": [{"uri": f"{OWN['repository']}/", "suites": ["./"]}]}, []),
    ],
)
def test_apt_reads_the_repository_once(files, base, folders):
    found = [path for path in files({"base": base, "newrelic-infra": OWN}) if path.endswith(".sources")]
    assert found == [f"{folder}/newrelic-infra.sources" for folder in folders]


def test_a_closed_network_without_a_mirror_keeps_the_agent_that_it_has(files, tmp_path):
    settings = {"base": {"apt_from_admin": True}}
    assert not [path for path in files(settings) if path.endswith(".sources")]
    assert "newrelic-infra.repository" in str(config.check(str(tmp_path / "originals/cluster.yaml")).warnings)


@pytest.mark.parametrize(
    ("version", "installed", "key"), [("1.74.0", "", "env"), ("", "1.74.0", "env"), ("1.75.0", "1.74.0", "cli_args")]
)
def test_only_older_releases_get_a_version_of_dockers_api(files, version, installed, key):
    found = files({"newrelic-infra": {"version": version}}, installed)
    text = found["/etc/newrelic-infra/integrations.d/utopia-docker.yml"]
    assert yaml.safe_load(text)["integrations"][0].keys() & {"env", "cli_args"} == {key}


@pytest.mark.parametrize("agent", [{}, OWN])
def test_a_mirror_that_has_the_agent_replaces_only_the_vendor(render, minions, tmp_path, agent):
    base = {"apt_sources": [{"uri": "https://mirror.example.com/debian", "suites": ["./"]}]}
    pillar = minions(with_originals(tmp_path, {"base": base, "newrelic-infra": agent}))["originals/agent-01"]["pillar"]
    answer = render(paths.SALT, {"a": {"pillar": pillar | {"components": ["newrelic-infra"]}}})["a"]
    assert not answer["errors"]
    assert ("apt-cache show newrelic-infra" in str(answer)) == (not agent)


def test_a_switch_to_prometheus_removes_the_files_of_our_agent_and_no_other(render, minions, files):
    ours = {path for path in files({}) if path.startswith("/etc/")}
    pillar = minions("local")["local/agent-1"]["pillar"]
    answers = render(
        paths.SALT,
        {
            "ours": {"pillar": pillar, "has": list(ours)},
            "owner": {"pillar": pillar, "has": ["/etc/newrelic-infra.yml"]},
        },
    )
    done = {
        name: {(chunk["fun"], chunk["name"]) for chunk in answer["chunks"] if "newrelic" in chunk["name"]}
        for name, answer in answers.items()
    }
    assert [answer["errors"] for answer in answers.values()] == [[], []]
    assert done["ours"] >= {("dead", "newrelic-infra"), *(("absent", path) for path in ours)}
    assert not done["owner"]
