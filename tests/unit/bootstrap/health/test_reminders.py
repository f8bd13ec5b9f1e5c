"""`status` warns of what gets worse with time, and keeps its exit status."""

from __future__ import annotations

import asyncio
import base64
import json
import shlex
import subprocess
import time
from dataclasses import replace

import pytest
from samples.more_topologies import one_host, with_settings

from bootstrap.cli import status as command
from bootstrap.drivers import ssh_access
from bootstrap.health import View, exits, reminders, status
from bootstrap.health.net import Answer, Login
from bootstrap.phases import verify
from bootstrap.ssh import known_hosts
from bootstrap.state import certificates, shared_files
from bootstrap.topology import backup, config
from services.exporter.metrics import Metrics
from services.exporter.sources import certificates as exported


@pytest.fixture
def view(tmp_path):
    settings = {"utopia-backup": {"destination": "/mnt/backup"}}
    logins = dict.fromkeys(status.LOGINS, Login("operator", "s3cret"))
    return View(config.load(one_host(tmp_path, settings=settings)), logins=logins, seconds=30)


def answer(view, monkeypatch, document, code=200):
    certificates.Authority(view.cluster.env).issue("admin-1", ["admin-1"], [])
    monkeypatch.setattr(reminders, "get", lambda *_, **__: Answer(code, {}, json.dumps(document).encode()))


@pytest.mark.parametrize(
    ("ca", "leaf", "steps"),
    [
        (3650, 825, []),
        (181, 31, []),
        (179, 825, ["rotate ca"]),
        (3650, 29, ["cluster"]),
        (0, 0, ["rotate ca", "cluster"]),
    ],
)
def test_certificates_warn_before_their_end(view, monkeypatch, ca, leaf, steps):
    assert reminders.of_certificates(view) == [], "before the first run"
    monkeypatch.setattr(certificates, "CA_DAYS", ca)
    monkeypatch.setattr(certificates, "LEAF_DAYS", leaf)
    certificates.Authority("one").issue("admin-1", ["admin-1"], [])
    assert [each.next_step for each in reminders.of_certificates(view)] == list(map(view.command, steps))
    assert ["rotate ca" in text for text in verify._risks(view.cluster)] == [True] * (ca < 180)
    metrics = Metrics()
    asyncio.run(exported.collect(metrics, (), str(view.ca)))
    line = next(line for line in metrics.text().decode().splitlines() if line.startswith("utopia_ca_ends_seconds"))
    assert float(line.split()[1]) == pytest.approx(time.time() + ca * 86400, abs=600)


def test_a_damaged_certificate_is_unknown(view):
    certificates.Authority("one").issue("admin-1", ["admin-1"], [])
    view.ca.with_name("admin-1.crt").write_text("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
    assert [each.text.partition(",")[0] for each in reminders.of_certificates(view)] == ["unknown"]


@pytest.mark.parametrize("known", [{"same_disk": ["/var/lib/utopia-data"]}, {"same_disk": []}, {"same_disk": None}, {}])
def test_a_backup_on_the_disk_of_its_data(view, monkeypatch, known):
    assert "/var/lib/utopia-data" in backup.of(view.cluster, backup.nodes(view.cluster)[0])["config"]["local_folders"]
    answer(view, monkeypatch, {"destination": "/mnt/backup", **known})
    monkeypatch.setattr(status, "logins", lambda _env: view.logins)
    expected = ["admin-1: /mnt/backup is on the same disk as /var/lib/utopia-data"] * bool(known.get("same_disk"))
    assert [each.text.partition(",")[0] for each in reminders.of_backups(view)] == expected
    assert [text.partition(",")[0] for text in verify._risks(view.cluster)] == expected


@pytest.mark.parametrize(
    ("place", "key_of", "node"),
    [
        ("sftp:b@localhost:/srv", "", "admin-1"),
        ("sftp://b@[::1]:2222//srv", "", "admin-1"),
        ("sftp:b@control-2:/srv", "", "control-2"),
        ("sftp:b@10.20.0.11:/srv", "", "control-1"),
        ("sftp:b@Agent-03.prod.example.com.:/srv", "", "agent-03"),
        ("sftp:b@nas.example.com:/srv", "agent-02", "agent-02"),
        ("s3:https://agent-01:9000/bucket", "", "agent-01"),
        ("sftp:b@nas.example.com:/srv", "", ""),
        ("sftp:b@edge-1:/srv", "edge-1", ""),  # it has no data
        ("/mnt/backup", "", ""),
    ],
)
def test_a_backup_on_a_host_with_data(tmp_path, place, key_of, node):
    def key(name):
        return "ssh-ed25519 " + base64.b64encode(b"\0\0\0\x0bssh-ed25519" + name.encode().ljust(36)).decode()

    own = {"destination": place} | ({"host_key": f"{key(key_of)} root@nas"} if place.startswith("sftp") else {})
    cluster = config.load(with_settings(tmp_path, {"utopia-backup": own}))
    known_hosts.record(cluster.env, [replace(m, host_keys=(key(m.node),)) for m in ssh_access.machines(cluster)])
    expected = [f"{node}: {place} is on the same host"] * bool(node)
    assert [each.text.partition(" as ")[0] for each in reminders.of_backups(View(cluster))] == expected
    assert [text.partition(" as ")[0] for text in verify._risks(cluster)] == expected


def test_tokens_and_data_of_applications(view, monkeypatch):
    tokens = [{"team": "shop", "name": "ci", "expires": 4_000_000_000}, {"team": "shop", "name": "old", "expires": 0}]
    tokens[0]["renewal"] = "utopia admin tokens add NEW_NAME --team shop"
    left = {"app": "shop/db", "host": "a", "bytes": None}
    measured = {"at": time.time() - 330, "folders": [left, {**left, "bytes": 3 << 30, "name": "b-1"}]}
    answer(view, monkeypatch, {"tokens": tokens, "orphans": [tokens[0] | {"by": "dev3"}], "set_aside": measured})
    assert [f"{each.text}; {each.next_step}" for each in reminders.of_console(view)] == [
        "the CI token shop/ci expires on 2096-10-02 07:06 UTC; utopia admin tokens add NEW_NAME --team shop",
        "the CI token shop/old expired on 1970-01-01 00:00 UTC; utopia admin tokens remove old --team shop",
        "the CI token shop/ci is still valid, although its creator dev3 has left the team; "
        "utopia admin tokens remove ci --team shop",
        "a: an unknown size in what shop/db has left (5 minutes ago); utopia data remove -a shop/db --host a",
        "a: 3.0 GiB in the former folder b-1 of shop/db (5 minutes ago); "
        "utopia data remove -a shop/db --host a --former b-1",
    ]
    silent = {"at": time.time(), "folders": [], "unanswered": [{"host": "b", "reason": "no connection"}]}
    answer(view, monkeypatch, {"tokens": [], "set_aside": silent})
    assert [each.text for each in reminders.of_console(view)] == [
        "b: its former data folders cannot be listed: no connection"
    ]
    answer(view, monkeypatch, {"tokens": [], "set_aside": None, "problem": "slow"})
    assert reminders.of_console(view)[0].text.startswith("unknown for applications (slow)")
    answer(view, monkeypatch, {}, 401)
    assert reminders.of_console(view) == [], "a console of an earlier release"


def test_the_printed_commands_delete_only_what_was_set_aside(view, tmp_path, monkeypatch):
    root = tmp_path / "my data"
    aside, kept = ["images.before-Ab12", "zk/set-aside-1700000000"], ["images", "zk/version-2"]
    for name in aside + kept:
        (root / name).mkdir(parents=True)
        (root / name / "file").write_bytes(b"x" * (2 << 20))
    own = {
        "zookeeper": dict.fromkeys(("data_dir", "log_dir"), f"{root}/zk"),
        "utopia-registry": {"data_dir": f"{root}/images"},
    }
    view = replace(view, cluster=replace(view.cluster, settings=own))

    def shell(words):
        return subprocess.run(" ".join(words), shell=True, capture_output=True, text=True, check=True).stdout

    monkeypatch.setattr(reminders, "_as_root", lambda script: script.replace("timeout 0.7", ""))
    monkeypatch.setattr(exits, "over_ssh", lambda _view, _node, words, _seconds: shell(words))
    found = [each for each in reminders.of_nodes(view) if str(root) in each.text]
    assert [each.text for each in found] == [f"admin-1: 2.0 MiB in {root}/{name}" for name in aside]
    for each in found:
        remote = shlex.split(each.next_step.partition(" -- sudo ")[2])
        assert [word.startswith(str(root)) for word in shlex.split(" ".join(remote))] == [False, False, True]
        shell(remote)
    assert sorted(str(file.parent.relative_to(root)) for file in root.rglob("file")) == kept


def test_set_aside_data_is_no_problem_and_its_deletion_is_not_the_next_step(view):
    assert reminders.of_state_folder(view) == []
    folder = shared_files.set_aside("one", {"secrets/a": b"old"}).parent
    (notice,) = reminders.of_state_folder(view)
    assert notice.next_step == f"rm -r {folder}"
    found = status.Status("one", (), 1, notices=(notice,) * 30)
    assert found.exit_status == 0
    first, last = command.screen(found, 200, 40)
    assert first.endswith("in 1 former file of the state folder and 29 more; --all shows the commands")
    assert last.startswith("one: healthy")
