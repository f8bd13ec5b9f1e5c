"""Only the service's own answer shows that a database has no backup."""

import asyncio
from contextlib import AsyncExitStack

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


@pytest.mark.parametrize(
    ("kinds", "chosen"),
    [
        (("writer", "standby"), 0),
        (("standby", "writer"), 1),
        (("frozen", "writer"), 1),
        (("frozen", "standby"), 1),
        (("dead", "standby"), 1),
        (("standby", "dead"), 0),
        (("standby", "older"), 1),
        (("dead", "dead"), 0),
    ],
)
def test_the_writer_is_found_or_else_a_service_that_answers(tmp_path, monkeypatch, kinds, chosen):
    monkeypatch.setattr(backup_service, "_FIND_SECONDS", 3600)
    monkeypatch.setattr(backup_service, "_WRITER_SECONDS", 0 if "frozen" in kinds and "standby" in kinds else 3600)
    (key := tmp_path / "key").write_bytes(certificate("console"))

    async def start(stack, kind):
        async def health(_request):
            if kind == "frozen":
                await asyncio.Future()
            return web.json_response({} if kind == "older" else {"writes": kind == "writer"})

        (service := web.Application()).router.add_get("/health", health)
        server = await stack.enter_async_context(test_utils.TestServer(service))
        return server, f"http://127.0.0.1:{server.port}"

    async def find():
        async with AsyncExitStack() as stack:
            servers, urls = zip(*[await start(stack, kind) for kind in kinds], strict=True)
            await asyncio.gather(*(each.close() for each, kind in zip(servers, kinds, strict=True) if kind == "dead"))
            settings = small_console(backup=Endpoints(urls), certificate=str(key), key=str(key)).settings
            return urls.index((await backup_service.find(settings, settings.backup))[0])

    assert asyncio.run(find()) == chosen
