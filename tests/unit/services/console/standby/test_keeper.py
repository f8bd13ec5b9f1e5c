"""When the leader replaces a standby, and when it starts a member again."""

from __future__ import annotations

import asyncio
import json
from types import SimpleNamespace
from unittest import mock

import pytest

from services.console.records.pairs import Records
from services.console.standby import keeper

FIRST, TWIN = (SimpleNamespace(id=f"/shop/{name}", instances=()) for name in ("db", "db-twin"))


@pytest.fixture
def releases(monkeypatch):
    """Return the deployments. The host of the twin has left the topology, and the store has other addresses."""

    async def gather(_console, app):
        return SimpleNamespace(app=app, data_host=f"/{app}", running=None)

    monkeypatch.setattr(keeper, "gather", gather)
    monkeypatch.setattr(keeper.folders, "host_of", lambda member: member.id)
    monkeypatch.setattr(keeper.agents, "access", lambda *_: [[FIRST.id]])
    monkeypatch.setattr(keeper.mesos, "slaves", mock.AsyncMock(return_value=[]))
    monkeypatch.setattr(keeper.lost_data, "find", mock.AsyncMock(return_value=None))
    monkeypatch.setattr(keeper.draft, "live_spec", lambda _: "old")
    monkeypatch.setattr(keeper.standby, "with_store", lambda *_: "new")
    monkeypatch.setattr(keeper, "releases", made := mock.AsyncMock())
    return made


@pytest.mark.parametrize(
    ("primary", "more", "is_replaced"),
    [("db", {}, True), ("db", {"members/db-twin": "{}"}, False), ("db", {"leader": ""}, False), ("db-twin", {}, False)],
)
def test_only_a_standby_that_does_not_run_is_replaced(releases, primary, more, is_replaced):
    seen = Records({"leader": primary, "sync": json.dumps({"leader": primary}), **more})
    asyncio.run(keeper.Keeper(mock.Mock(), "shop/db")._mend(seen, TWIN, FIRST))
    assert releases.replace_host.called == is_replaced


def test_a_member_that_has_its_folder_gets_the_new_addresses(releases):
    asyncio.run(keeper.Keeper(mock.Mock(), "shop/db")._renew(TWIN, FIRST))
    assert [(each.args[1].app, each.args[2]) for each in releases.repeat.mock_calls] == [("shop/db", "new")]
