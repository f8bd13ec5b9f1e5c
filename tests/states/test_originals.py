"""Test Bamboo's template and New Relic's configuration. Each line was once missing in the running program."""

from __future__ import annotations

import json
import re
from itertools import permutations

import pytest
import yaml

from bootstrap.base import paths

PROVIDERS = ("bamboo", "utopia-router", "marathon", "utopia-scheduler")


@pytest.fixture(scope="module")
def template(rendered) -> str:
    """Return Bamboo's template as an edge node has it."""
    return rendered["originals/edge-1"]["files"]["/var/bamboo/haproxy.cfg.tmpl"]


def test_variables_are_looked_up_by_index(template: str) -> None:
    """Bamboo's hasKey knows nothing but its own table of rules."""
    assert 'index $app.Env "BAMBOO_TCP_PORT"' in template
    assert "hasKey $app" not in template


def test_allowed_networks_hold_on_both_ways(template: str) -> None:
    """tests/services/bamboo runs the template, before a release."""
    assert "http-request deny unless allowed\n" in template
    assert "tcp-request content reject unless allowed\n" in template


def test_bamboo_verifies_our_scheduler(render, minions, tmp_path) -> None:
    topology = tmp_path / "bamboo/cluster.yaml"
    topology.parent.mkdir()
    production = yaml.safe_load((paths.PILLAR / "env/prod/cluster.yaml").read_text())
    topology.write_text(yaml.safe_dump(production | {"providers": {"ingress": "bamboo"}}))
    nodes = minions(str(topology))
    answers = render(paths.SALT, {name: nodes[f"bamboo/{name}"] for name in ("edge-1", "control-1")})
    edge, control = answers["edge-1"]["files"], answers["control-1"]["files"]
    endpoints = json.loads(edge["/var/bamboo/production.json"])["Marathon"]["Endpoint"].split(",")
    assert {endpoint.partition(":")[0] for endpoint in endpoints} == {"https"}
    assert "Environment=SSL_CERT_FILE=/etc/utopia/ca.crt\n" in edge["/etc/systemd/system/bamboo.service"]
    assert json.loads(control["/etc/utopia-scheduler/config.json"])["disable_http"] is True


def test_the_timer_makes_bamboo_read_the_rules(rendered) -> None:
    unit = rendered["originals/edge-1"]["files"]["/etc/systemd/system/bamboo-reload.service"]
    assert re.search(r"^ExecStartPre=-\S*curl .* http://[\d.]+:8000/api/marathon/event_callback$", unit, re.MULTILINE)


@pytest.mark.parametrize(
    ("node", "other"),
    [pair for node in ("edge-1", "control-1") for pair in permutations((f"originals/{node}", f"prod/{node}"))],
)
def test_a_provider_stops_all_units_of_the_other_one(rendered, node: str, other: str) -> None:
    def units(name: str) -> set[str]:
        own = (chunk for chunk in rendered[name]["chunks"] if chunk["__sls__"].partition(".")[0] in PROVIDERS)
        return {chunk["name"] for chunk in own if chunk["fun"] == "managed" and "/systemd/" in chunk["name"]}

    def named(function: str) -> set[str]:
        return {chunk["name"] for chunk in rendered[node]["chunks"] if chunk["fun"] == function}

    assert units(other)
    assert units(other) <= {f"/etc/systemd/system/{unit}" for unit in named("stopped")} & named("absent")


def test_a_path_is_that_of_one_application(template: str) -> None:
    assert "-aclrule path -i {{ $app.Id }}\n" in template
    assert "-aclrule path_beg -i {{ $app.Id }}/\n" in template


def test_an_unknown_host_does_not_block_the_others(template: str) -> None:
    assert "default-server init-addr last,libc,none " in template


def test_there_is_an_access_log_as_with_our_router(template: str) -> None:
    assert "log /dev/log len 8192 format local local0\n" in template
    (line,) = [line for line in template.splitlines() if "log-format" in line]
    assert '"app":"%[var(txn.app),json(utf8s)]"' in line
    assert "set-var(txn.app) str({{ $app.Id }})" in template


def test_a_check_uses_its_own_port(template: str) -> None:
    assert " port {{ index $task.Ports $port }}" in template
    assert "check-ssl verify none" in template


def test_docker_is_read_once(rendered) -> None:
    """The package has a configuration of its own for Docker."""
    text = rendered["originals/agent-01"]["files"]["/etc/newrelic-infra.yml"]
    assert json.loads(text.partition("\n")[2])["features"] == {"docker_enabled": False}


def test_the_shipped_environment_compiles_and_queries_no_cloud(render, minions):
    for answer in render(paths.SALT, minions("originals")).values():
        assert not answer["errors"]
        assert '"disable_cloud_metadata": true' in answer["files"]["/etc/newrelic-infra.yml"]
