"""What `status` makes of the backup service's own judgement."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from samples.more_topologies import with_backup

from bootstrap.health import View, backup
from bootstrap.health.net import UnansweredError
from bootstrap.topology import config
from bootstrap.topology.backup import of as pillar_of

NOW = 1_800_000_000.0
NEWEST = {"name": "20270115-070000", "taken": NOW - 3600, "missing": []}
WELL = {"every": "6h", "every_seconds": 21600, "newest": NEWEST, "failure": None, "retention": ""}
WELL |= dict.fromkeys(("running", "hold", "old"), False)
ARCHIVE = {"state": "archiving", "lag": 50, "late": False, "gap": False, "problem": ""}
LATE = ARCHIVE | {"lag": 300, "late": True}


@pytest.mark.parametrize(
    ("differs", "wrong", "text"),
    [
        ({}, False, "newest backup 20270115-070000, 60 minutes old; every 6h"),
        ({"newest": None, "every_seconds": 0}, False, "no backup yet; no schedule"),
        ({"old": True, "newest": NEWEST | {"taken": NOW - 3 * 86400}}, True, "3 days old, although one is due"),
        ({"old": True, "newest": None}, True, "no backup yet, although"),
        ({"failure": {"message": "no space\n\x1b[2Jleft"}}, True, "the last backup failed: no space [2Jleft; newest"),
        ({"hold": True, "old": True}, True, "a restore is unfinished"),
        ({"newest": NEWEST | {"missing": ["images: no answer"]}}, True, "lacks images: no answer"),
        ({"newest": NEWEST | {"missing": ["data: no scheduler answers"]}}, True, "lacks data: no scheduler"),
        ({"newest": NEWEST | {"missing": [f"data shop/{n}: exit 1" for n in "abcde"]}}, False, "c: exit 1; and 2 more"),
        ({"newest": NEWEST | dict.fromkeys(("missing", "without_copy"), ("data a/b: gone",))}, True, "lacks data a/b"),
        ({"damage": "a pack is gone", "retention": "damaged"}, True, "backups may not restore: a pack is gone"),
        ({"of_own": ["the second copy is late"]}, True, "the second copy is late"),
        ({"stay": "/var/lib/own"}, False, "the earlier ones stay in /var/lib/own"),
        ({"unread": "cannot reach it"}, False, "not read back for a month: cannot reach it"),
        ({"retention": "locked"}, False, "old backups were not removed: locked"),
        ({"archives": {"a/b": ARCHIVE}}, False, "every 6h"),
        ({"archives": {"a/b": LATE | {"problem": "no answer"}}}, True, "lags behind a/b by 5 minutes (no answer)"),
        ({"archives": {"a/b": LATE | {"state": "waiting"}}}, True, "(a base is being taken)"),
        ({"archives": {"a/b": ARCHIVE | {"gap": True}}}, False, "some times cannot be recovered: a/b"),
    ],
)
def test_rows(tmp_path: Path, differs: dict[str, Any], wrong: bool, text: str) -> None:
    rows = backup.judged(View(config.load(with_backup(tmp_path))), "admin-1", WELL | differs, NOW)
    assert any(row.wrong for row in rows) == wrong
    assert text in rows[-1].detail
    assert all(row.next_step for row in rows if row.wrong)


@pytest.mark.parametrize(
    ("destination", "admin_is_the_agent", "labels", "is_problem"),
    [
        ("", True, {}, True),
        ("", True, {"UTOPIA_PREVIEW": "pr-1"}, False),
        ("", False, {}, False),
        ("own-machines", True, {}, False),
        ("/mnt/backup", True, {}, False),
    ],
)
def test_data_beside_its_only_backups_is_a_problem(monkeypatch, destination, admin_is_the_agent, labels, is_problem):
    cluster = config.load("prod")
    if admin_is_the_agent:
        (admin,) = cluster.with_role("admin")
        cluster = replace(cluster, nodes=(replace(admin, roles=(*admin.roles, "mesos-agent")),))
    cluster = replace(cluster, settings={"utopia-backup": {"destination": destination}})
    volumes = [{"hostPath": "/var/lib/utopia-data/shop/db"}]
    apps = [{"id": "/hello"}, {"id": "/shop/db", "container": {"volumes": volumes}, "labels": labels}]
    monkeypatch.setattr(backup.marathon, "applications", lambda _view: apps)
    monkeypatch.setattr(backup, "ask", lambda *_: WELL)
    wrong = [row for row in backup.check(View(cluster, logins={backup.SECRET: ("operator", "")})) if row.wrong]
    assert ["the data of shop/db has no copy outside" in row.detail for row in wrong] == [True] * is_problem


def test_a_destination_that_no_run_has_applied_is_a_problem(tmp_path: Path) -> None:
    rows = backup.check(View(config.load(with_backup(tmp_path))))
    assert {(row.wrong, row.next_step.startswith("bootstrap cluster")) for row in rows} == {(True, True)}


@pytest.mark.parametrize("given", [{}, {"read_back": True}, {"read_back": False}])
def test_the_destination_is_read_back_unless_the_operator_declines(tmp_path: Path, given: dict[str, bool]) -> None:
    cluster = config.load(with_backup(tmp_path, {"destination": "/mnt/backups", **given}))
    assert pillar_of(cluster, *cluster.with_role("backup"))["config"].get("read_back", False) == given.get(
        "read_back", True
    )


STANDBY = WELL | {"writes": False, "next": False, "ready": True}


def with_more_roles(tmp_path: Path, settings: dict[str, str] | None, *roles: str) -> View:
    cluster = config.load(with_backup(tmp_path, settings))
    nodes = (*cluster.with_role("admin"), replace(cluster.with_role("zookeeper")[0], roles=roles))
    return View(replace(cluster, nodes=nodes), logins={backup.SECRET: ("operator", "")})


@pytest.mark.parametrize(
    ("first", "second", "problems"),
    [
        (WELL, STANDBY, []),
        (STANDBY | {"next": True}, STANDBY, []),
        (STANDBY, WELL | {"old": True}, ["although one is due"]),
        (None, WELL, ["refuses connections"]),
        (None, STANDBY, ["refuses connections"]),
        (STANDBY, STANDBY, ["elected neither service"]),
        (WELL, STANDBY | {"ready": False}, ["cannot take over"]),
        (None, STANDBY | {"hold": True}, ["refuses connections", "a restore is unfinished"]),
    ],
)
def test_rows_of_two_services(tmp_path, monkeypatch, first, second, problems):
    def ask(_view, node):
        if (answer := first if "admin" in node.roles else second) is None:
            raise UnansweredError("refuses connections")
        return answer

    monkeypatch.setattr(backup, "ask", ask)
    rows = backup.check(with_more_roles(tmp_path, None, "registry", "backup"))
    assert len({row.node for row in rows}) == len(rows) == 2
    assert all(text in row.detail for text, row in zip(problems, [row for row in rows if row.wrong], strict=True))


@pytest.mark.parametrize("destination", ["/mnt/backup", "own-machines"])
@pytest.mark.parametrize("roles", [(), ("registry",)])
def test_a_folder_beside_two_registries_is_a_warning(tmp_path, monkeypatch, destination, roles):
    monkeypatch.setattr(backup, "ask", lambda *_: WELL)
    rows = backup.check(with_more_roles(tmp_path, {"destination": destination}, *roles))
    assert not any(row.wrong for row in rows)
    assert sum("cannot fail over" in row.detail for row in rows) == len(roles)
