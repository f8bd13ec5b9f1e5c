"""What a member of a pair records."""

from __future__ import annotations

import os
from unittest import mock

import pytest

from services.database.folders import Folders
from services.database.pair import member
from services.database.pair.promoting import LED
from services.database.pair.store import Records


@pytest.mark.parametrize(("leader", "is_recorded"), [("db", True), ("db-twin", False), ("", False)])
def test_it_records_the_last_time_at_which_it_had_the_lock(tmp_path, monkeypatch, leader, is_recorded):
    (led := tmp_path / LED).touch()
    os.utime(led, (1, 1))
    monkeypatch.setattr(member, "Store", lambda _: mock.Mock(read=lambda: Records(leader=leader)))
    member.Member(mock.Mock(), Folders(tmp_path), mock.Mock(), "db", ["db", "db-twin"])._read()
    assert (led.stat().st_mtime > 1) == is_recorded
