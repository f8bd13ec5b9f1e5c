"""The garbage collection tells a lost store from that of a new environment."""

import asyncio
import contextlib
from types import SimpleNamespace

import pytest

from services.registry import garbage


class EmptyStore:
    """No one has logged in yet, or the data is lost."""

    async def get(self, _path, *, newest=False):
        return None

    async def names(self, _folder):
        return []


def test_the_offered_image_is_no_sign_of_a_loss(tmp_path, monkeypatch):
    monkeypatch.setattr(garbage, "_documents", lambda _: contextlib.nullcontext(EmptyStore()))
    settings = SimpleNamespace(folder=str(tmp_path), offers={"base/debian:latest": "debian.tar"})

    def store(repository):
        revision = tmp_path / "docker/registry/v2/repositories" / repository / "_manifests/revisions/sha256/ab"
        revision.mkdir(parents=True)
        (revision / "link").touch()

    store("base/debian")
    assert asyncio.run(garbage._whole_store(settings)) is None
    store("shop/cart")
    with pytest.raises(garbage.GarbageError, match="has lost its data"):
        asyncio.run(garbage._whole_store(settings))
