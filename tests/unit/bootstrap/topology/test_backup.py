"""A destination gives the admin node the role backup, with only the secrets and callers that it needs."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from labs import backup_lab
from samples.more_topologies import with_backup

from bootstrap.base.errors import UsageError
from bootstrap.drivers import docker_machine, image
from bootstrap.operations.restore.request import Options, Request
from bootstrap.preflight import operator_secrets
from bootstrap.topology import backup, config, firewall, plan
from bootstrap.topology.plan import Plan
from services.backup import settings as service
from services.backup.own import places

HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"


@pytest.fixture(autouse=True)
def _own_state_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))


def slim(folder: Path, change: backup_lab.Change | None = None) -> Plan:
    return plan.make(config.load(backup_lab.write(folder, "slim", 71, change=change).spec))


def settings_of(made: Plan) -> service.Settings:
    return service.parse({**made.node_pillar["admin-1"]["backup"]["config"], "lineage": "a"}, "the plan")


def test_production_keeps_backups_on_two_of_its_machines_with_a_generated_password(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    made = plan.make(config.load("prod"))
    service = made.node_pillar["admin-1"]["backup"]["config"]
    assert (service["destination"], service["copy_on"]) == (backup.OWN_FOLDER, "agent-01")
    assert [node for node, names in made.secrets.items() if backup.PASSWORD in names] == ["admin-1"]
    assert backup.PASSWORD not in operator_secrets.wanted(made)


def test_elsewhere_nothing_has_the_role_or_its_secrets() -> None:
    made = plan.make(config.load("local"))
    assert not made.cluster.with_role(backup.ROLE)
    assert [name for names in made.secrets.values() for name in names if "backup" in name] == []
    assert "backup" not in made.pillar["firewall"]["callers"]
    assert "backup" not in made.pillar["console"]["services"]


@pytest.mark.parametrize(
    ("settings", "given"),
    [
        ({"destination": "/mnt/backup"}, set()),
        ({"destination": "s3:https://s3.example.com/b"}, {backup.S3_KEYS}),
        ({"destination": "sftp:u@nas.example.com:/b", "host_key": HOST_KEY}, {backup.SSH_KEY}),
    ],
)
def test_only_its_nodes_get_the_secrets_of_its_kind_of_destination(
    tmp_path: Path, settings: dict[str, Any], given: set[str]
) -> None:
    made = plan.make(config.load(with_backup(tmp_path, settings)))
    found = {(node, name) for node, names in made.secrets.items() for name in names if name.startswith("given-")}
    nodes = ["admin-1", "control-1"] if given else ["admin-1"]
    assert found == {(node, name) for node in nodes for name in {backup.PASSWORD, *given}}
    assert [node for node, pillar in made.node_pillar.items() if "backup" in pillar] == nodes
    assert settings_of(made).destination == settings["destination"]


@pytest.mark.parametrize("wanted", [False, True])
def test_the_login_of_the_log_index_is_given_only_if_it_is_included(tmp_path: Path, wanted: bool) -> None:
    made = plan.make(config.load(with_backup(tmp_path, {"destination": "/mnt/backup", "log_index": wanted})))
    assert ("elasticsearch-operator" in made.secrets["admin-1"]) == wanted
    assert (settings_of(made).index is not None) == wanted


def test_the_role_table_lists_every_secret_of_the_role(tmp_path: Path) -> None:
    cluster = config.load(with_backup(tmp_path))
    row = cluster.roles[backup.ROLE]
    assert set(backup.with_secrets(cluster, row).secrets) == set(row.secrets) - {backup.SSH_KEY}


def test_it_may_call_what_it_saves_and_agents_may_not_call_it(tmp_path: Path) -> None:
    rules = firewall.of(config.load(with_backup(tmp_path)))
    assert {(rule.role, rule.what) for rule in rules if backup.ROLE in rule.callers} == {
        ("zookeeper", "secure"),
        ("marathon", "http"),
        ("mesos-agent", "data"),
        ("registry", "https"),
        ("backup", "https"),
    }
    assert [rule.callers for rule in rules if rule.role == backup.ROLE] == [("console", "backup", "operator")]


def test_an_admin_node_alone_can_have_it(tmp_path: Path) -> None:
    def alone(document: dict[str, Any]) -> None:
        document["nodes"] = {"admin-1": {"address": "172.30.71.10", "roles": ["admin"]}}
        del document["driver"]["publish"]

    made = slim(tmp_path, alone)
    found = settings_of(made)
    assert (found.zookeeper, found.registry, found.scheduler, found.agents, found.index) == (None,) * 5
    assert set(made.secrets["admin-1"]) == {"salt-api", "backup-operator", backup.PASSWORD}


def test_it_waits_for_no_service_that_a_restore_must_fill_first(tmp_path: Path) -> None:
    assert [phase.needs for phase in slim(tmp_path).phases if phase.name == backup.ROLE] == [("admin",)]


def test_docker_mounts_a_folder_into_the_admin_machine_and_needs_no_other_image(tmp_path: Path) -> None:
    cluster, mount = slim(tmp_path).cluster, f"--volume={tmp_path}/destination:{tmp_path}/destination"
    having = [n.name for n in cluster.nodes if mount in docker_machine.create_arguments(cluster, n, cgroup_v2=True)]
    assert having == ["admin-1"]
    assert image.image_roles(cluster) == image.roles_in_use(config.load("local"))


def test_the_service_and_a_restore_get_the_region(tmp_path: Path) -> None:
    env = with_backup(tmp_path, {"destination": "s3:https://s3.example.com/b", "region": "a-1", "bucket_lookup": "dns"})
    wanted = ["--option=s3.region=a-1", "--option=s3.bucket-lookup=dns"]

    def of_restore(source: str | None, *given: str) -> list[str]:
        options = Options(env, "", None, source, "password", "keys", None, None, *given)
        return Request(options, Mock())._access().s3_options()

    assert settings_of(plan.make(config.load(env))).access.s3_options() == of_restore(None) == wanted
    assert of_restore("s3:https://other.example.com/b") == []
    assert of_restore("s3:https://other.example.com/b", "a-1", "dns") == wanted
    with pytest.raises(UsageError, match="--region: expected"):
        of_restore(None, "a,b")


def test_a_wrong_region_and_style_are_reported(tmp_path: Path) -> None:
    wrong = {"region": "EU West", "bucket_lookup": "virtual"}
    found = config.check(with_backup(tmp_path, {"destination": "s3:https://s3.example.com/b", **wrong})).findings
    assert {each.keys[-1] for each in found if each.severity == "error"} == wrong.keys()


def test_own_backups_know_the_log_index_only_on_their_own_node() -> None:
    cluster = config.load("prod")
    assert "log_index_disk" not in backup.of(cluster, *backup.nodes(cluster))["config"]
    nodes = [replace(n, roles=(*n.roles, "elasticsearch")) if backup.ROLE in n.roles else n for n in cluster.nodes]
    cluster = replace(cluster, nodes=tuple(nodes))
    written = backup.of(cluster, *backup.nodes(cluster))["config"]
    repository = places.local(service.parse({**written, "lineage": "a"}, "the plan"))
    assert repository.log_index == ("/var/lib/elasticsearch", "85%")


S3 = {"destination": "s3:https://s3.example.com/b"}


def with_registries(folder: Path, settings: dict[str, str], *holders: str) -> Plan:
    """Return a plan that lists the admin node last, and has the range store-[1:2]."""

    def change(document: dict[str, Any]) -> None:
        nodes = document["nodes"]
        nodes["store-[1:2]"] = {"address": "172.30.71.[31:32]", "roles": []}
        nodes["admin-1"] = nodes.pop("admin-1") | {"roles": ["admin"]}
        for name in holders:
            nodes[name]["roles"].append("registry")
        document["settings"][backup.COMPONENT] = settings
        del document["driver"]["publish"]

    return slim(folder, change)


@pytest.mark.parametrize(
    ("settings", "holders", "others"),
    [
        (S3, ("admin-1", "control-1"), ["control-1"]),
        (S3, ("control-1", "agent-1"), ["control-1"]),
        (S3, ("store-[1:2]",), ["store-1"]),
        (S3, ("control-1",), []),
        ({"destination": "sftp:a@nas.example.com:/b", "host_key": HOST_KEY}, ("admin-1", "agent-1"), ["agent-1"]),
        ({"destination": "sftp:a@localhost:/b", "host_key": HOST_KEY}, ("admin-1", "agent-1"), []),
        ({"destination": "/mnt/backup"}, ("admin-1", "control-1"), []),
        ({"destination": "own-machines"}, ("admin-1", "control-1"), []),
    ],
)
def test_two_registries_and_a_remote_destination_give_a_second_service(tmp_path, settings, holders, others) -> None:
    made = with_registries(tmp_path, settings, *holders)
    assert [node.name for node in backup.nodes(made.cluster)] == ["admin-1", *others]
    assert {name for name, names in made.secrets.items() if backup.PASSWORD in names} == {"admin-1", *others}
    assert bool(settings_of(made).peer) == bool(others)
    assert [str(node.address) for node in made.cluster.nodes if node.name == "store-2"] == ["172.30.71.32"]


def test_each_of_two_services_knows_the_other_and_both_registries(tmp_path: Path) -> None:
    made = with_registries(tmp_path, S3, "admin-1", "control-1")
    first = settings_of(made)
    second = service.parse({**made.node_pillar["control-1"]["backup"]["config"], "lineage": "a"}, "the plan")
    assert (first.peer, first.is_second, second.peer, second.is_second) == (second.bind, False, first.bind, True)
    assert not second.own_folder
    own, other = "https://172.30.71.10:5000", "https://172.30.71.11:5000"
    assert [(each.registry.url, *each.registry.others) for each in (first, second)] == [(own, other), (other, own)]
    assert len(made.pillar["console"]["services"]["backup"]["urls"]) == 2
