"""The topology and the router accept the same proxies, and the topology trusts no container."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from samples.more_topologies import with_originals, with_settings

from bootstrap.topology import config
from services.router import settings as router

GOOD = ["10.20.0.5", "10.20.9.0/28", "172.17.0.0/24", "2001:DB8::/32", "fc00::/7", "::1"]
WRONG = [
    *("", "lb.example", "10.0.0", "010.0.0.1", "10.0.0.1:80", "10.0.0.0/33", "10.0.0.1, 10.0.0.2", "10.0.0.1\n"),
    *("0.0.0.0/0", "128.0.0.0/1", "::/0", "2000::/3", "10.0.0.7/24", "10.0.0.0/0.0.0.255", "::ffff:10.20.1.1"),
    *("fe80::1%a b", "-f /etc/hosts", 7, None, True, ["10.0.0.1"]),
]


def of_router(proxies):
    return router.parse({"marathon_endpoints": ["http://m:1"], "trusted_proxies": proxies})


def error(file):
    (finding,) = (each for each in config.check(file).findings if each.severity == "error")
    assert "trusted_proxies" in finding.keys
    return finding.message


@pytest.mark.parametrize("write", [with_settings, with_originals])
def test_addresses_and_networks_are_accepted(tmp_path, write):
    checked = config.check(write(tmp_path, {"haproxy": {"trusted_proxies": GOOD}}))
    assert [each for each in checked.findings if "haproxy" in each.keys] == []
    assert of_router(GOOD).trusted_proxies == tuple(GOOD)


@pytest.mark.parametrize("given", [*([GOOD[0], each] for each in WRONG), GOOD[0], True], ids=repr)
def test_anything_else_is_one_error(tmp_path, given):
    assert error(with_settings(tmp_path, {"haproxy": {"trusted_proxies": given}}))
    with pytest.raises(router.SettingsError, match="trusted_proxies"):
        of_router(given)


@pytest.mark.parametrize(("entry", "agent"), [("10.0.0.0/8", "agent-01"), ("10.20.2.12", "agent-24")])
def test_agents_are_not_trusted(tmp_path, entry, agent):
    assert f"includes {agent}," in error(with_settings(tmp_path, {"haproxy": {"trusted_proxies": [entry]}}))


@pytest.mark.parametrize(("docker", "entry"), [({}, "172.16.0.0/12"), ({"bip": "192.168.8.1/24"}, "192.168.8.9")])
def test_containers_on_an_edge_are_not_trusted(tmp_path, docker, entry):
    file = Path(with_settings(tmp_path, {"haproxy": {"trusted_proxies": [entry]}, "docker": {"config": docker}}))
    document = yaml.safe_load(file.read_text())
    document["nodes"]["edge-[1:2]"]["roles"] += ["docker", "mesos-agent"]
    file.write_text(yaml.safe_dump(document))
    assert "containers could forge" in error(str(file))


def test_the_setting_has_one_place(tmp_path):
    assert error(with_settings(tmp_path, {"utopia-router": {"config": {"trusted_proxies": GOOD}}}))
