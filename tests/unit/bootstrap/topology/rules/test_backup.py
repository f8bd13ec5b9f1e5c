"""Wrong settings of the backup are all reported, each at its key."""

from __future__ import annotations

import random
from pathlib import Path
from typing import Any

import pytest
from labs import backup_lab
from samples.self_signed import certificate

from bootstrap.topology import config, plan
from services.backup import settings as service


@pytest.fixture(autouse=True)
def _own_state_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))


def check(folder: Path, settings: Any) -> config.Checked:
    def change(document: dict[str, Any]) -> None:
        document["settings"]["utopia-backup"] = settings

    return config.check(backup_lab.write(folder, "slim", 71, change=change).spec)


def found(folder: Path, settings: Any) -> set[tuple[str, str]]:
    return {(each.severity, ".".join(map(str, each.keys[2:]))) for each in check(folder, settings).findings}


def test_all_errors_are_reported_at_once(tmp_path: Path) -> None:
    keep = {"last": 0, "yearly": 1, "daily": "7"}
    settings = {"destination": "sftp:u@nas:/b", "every": "soon", "keep": keep, "log_index": "yes", "passwort": "x"}
    wrong = ("host_key", "every", "keep.last", "keep.yearly", "keep.daily", "log_index", "passwort")
    assert found(tmp_path, settings) == {("error", key) for key in wrong}


@pytest.mark.parametrize(
    "text",
    ["backups", "/", "/var", "/etc/b", "/tmp", "/var/lib/utopia-backup/b", "/srv/utopia/b", "/a/../etc", "/a b", 7],
)
def test_a_folder_that_cannot_keep_backups_is_refused(tmp_path: Path, text: Any) -> None:
    assert found(tmp_path, {"destination": text}) == {("error", "destination")}


def test_a_password_in_a_destination_is_not_repeated(tmp_path: Path) -> None:
    (finding,) = check(tmp_path, {"destination": "s3:https://key:hunter2@s3.example.com/b"}).findings
    assert "hunter2" not in f"{finding} {finding.as_json()}"


@pytest.mark.parametrize(
    ("settings", "key"), [({"every": "1h"}, ""), ({"destination": "/backup", "log_index": True}, "log_index")]
)
def test_a_setting_without_effect_is_a_warning(tmp_path: Path, settings: dict[str, Any], key: str) -> None:
    assert found(tmp_path, settings) == {("warning", key)}


def test_the_ca_is_the_text_of_a_certificate(tmp_path: Path) -> None:
    s3, both = {"destination": "s3:https://s3.example.com/b"}, certificate("s3.example.com").decode()
    public = both[both.index("-----BEGIN CERT") : both.index("-----END CERTIFICATE-----") + 26]
    assert found(tmp_path, s3 | {"ca": public}) == set()
    for wrong in ("/etc/ssl/ca.crt", both, "", 5):
        assert found(tmp_path, s3 | {"ca": wrong}) == {("error", "ca")}


def test_the_role_cannot_be_given_by_hand(tmp_path: Path) -> None:
    env = backup_lab.write(tmp_path, "slim", 71, change=lambda d: d["nodes"]["agent-1"]["roles"].append("backup"))
    (finding,) = config.check(env.spec).findings
    assert (finding.path, finding.severity) == ("nodes.agent-1.roles", "error")
    assert "destination" in finding.fix


def test_whatever_passes_validation_the_service_accepts(tmp_path: Path) -> None:
    chance, passed = random.Random(30), 0
    odd: list[Any] = [None, "", 0, -1, 1.5, True, [], {}, "x\ny", {"last": None}, {1: 2}]
    good = {"destination": "/backup", "every": "1d", "keep": {"daily": 0}, "log_index": False, "host_key": ""}
    for _ in range(40):
        settings = {key: chance.choice(odd) if chance.random() < 0.2 else value for key, value in good.items()}
        cluster = check(tmp_path, settings).cluster
        if cluster and cluster.with_role("backup"):
            service.parse({**plan.make(cluster).node_pillar["admin-1"]["backup"]["config"], "lineage": "a"}, "plan")
            passed += 1
    assert 5 < passed < 35


@pytest.mark.parametrize(("host", "wrong"), [("s3.us-east-1", True), ("s3.eu-central-1", False), ("s3", False)])
def test_a_region_that_contradicts_the_destination(tmp_path: Path, host: str, wrong: bool) -> None:
    settings = {"destination": f"s3:https://{host}.amazonaws.com/b", "region": "eu-central-1"}
    assert found(tmp_path, settings) == ({("warning", "region")} if wrong else set())
