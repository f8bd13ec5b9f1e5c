"""Only the service's own answer shows that a database has no backup."""

import asyncio

import pytest
from aiohttp import test_utils, web
from samples.self_signed import certificate
from stand_ins.small_console import small_console

from services.console.platform import backup_service
from services.console.settings import Endpoints


@pytest.mark.parametrize(
    ("status", "body", "is_unsaved"),
    [(200, '{"saved": null}', True), (200, '{"saved": 7}', False), (404, "{}", False), (200, "{", False)],
)
def test_each_answer(tmp_path, monkeypatch, status, body, is_unsaved):
    monkeypatch.setattr(backup_service, "_SECONDS", 60)
    (key := tmp_path / "key").write_bytes(certificate("console"))

    async def answer(_request):
        return web.Response(status=status, text=body)

    async def ask():
        (service := web.Application()).router.add_get("/v1/apps/shop/db/archive", answer)
        async with test_utils.TestServer(service) as server:
            backup = Endpoints((f"http://127.0.0.1:{server.port}",))
            settings = small_console(backup=backup, certificate=str(key), key=str(key)).settings
            return await backup_service.is_unsaved(settings, "shop/db")

    assert asyncio.run(ask()) == is_unsaved
