"""Test the calls to Vagrant, and how its failures are reported. A script replaces Vagrant."""

from __future__ import annotations

import json
import subprocess
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path

import pytest

from bootstrap import drivers
from bootstrap.base import engine, paths
from bootstrap.base.errors import EngineError, MachinesError, UsageError
from bootstrap.drivers import libvirt, vagrant, vagrant_box, vagrant_cli, vagrant_inputs
from bootstrap.topology import config, engines, plan
from bootstrap.topology.model import VAGRANT_PROVIDERS, Cluster, Node

CLUSTER = Cluster(
    env="test",
    path=Path("pillar/env/test/cluster.yaml"),
    driver="vagrant",
    driver_settings={"provider": "docker"},
    domain="test.utopia",
    network=IPv4Network("192.168.56.0/24"),
    nodes=(
        Node("admin-1", IPv4Address("192.168.56.10"), ("admin",)),
        Node("agent-1", IPv4Address("192.168.56.21"), ("docker", "mesos-agent")),
    ),
    roles={},
    settings={},
)
VIRTUAL = replace(CLUSTER, driver_settings={"provider": "libvirt", "memory": 1024})
PROGRAM = """#!/bin/sh
echo "$@" >>"$0.calls"
case $1 in
up) test ! -e "$0.broken" || { echo "==> agent-1: no such box"; echo "it is not there" >&2; exit 1; } ;;
status) cat "$0.states" ;;
ssh) echo "ssh-ed25519 AAAA$2 root@box" ;;
esac
"""


@pytest.fixture(autouse=True)
def folders(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    for name in ("VAGRANT_DEFAULT_PROVIDER", "UTOPIA_VAGRANT_MEMORY", "UTOPIA_VAGRANT_CPUS"):
        monkeypatch.delenv(name, raising=False)


@pytest.fixture
def program(tmp_path, monkeypatch):
    """Create a program `vagrant` that records its calls and answers from files next to it."""
    path = tmp_path / "bin" / "vagrant"
    path.parent.mkdir()
    path.write_text(PROGRAM)
    path.chmod(0o755)
    monkeypatch.setenv("PATH", f"{path.parent}:/usr/bin:/bin")
    monkeypatch.setattr("vagrant.get_vagrant_executable", lambda: str(path))
    monkeypatch.setattr(vagrant_cli, "ensure", lambda *_: None)
    monkeypatch.setattr(vagrant, "ensure", lambda *_: None)
    monkeypatch.setattr(libvirt, "ensure", lambda *_: None)
    monkeypatch.setattr(vagrant_box, "ensure", lambda *_: "utopia-built")
    return path


def states(program: Path, **nodes: str) -> None:
    lines = [f"1,{name.replace('_', '-')},state,{state}\n" for name, state in nodes.items()]
    Path(f"{program}.states").write_text("".join(lines))


def calls(program: Path) -> list[str]:
    return [line.split()[0] for line in Path(f"{program}.calls").read_text().splitlines()]


def inputs(cluster: Cluster = CLUSTER, **environment: str) -> dict:
    return vagrant_inputs.make(
        cluster, environment, key=Path("/k"), public_key="ssh-ed25519 A test", image="image:1", cgroup_v2=False
    )


def test_machines_have_the_arguments_of_driver_docker():
    document = inputs()
    agent = document["machines"][1]
    assert (agent["name"], agent["address"], agent["container"]) == ("agent-1", "192.168.56.21", "utopia-test-agent-1")
    for argument in ("--label=utopia.env=test", "--network=utopia-test", "--ip=192.168.56.21", "--cgroupns=host"):
        assert argument in agent["arguments"]
    assert "--volume=/var/lib/docker" in agent["arguments"]
    assert not any(argument.startswith(("--name", "--memory", "--cpus")) for argument in agent["arguments"])
    assert document["image"] == "image:1"
    assert document["command"][-1] == "ssh-ed25519 A test"


def test_sizes_by_topology_or_variable():
    assert (inputs(VIRTUAL)["memory"], inputs(VIRTUAL)["cpus"]) == (1024, 2)
    assert [machine["memory"] for machine in inputs(VIRTUAL)["machines"]] == [1024, 1024]
    assert inputs(VIRTUAL, UTOPIA_VAGRANT_MEMORY="4096", UTOPIA_VAGRANT_CPUS="3")["memory"] == 4096
    sized = inputs(UTOPIA_VAGRANT_MEMORY="512")["machines"][0]["arguments"]
    assert sized == [*inputs()["machines"][0]["arguments"], "--memory=512m"], "no part of what machines are compared by"
    with pytest.raises(UsageError, match="UTOPIA_VAGRANT_CPUS is 'two'"):
        inputs(UTOPIA_VAGRANT_CPUS="two")


def test_without_a_size_each_machine_gets_that_of_its_roles():
    sizes = {machine["name"]: machine["memory"] for machine in inputs(config.load("vagrant"))["machines"]}
    assert sizes == {"admin-1": 2048, "control-1": 6400, "agent-1": 3584, "edge-1": 1280}


def test_the_provider_is_vagrants_own_variable_or_the_topologys(monkeypatch):
    containers = config.load("vagrant")
    monkeypatch.setenv("VAGRANT_DEFAULT_PROVIDER", "virtualbox")
    assert engines.uses_engine(containers), "the variable is read once, so that the plan stays pure"
    assert isinstance(drivers.get(containers), vagrant.VagrantContainers)
    assert not engines.uses_engine(config.load("vagrant"))
    assert isinstance(drivers.get(config.load("vagrant")), vagrant.VagrantVirtualMachines)
    assert "provider" not in config.load("local").driver_settings
    monkeypatch.setenv("VAGRANT_DEFAULT_PROVIDER", "hyperv")
    with pytest.raises(UsageError, match="hyperv"):
        inputs(config.load("vagrant"))


@pytest.mark.parametrize("provider", VAGRANT_PROVIDERS)
def test_only_containers_share_a_kernel_and_all_printed_addresses_are_published(provider, monkeypatch):
    monkeypatch.setenv("VAGRANT_DEFAULT_PROVIDER", provider)
    cluster = config.load("vagrant")
    made = plan.make(cluster)
    assert {pillar["node"]["lab"] for pillar in made.node_pillar.values()} == {provider == "docker"}
    leads_to = {
        outside: (node.name, inside)
        for node in cluster.nodes
        for outside, inside in vagrant_inputs.published(cluster, node).items()
    }
    printed = made.pillar["console"]["url"], made.pillar["console"]["apps_url"], made.pillar["registry"]["push"]
    assert [leads_to[int(text.rpartition(":")[2])] for text in printed] == [
        ("edge-1", 443),
        ("edge-1", 80),
        ("admin-1", 5000),
    ]
    assert {"images", "index"} <= set(made.pillar["console"]["services"]), "for `utopia deploy` and `utopia logs`"


def test_a_virtual_machine_publishes_only_tcp_ports_with_numbers():
    texts = ["127.0.0.1:81:80/tcp", "127.0.0.1:82:53/udp", "127.0.0.1::22", "127.0.0.1:0:22"]
    cluster = replace(VIRTUAL, driver_settings={"publish": {"admin-1": texts}})
    assert [vagrant_inputs.published(cluster, node) for node in cluster.nodes] == [{81: 80}, {}]


def test_virtual_machines_are_made_once_and_their_host_keys_recorded(program):
    driver = drivers.get(VIRTUAL)
    states(program, admin_1="running", agent_1="not_created")
    created = driver.create(lambda *_: None)
    assert created.changes == {"admin-1": 0, "agent-1": 1}
    assert [machine.host_keys for machine in created.machines] == [
        ("ssh-ed25519 AAAAadmin-1",),
        ("ssh-ed25519 AAAAagent-1",),
    ]
    assert {machine.slowness for machine in created.machines} == {5}
    assert calls(program) == ["status", "up", "ssh", "ssh"]
    document = json.loads((paths.state_dir("test") / "vagrant-inputs.json").read_text())
    assert (document["provider"], document["memory"]) == ("libvirt", 1024)
    known = paths.state_dir("test") / "ssh" / "known_hosts"
    known.write_text("192.168.56.10 ssh-ed25519 AAAAold\n192.168.56.21 ssh-ed25519 AAAAold\n")
    states(program, admin_1="running", agent_1="poweroff")
    assert [machine.host_keys for machine in driver.machines()] == [("ssh-ed25519 AAAAold",)]
    created = driver.create(lambda *_: None)
    assert {machine.host_keys for machine in created.machines} == {("ssh-ed25519 AAAAold",)}


def test_a_machine_that_vagrant_up_creates_again_gets_a_new_host_key_and_the_others_keep_theirs(program):
    known = paths.state_dir("test") / "ssh" / "known_hosts"
    known.parent.mkdir(exist_ok=True)
    known.write_text("admin-1,192.168.56.10 ssh-ed25519 AAAAold\nagent-1,192.168.56.21 ssh-ed25519 AAAAold\n")
    states(program, admin_1="running", agent_1="not_created")
    vagrant.get(VIRTUAL).prepare(lambda *_: None)
    states(program, admin_1="running", agent_1="running")
    assert [machine.host_keys for machine in drivers.get(VIRTUAL).create(lambda *_: None).machines] == [
        ("ssh-ed25519 AAAAold",),
        ("ssh-ed25519 AAAAagent-1",),
    ]


@pytest.mark.parametrize(
    ("named", "state", "box"),
    [("", "not_created", "utopia-built"), ("", "shutoff", vagrant_inputs.NO_BOX), ("my/box", "not_created", "my/box")],
)
def test_our_box_is_built_only_for_new_machines_without_a_named_box(program, named, state, box):
    states(program, admin_1="running", agent_1=state)
    cluster = replace(VIRTUAL, driver_settings={"provider": "libvirt", "box": named})
    assert vagrant.get(cluster).prepare(lambda *_: None)["box"] == box


@pytest.mark.parametrize(("why", "emulated"), [("", False), ("there is no /dev/kvm", True)])
def test_libvirt_emulates_only_without_kvm(monkeypatch, why, emulated):
    monkeypatch.setattr(vagrant, "why_emulated", lambda: why)
    assert vagrant.inputs(VIRTUAL)["emulated"] is emulated


def test_vagrant_must_remember_virtual_machines_where_bootstrap_looks(monkeypatch):
    ours = paths.state_dir("test") / "dot-vagrant"
    monkeypatch.delenv("VAGRANT_DOTFILE_PATH", raising=False)
    vagrant.refuse_other_dotfile(CLUSTER)  # containers are found by their labels
    with pytest.raises(UsageError) as failure:
        vagrant.refuse_other_dotfile(VIRTUAL)
    assert failure.value.next_step == f"export VAGRANT_DOTFILE_PATH={ours}"
    monkeypatch.setenv("VAGRANT_DOTFILE_PATH", str(ours))
    vagrant.refuse_other_dotfile(VIRTUAL)


def test_only_what_vagrant_made_is_removed(program):
    states(program, admin_1="running", agent_1="not_created")
    assert drivers.get(VIRTUAL).destroy() == ("admin-1",)
    assert drivers.get(VIRTUAL).destroy("agent-1") == ()
    assert calls(program) == ["status", "destroy", "status"]


def test_a_failure_of_vagrant_is_reported_with_its_last_lines(program):
    states(program, admin_1="not_created", agent_1="not_created")
    Path(f"{program}.broken").touch()
    with pytest.raises(MachinesError) as failure:
        drivers.get(VIRTUAL).create(lambda *_: None)
    assert failure.value.what == "vagrant up ended with status 1"
    assert list(failure.value.lines) == ["==> agent-1: no such box", "it is not there"]


def test_without_vagrant_the_error_names_what_to_install(monkeypatch):
    monkeypatch.setattr(engine, "missing_packages", lambda programs: sorted(set(programs.values())))
    monkeypatch.setattr(engine, "privilege", lambda: None)
    with pytest.raises(EngineError, match="vagrant") as failure:
        vagrant_cli.ensure(lambda *_: None, "docker")
    assert "apt-get install --no-install-recommends vagrant" in failure.value.next_step


def test_the_key_is_put_in_place_once(tmp_path):
    script = (paths.CHECKOUT / "vagrant" / "root_key.sh").read_text().replace("/root", str(tmp_path))
    for _ in range(2):
        subprocess.run(["sh", "-c", script, "sh", "ssh-ed25519 A test"], check=True)
    assert (tmp_path / ".ssh" / "authorized_keys").read_text() == "ssh-ed25519 A test\n"
