"""The files of the role backup, and what other roles get because of it."""

from __future__ import annotations

import json

import pytest
from harness.golden_files import GOLDEN, expected, recorded
from samples.more_topologies import with_backup
from samples.self_signed import certificate

from bootstrap.base import paths
from services.backup import settings as service

CONFIG, UNIT = "/etc/utopia-backup/config.json", "/etc/systemd/system/utopia-backup.service"


@pytest.fixture
def admin(render, minions, tmp_path):
    """Return a function that renders the admin node with these settings of the backup."""

    def rendered_with(**settings):
        chosen = {"admin": minions(with_backup(tmp_path, settings))["backed/admin-1"]}
        answer = render(paths.SALT, chosen)["admin"]
        assert not answer["errors"]
        return answer

    return rendered_with


def test_its_files_are_the_golden_ones(rendered):
    files = {path: text for path, text in recorded(rendered["backed/admin-1"]).items() if "backup" in path}
    assert files == expected(GOLDEN / "backup", {"backed/admin-1": files})["backed/admin-1"]


def test_every_file_that_its_settings_name_is_written(admin):
    both = certificate("s3.example.com").decode()
    answer = admin(destination="s3:https://s3.example.com/b", ca=both[: both.index("-----BEGIN PRIV")], log_index=True)
    found = service.parse(json.loads(answer["files"][CONFIG]), CONFIG)
    named = {found.password_file, found.s3_file, found.s3_ca_file, found.certificate, found.key, found.login_file}
    named |= {each.login_file for each in (found.zookeeper, found.registry, found.index, found.scheduler)}
    assert named | {found.agents.file} <= {chunk["name"] for chunk in answer["chunks"]}


@pytest.mark.parametrize(
    ("destination", "opened"),
    [
        ("s3:https://s3.example.com/b", []),
        ("/mnt/b", ["ProtectSystem=full"]),
        ("/home/me/b", ["ProtectSystem=full", "ProtectHome=no"]),
        ("/var/tmp/b", ["ProtectSystem=full", "PrivateTmp=no"]),
    ],
)
def test_the_sandbox_opens_only_as_far_as_the_destination_needs(admin, destination, opened):
    lines = admin(destination=destination)["files"][UNIT].splitlines()
    assert [line for line in lines if line in ("ProtectSystem=full", "ProtectHome=no", "PrivateTmp=no")] == opened


def test_consoles_agents_the_registry_and_the_exporter_know_it(rendered):
    def config(node, service_name):
        return json.loads(rendered[node]["files"][f"/etc/{service_name}/config.json"])

    both = ["10.20.0.10", "10.20.0.11"]
    assert config("backed/control-1", "utopia-console")["backup"]["urls"] == [f"https://{each}:8090" for each in both]
    assert config("backed/agent-01", "utopia-data")["backups"] == both
    second = service.parse(config("backed/control-1", "utopia-backup"), CONFIG)
    assert (second.peer, second.is_second) == ("10.20.0.10:8090", True)
    assert config("backed/admin-1", "utopia-registry")["backup_login_file"] in rendered["backed/admin-1"]["files"]
    assert config("backed/admin-1", "utopia-exporter")["relays"]["backup"]["url"] == "https://10.20.0.10:8090/metrics"


@pytest.mark.parametrize(("env", "old"), [("prod", 1), ("backed", 1), ("local", 0)])
def test_alerts(rendered, env, old):
    rules = rendered[f"{env}/admin-1"]["files"]["/etc/prometheus/rules.yml"]
    assert rules.count("alert: BackupOld") == old
