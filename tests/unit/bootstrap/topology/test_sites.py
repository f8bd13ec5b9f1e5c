"""Test the host names of the platform at the edge, and the settings of console and registry."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from samples.more_topologies import with_originals

from bootstrap.topology import config, console, plan, registry, sites
from bootstrap.topology.model import Cluster


@pytest.fixture(autouse=True)
def state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))


@pytest.mark.parametrize(
    ("env", "hosts", "url", "apps_url", "push"),
    [
        (
            "local",
            ["utopia.local.utopia", "utopia.localhost"],
            "https://utopia.localhost:10443",
            "http://{name}.localhost:10080",
            "127.0.0.1:10500",
        ),
        (
            "prod",
            ["utopia.prod.example.com"],
            "https://utopia.prod.example.com",
            "https://{name}.prod.example.com",
            "registry.prod.example.com",
        ),
    ],
)
def test_where_people_reach_the_platform(env: str, hosts: list[str], url: str, apps_url: str, push: str) -> None:
    cluster = config.load(env)
    route = sites.routes(cluster)["console"]
    assert (route["hosts"], route["url"]) == (hosts, url)
    assert set(hosts) <= set(plan.make(cluster).certificates["edge-1"]), "browsers would not accept the certificate"
    found = console.of(cluster)
    assert (found["url"], found["apps_url"]) == (url, apps_url)
    assert registry.of(cluster)["push"] == push


@pytest.mark.parametrize(("env", "ports"), [("local", {"10080": 10443}), ("prod", {})])
def test_a_published_port_redirects_to_a_published_one(env: str, ports: dict[str, int]) -> None:
    assert plan.make(config.load(env)).pillar["ingress"]["redirect_ports"] == ports


def test_servers_have_the_names_of_their_certificates() -> None:
    made = plan.make(config.load("prod"))
    for route in made.pillar["ingress"]["fixed_routes"].values():
        for name in route["servers"]:
            assert name in made.certificates[name.partition(".")[0]]


def without(cluster: Cluster, role: str) -> Cluster:
    return replace(
        cluster, nodes=tuple(replace(n, roles=tuple(r for r in n.roles if r != role)) for n in cluster.nodes)
    )


def test_an_environment_without_the_roles_has_no_trace_of_them() -> None:
    made = plan.make(without(without(config.load("local"), "console"), "registry"))
    assert (made.pillar["ingress"]["fixed_routes"], made.pillar["console"], made.pillar["registry"]) == ({}, {}, {})
    assert not any({"registry-pull", "console-operator"} & set(secrets) for secrets in made.secrets.values())


def test_the_console_gets_only_the_logins_that_exist(tmp_path: Path) -> None:
    made = plan.make(without(without(without(config.load("vagrant"), "logs"), "elasticsearch"), "registry"))
    assert set(made.pillar["console"]["services"]) == {"marathon", "router", "mesos"}
    assert not {"elasticsearch-reader", "prometheus-operator"} & set(made.secrets["control-1"])
    originals = plan.make(config.load(with_originals(tmp_path)))
    assert "router" in originals.pillar["console"]["services"]
    assert "router" not in originals.pillar["console"]["logins"], "Bamboo has no login"
    assert "router-api" not in originals.secrets["control-1"]


@pytest.mark.parametrize(("env", "has_it"), [("local", True), ("prod", False)])
def test_a_registry_on_loopback_has_that_name(env, has_it):
    assert ("localhost" in plan.make(config.load(env)).certificates["admin-1"]) == has_it
