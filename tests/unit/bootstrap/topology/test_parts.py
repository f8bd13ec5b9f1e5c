"""Machines that we create, and existing hosts next to them."""

from dataclasses import replace

import pytest

from bootstrap import drivers
from bootstrap.drivers import Created, docker, ssh, vagrant
from bootstrap.drivers.mixed import MixedDriver
from bootstrap.health import status
from bootstrap.preflight import controller
from bootstrap.preflight.host_facts import Facts
from bootstrap.topology import config, parts, plan
from bootstrap.topology.model import Machine

LOCAL = config.load("local")
HOSTS = {"agent-[1:2]": {"user": "ops", "sudo_password": "ask"}}
MIXED = replace(LOCAL, driver_settings={**LOCAL.driver_settings, "hosts": HOSTS})
AGENTS = ["agent-1", "agent-2"]


def names(cluster):
    return [node.name for node in cluster.nodes]


@pytest.mark.parametrize(
    ("cluster", "existing", "in_lab"),
    [
        (LOCAL, [], names(LOCAL)),
        (MIXED, AGENTS, [name for name in names(LOCAL) if name not in AGENTS]),
        (replace(LOCAL, driver="ssh", driver_settings={}), names(LOCAL), []),
        (replace(LOCAL, driver="ssh", driver_settings={"lab": True}), names(LOCAL), names(LOCAL)),
    ],
)
def test_each_node_is_created_or_exists(cluster, existing, in_lab):
    assert names(parts.existing(cluster)) == existing
    assert names(parts.created(cluster)) == [name for name in names(cluster) if name not in existing]
    assert parts.in_lab(cluster) == set(in_lab)
    pillars = plan.make(cluster).node_pillar
    assert [name for name, pillar in pillars.items() if pillar["node"]["lab"]] == in_lab


def test_the_driver_follows_from_the_nodes():
    assert isinstance(drivers.get(LOCAL), docker.DockerDriver)
    assert isinstance(drivers.get(MIXED), MixedDriver)
    assert isinstance(drivers.get(replace(MIXED, driver="vagrant")), MixedDriver)
    assert isinstance(drivers.get(parts.created(replace(MIXED, driver="vagrant"))), vagrant.VagrantContainers)
    assert isinstance(drivers.get(parts.existing(MIXED)), ssh.SshDriver)


def test_existing_hosts_are_reached_as_the_topology_says():
    agents = drivers.get(parts.existing(MIXED)).machines()
    assert [(agent.node, agent.user, agent.sudo_password) for agent in agents] == [(n, "ops", "ask") for n in AGENTS]


class Part:
    """A driver that has one machine."""

    def __init__(self, name, said):
        self.machine, self.said = Machine(name, "10.0.0.1", 22, "root", ()), said

    def create(self, _progress):
        self.said.append(f"create {self.machine.node}")
        return Created((self.machine,), {self.machine.node: 1})

    def machines(self):
        return (self.machine,)

    def destroy(self, node=None):
        self.said.append(f"destroy {node} of {self.machine.node}")
        return (self.machine.node,)


def test_existing_hosts_are_asked_after_the_creation_and_never_removed():
    said = []
    driver = MixedDriver(Part("ours", said), Part("theirs", said))
    created = driver.create(lambda _node, _text: None)
    assert created.changes == {"ours": 1, "theirs": 1}
    assert [machine.node for machine in created.machines] == ["ours", "theirs"]
    assert created.machines == driver.machines()
    assert driver.destroy() == driver.destroy("theirs") == ("ours",)
    assert said == ["create ours", "create theirs", "destroy None of ours", "destroy theirs of ours"]


def test_this_computer_carries_only_what_it_creates():
    room = Facts(engine_free=(controller.ENGINE_GIB + len(LOCAL.nodes) - 2) << 30)
    assert "engine-room" in {finding.rule for finding in controller.check(LOCAL, room)}
    assert "engine-room" not in {finding.rule for finding in controller.check(MIXED, room)}


def test_without_an_engine_only_our_machines_are_known_to_be_down(monkeypatch):
    monkeypatch.setattr(docker.DockerDriver, "machines", lambda _self: ())
    assert status.missing_machines(MIXED) == set(names(LOCAL)) - set(AGENTS)
    assert status.missing_machines(parts.existing(MIXED)) == set()
