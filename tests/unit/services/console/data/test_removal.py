"""Backups must know that a team has deleted its current folder, also after it removed the application."""

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from stand_ins.small_console import small_console

from services.console.data import removal


@pytest.mark.parametrize(("host", "noted"), [("current", True), ("former", False)])
def test_only_the_current_folder_is_noted_as_removed(monkeypatch, host, noted):
    for name in ("running", "watches", "marathon", "data_hosts", "history", "_delete"):
        monkeypatch.setattr(removal, name, AsyncMock())
    removal.running.job_of.return_value = removal.marathon.read.return_value = None
    removal.data_hosts.read.return_value = "current"
    removal.history.numbers.return_value = [2, 1]
    removal._delete.return_value = SimpleNamespace(status=200, document={})
    asyncio.run(removal.remove(small_console(), "shop/db", host))
    assert removal.history.change.called is noted
