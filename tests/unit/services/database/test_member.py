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


@pytest.mark.parametrize(
    ("name", "release", "is_ready"), [("db", "1", True), ("db", "2", False), ("db-twin", "2", True)]
)
def test_only_a_new_release_of_the_first_member_must_lead_to_be_ready(tmp_path, monkeypatch, name, release, is_ready):
    def started(number, role):
        monkeypatch.setenv("MARATHON_APP_LABEL_UTOPIA_RELEASE", number)
        server = mock.Mock(password="p", further=(), extensions=())
        made = member.Member(server, Folders(tmp_path), mock.Mock(password="s"), name, ["db", "db-twin"])
        made.patroni = mock.Mock(role=role)
        return made

    monkeypatch.setattr(member, "Store", mock.Mock())
    monkeypatch.setattr(member, "READY", tmp_path / "ready")
    started("1", member.PRIMARY)._settle("pair")
    started(release, member.STANDBY)._note_role()
    assert member.READY.exists() == is_ready
