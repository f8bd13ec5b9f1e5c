"""What `status` makes of the backup service's own judgement."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from samples.more_topologies import with_backup

from bootstrap.health import View, backup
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


def test_only_production_without_a_destination_gets_a_notice(tmp_path: Path) -> None:
    (notice,) = backup.unconfigured(View(config.load("prod")))
    assert "not configured: set utopia-backup.destination" in notice.text
    assert backup.unconfigured(View(config.load("local"))) == []
    assert backup.unconfigured(View(config.load(with_backup(tmp_path)))) == []


def test_a_destination_that_no_run_has_applied_is_a_problem(tmp_path: Path) -> None:
    (row,) = backup.check(View(config.load(with_backup(tmp_path))))
    assert row.wrong
    assert row.next_step.startswith("bootstrap cluster")


@pytest.mark.parametrize("given", [{}, {"read_back": True}, {"read_back": False}])
def test_the_destination_is_read_back_unless_the_operator_declines(tmp_path: Path, given: dict[str, bool]) -> None:
    cluster = config.load(with_backup(tmp_path, {"destination": "/mnt/backups", **given}))
    assert pillar_of(cluster)["config"].get("read_back", False) == given.get("read_back", True)
