"""Test where nodes get New Relic's agent, and how it calls Docker."""

from __future__ import annotations

import pytest
import yaml
from more_topologies import with_originals

from bootstrap.base import paths
from bootstrap.topology import config

OWN = {"repository": "https://mirror.example.com/newrelic"}


@pytest.fixture
def files(render, minions, tmp_path):
    def run(settings):
        pillar = minions(with_originals(tmp_path, settings))["originals/agent-01"]["pillar"]
        answer = render(paths.SALT, {"a": {"pillar": pillar | {"components": ["newrelic-infra"]}}})["a"]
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


def test_a_closed_network_needs_a_mirror(tmp_path):
    with pytest.raises(config.InvalidFilesError) as refused:
        config.load(with_originals(tmp_path, {"base": {"apt_from_admin": True}}))
    assert "newrelic-infra.repository" in str(refused.value.findings)


@pytest.mark.parametrize(("version", "key"), [("1.74.0", "env"), ("1.75.0", "cli_args")])
def test_only_older_releases_get_a_version_of_dockers_api(files, version, key):
    text = files({"newrelic-infra": {"version": version}})["/etc/newrelic-infra/integrations.d/utopia-docker.yml"]
    assert yaml.safe_load(text)["integrations"][0].keys() & {"env", "cli_args"} == {key}


@pytest.mark.parametrize("agent", [{}, OWN])
def test_a_mirror_that_has_the_agent_replaces_only_the_vendor(render, minions, tmp_path, agent):
    base = {"apt_sources": [{"uri": "https://mirror.example.com/debian", "suites": ["./"]}]}
    pillar = minions(with_originals(tmp_path, {"base": base, "newrelic-infra": agent}))["originals/agent-01"]["pillar"]
    answer = render(paths.SALT, {"a": {"pillar": pillar | {"components": ["newrelic-infra"]}}})["a"]
    assert not answer["errors"]
    assert ("apt-cache show newrelic-infra" in str(answer)) == (not agent)
