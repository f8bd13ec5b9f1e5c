"""A removal notes the secrets that it leaves. If it cannot, they all keep the name taken."""

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from services.console.errors import unchanged
from services.console.releases import owners

SECRET = SimpleNamespace(name="KEY", at=7, revision=1)


@pytest.mark.parametrize(
    ("at_removal", "left", "is_taken"),
    [([SECRET], {"KEY": 7}, True), ([], {}, False), (unchanged("the scheduler is away", 503), None, True)],
)
def test_which_secrets_keep_the_name(at_removal, left, is_taken, monkeypatch):
    monkeypatch.setattr(owners.secrets, "are_supported", lambda _: True)
    monkeypatch.setattr(owners.secrets, "listed", AsyncMock(side_effect=[at_removal, [SECRET]]))
    monkeypatch.setattr(owners.secret_checks, "staying", AsyncMock(return_value=["KEY"]))
    noted = asyncio.run(owners.left_secrets(None, "shop/cart"))
    facts = SimpleNamespace(app="shop/cart", releases=[SimpleNamespace(result="live", left_secrets=noted)])
    assert (noted, asyncio.run(owners._has_old_secrets(None, facts))) == (left, is_taken)
