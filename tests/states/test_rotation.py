"""Files of nodes during a rotation: servers have both passwords before any client presents the new one."""

from __future__ import annotations

import copy
import json
import re

import pytest

from bootstrap.base import paths
from bootstrap.operations.rotation import steps, table
from bootstrap.state.rotation import Record
from bootstrap.topology import config, plan

NODES = ("admin-1", "control-1", "agent-1", "edge-1")
# Node, file, the secret of which it needs both values.
BOTH = [
    ("control-1", "/etc/utopia-scheduler/api-login", "marathon-router"),
    ("control-1", "/etc/utopia-scheduler/zookeeper-login", "zookeeper-marathon"),
    ("control-1", "/etc/utopia-console/zookeeper-login", "zookeeper-console"),
    ("control-1", "/etc/mesos/master-credentials.json", "mesos-agent"),
    ("control-1", "/etc/utopia-failover/api-login", "failover-operator"),
    ("admin-1", "/etc/utopia-registry/pull-login", "registry-pull"),
    ("admin-1", "/etc/utopia-registry/zookeeper-login", "zookeeper-console"),
    ("agent-1", "/etc/utopia-exporter/scrape-login", "monitoring-scrape"),
    ("edge-1", "/etc/utopia-router/api-login", "router-api"),
    ("edge-1", "/etc/utopia-router/zookeeper-login", "zookeeper-router"),
]


def new(name):
    return f"next-of-{name}" + "-2" * table.password(name).alternates


@pytest.fixture(scope="module")
def offered(render, minions):
    """Return node -> path -> text in the stage offer."""
    chosen = {node: copy.deepcopy(minions("local")[f"local/{node}"]) for node in NODES}
    for minion in chosen.values():
        secrets = minion["pillar"]["secrets"]
        secrets |= {f"{name}.other": new(name) for name in secrets if name in table.TABLE}
    return {node: answer["files"] for node, answer in render(paths.SALT, chosen).items()}


@pytest.mark.parametrize(("node", "path", "secret"), BOTH)
def test_servers_have_both_values(offered, node, path, secret):
    assert new(secret) in offered[node][path]
    assert f"secret-of-{secret}" in offered[node][path]


def test_no_client_presents_a_new_value_yet(offered):
    having = {path for files in offered.values() for path, text in files.items() if "next-of-" in text}
    assert having == {path for _, path, _ in BOTH}


def test_a_login_is_one_line(offered):
    found = offered["control-1"]["/etc/utopia-console/zookeeper-login"]
    assert found == "console:next-of-zookeeper-console\nconsole:secret-of-zookeeper-console\n"


def test_servers_with_one_password_per_user_get_a_second_user(offered):
    files = offered["control-1"]
    principals = [each["principal"] for each in json.loads(files["/etc/mesos/master-credentials.json"])["credentials"]]
    users = [line.partition(":")[0] for line in files["/etc/elasticsearch/users"].splitlines()]
    assert (principals[:2], users[-2:]) == (["agent", "agent-2"], ["shipper", "shipper-2"])


def test_the_rotation_of_one_password_writes_every_file_that_has_it(rendered):
    made = plan.make(config.load("local"))
    holders = {
        (name, node, chunk["__sls__"].partition(".")[0])
        for node in NODES
        for chunk in rendered[f"local/{node}"]["chunks"]
        for name in re.findall(r"secret-of-([\w-]+)", f"{chunk}{rendered[f'local/{node}']['files'].get(chunk['name'])}")
        if name in table.TABLE
    }
    applied = {
        (name, node, component)
        for name in table.groups(made)[table.PASSWORDS]
        for phase in steps.phases(made, [name], Record())
        for node in phase.nodes
        for component in phase.components
    }
    assert ("elasticsearch-shipper", "edge-1", "access-log") in holders
    assert holders - applied == set()
