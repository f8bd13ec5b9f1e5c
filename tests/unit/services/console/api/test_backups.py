"""The list of an application's backups."""

import asyncio
from unittest.mock import AsyncMock

from stand_ins.small_console import serving, small_console, token_of

from services.backup.archive import expiry
from services.console.data import backups


def test_the_first_backup_of_the_list_is_no_base_of_the_archive(monkeypatch):
    async def listed():
        headers = {"Authorization": f"Bearer {await token_of(console := small_console())}"}
        async with serving(console) as client, client.get("/v1/apps/shop/db/backups", headers=headers) as response:
            return await response.json()

    base, own = {"name": "2", "by": expiry.BY}, {"name": "1", "by": "ann"}
    monkeypatch.setattr(backups, "listed", AsyncMock(return_value=[base, own]))
    assert asyncio.run(listed()) == {"app": "shop/db", "backups": [own], "bases": [base]}
