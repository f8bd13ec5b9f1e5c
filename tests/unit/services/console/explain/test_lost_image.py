"""Only the registry's own answer shows that an image is lost."""

import asyncio
from types import SimpleNamespace

import pytest
from aiohttp import test_utils, web

from services.console.explain import evidence
from services.console.platform.shared import Shared

IMAGE = "registry.test:5000/shop/cart:1"


@pytest.mark.parametrize(("status", "listed", "lost"), [(200, [IMAGE], True), (200, [], False), (404, {}, False)])
def test_the_answer_of_the_registry(status, listed, lost, monkeypatch):
    monkeypatch.setattr(evidence, "SECONDS", 30)

    async def lacking(request):
        assert await request.json() == [IMAGE]
        return web.json_response(listed, status=status)

    async def asked():
        app = web.Application()
        app.router.add_post("/lacking", lacking)
        async with test_utils.TestServer(app) as server:
            images = SimpleNamespace(urls=[f"http://127.0.0.1:{server.port}"], login_file="", ca="")
            settings = SimpleNamespace(registry=SimpleNamespace(pull="registry.test:5000"), images=images)
            return await evidence.lost_image(SimpleNamespace(settings=settings, shared=Shared()), IMAGE)

    assert asyncio.run(asked()) is lost
