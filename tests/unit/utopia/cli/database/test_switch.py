"""Commands wait for the primary of a pair."""

from unittest import mock

import pytest

from utopia.cli.database import switch
from utopia_lib.base.errors import UtopiaError


def row(primary):
    return {"app": "shop/db", "team": "shop", "health": {"pair": {"primary": primary and {"app": primary}}}}


def test_it_waits_for_any_primary_or_for_one_member(monkeypatch):
    monkeypatch.setattr(switch, "_LOOK_SECONDS", 0)
    console = mock.Mock()
    console.get.side_effect = [{"databases": [row(each)]} for each in ("shop/db", None, "shop/db-twin")]
    assert switch.awaited(console, row(None)) == {"app": "shop/db"}
    assert switch.awaited(console, row("shop/db"), "shop/db-twin") == {"app": "shop/db-twin"}
    monkeypatch.setattr(switch, "_SECONDS", -1)
    with pytest.raises(UtopiaError, match="no primary"):
        switch.awaited(console, row(None))
