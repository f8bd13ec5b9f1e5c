"""Backups of a database with a standby come from its primary."""

import json
from dataclasses import replace
from unittest import mock

import pytest

from services.backup.archive import follower
from services.backup.data import primaries
from services.backup.data.applications import Application
from utopia_lib.backups.errors import PartError

FIRST = Application("shop/db", "agent-1", 1, True, frozenset({"task"}), member="shop/db")
PAIR = replace(FIRST, members=(FIRST, replace(FIRST, id="shop/db-twin", host="agent-2", member="shop/db-twin")))


def located(*reports):
    def ask(_method, host, _path):
        return {"databases": {"task": {"now": 100, "report": json.dumps(reports[host == "agent-2"])}}}

    return primaries.located(mock.Mock(ask=ask), PAIR)


def test_the_folder_of_the_twin_is_saved_under_the_name_of_the_database():
    found = located({"role": "standby", "at": 99}, {"role": "primary", "at": 99})
    assert (found.id, found.home, found.folder, found.host) == ("shop/db", "agent-1", "shop/db-twin", "agent-2")


@pytest.mark.parametrize("report", [{"role": "behind", "at": 99}, {"role": "primary", "at": 1}, [], {}])
def test_no_copy_that_may_lack_rows_is_saved(report):
    with pytest.raises(PartError, match="neither member"):
        located(report, report)


def test_the_last_wal_of_a_former_primary_is_fetched_before_it_is_healthy_again(monkeypatch):
    first, twin = PAIR.members
    app = replace(PAIR, members=(replace(first, serving=frozenset()), twin))
    monkeypatch.setattr(follower, "Agents", mock.Mock())
    monkeypatch.setattr(primaries, "located", lambda *_: twin)
    monkeypatch.setattr(follower.Follower, "_drain", drain := mock.Mock())
    assert follower.Follower(mock.Mock(), app)._primary() == twin
    assert [each.args[0].folder for each in drain.mock_calls] == ["shop/db"]
