"""Bodies of rules."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from aiohttp.test_utils import TestClient, TestServer

from services.router import settings
from services.router.api import server
from services.router.rules.codec import Rule


@pytest.mark.parametrize(
    ("document", "rule"),
    [
        ({"id": "/a", "acl": "x"}, Rule("/a", {"Acl": "x"})),
        ({"ID": "a", "ACL": "x", "Config": {"k": "v", "Acl": "old"}}, Rule("/a", {"k": "v", "Acl": "x"})),
        ({"id": "/a", "config": {"Acl": "x"}}, Rule("/a", {"Acl": "x"})),
        ({"id": "/a", "acl": None, "config": None}, Rule("/a", {})),
    ],
)
def test_rules(document, rule):
    assert server.rule_of(document) == rule


@pytest.mark.parametrize(
    ("document", "text"),
    [
        ([], server.NOT_JSON),
        ("x", server.NOT_JSON),
        ({"id": 1}, server.NOT_JSON),
        ({"id": "a", "acl": 1}, server.NOT_JSON),
        ({"id": "a", "config": [1]}, server.NOT_JSON),
        ({"id": "a", "config": {"k": 1}}, server.NOT_JSON),
        ({"id": "a" * 256}, "more than 255 characters"),
        ({"id": "a", "config": {"k": "é" * 20_000}}, "more than 65536 bytes"),
        ({}, server.EMPTY_ID),
        ({"id": "", "acl": "x"}, server.EMPTY_ID),
    ],
)
def test_bodies_that_are_no_rule(document, text):
    with pytest.raises(server.RequestError, match=text):
        server.rule_of(document)


@pytest.mark.parametrize("path", ["/api/services", server.auth.CHECKS, "/api/certificates/shop"])
@pytest.mark.parametrize(
    ("value", "cause"),
    [("[" * 1000 + "]" * 1000, "more than 220 levels"), ("[" * 5000, "more than 220 levels"), ("9" * 400, "too large")],
    ids=["deep", "deeper", "number"],
)
def test_a_body_past_a_limit_gets_its_cause(path, value, cause):
    router = SimpleNamespace(settings=settings.parse({"marathon_endpoints": "http://x:1"}), certificates=None)

    async def play():
        async with TestClient(TestServer(server.application(router))) as client:
            answer = await client.post(path, data=f'{{"id":"a","pem":"a","by":{value}}}')
            assert answer.status == 400
            assert cause in await answer.text()

    asyncio.run(play())


@pytest.mark.parametrize("path", ["/api/requests", "/api/unreached", "/api/canary?app=/shop/cart&release=7"])
def test_a_question_to_a_silent_haproxy_gets_503(path):
    silent = AsyncMock(side_effect=server.RuntimeSocketError("it is being reloaded"))
    controller = SimpleNamespace(requests=silent, unreached=silent, counted=silent)
    router = SimpleNamespace(settings=settings.parse({"marathon_endpoints": "http://x:1"}), controller=controller)

    async def play():
        async with TestClient(TestServer(server.application(router))) as client:
            answer = await client.get(path)
            assert answer.status == 503
            assert await answer.json() == {"message": "HAProxy does not answer: it is being reloaded"}

    asyncio.run(play())
