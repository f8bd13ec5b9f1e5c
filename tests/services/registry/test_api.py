"""Test the registry's API as other clients use it, and while another service is down."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path

import pytest
from harness.waiting import eventually
from registry_lab import AGENT, digest

pytestmark = pytest.mark.services

MIB = 1 << 20


@pytest.fixture(scope="module")
def ann(registry):
    return ("ann", registry.token("ann", "shop"))


def asked(registry, login, method, path, **options):
    """Return status, headers and JSON document of one request."""

    async def ask():
        async with registry.client(*login) as client, client.request(method, path, **options) as answer:
            return answer.status, answer.headers, await answer.json(content_type=None)

    return asyncio.run(ask())


def test_a_client_without_login_learns_how_to_log_in(registry):
    status, headers, document = asked(registry, ("", ""), "GET", "/v2/")
    assert (status, headers["WWW-Authenticate"]) == (401, 'Basic realm="utopia"')
    assert headers["Docker-Distribution-Api-Version"] == "registry/2.0"
    assert document["errors"][0]["code"] == "UNAUTHORIZED"


def test_addresses_fit_whatever_name_the_client_used(registry, ann):
    for name in ("127.0.0.1:10500", "registry.example.com"):
        path = "/v2/shop/cart/blobs/uploads/"
        status, headers, _ = asked(registry, ann, "POST", path, headers={"Host": name})
        assert (status, headers["Location"][: len(path)]) == (202, path)


def memory(process):
    """Return the largest memory that a process has used, in bytes."""
    lines = Path(f"/proc/{process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith("VmHWM"))


@pytest.mark.nightly
def test_large_layers_need_little_memory(registry, ann):
    size = 128 * MIB
    piece = os.urandom(MIB)
    front = registry.processes["front"]
    before = memory(front)

    async def pieces():
        for _ in range(size // MIB):
            yield piece

    async def push_and_pull():
        async with registry.client(*ann) as client:
            async with client.post("/v2/shop/large/blobs/uploads/") as answer:
                place = answer.headers["Location"]
            async with client.patch(place, data=pieces()) as answer:
                assert answer.status == 202
                place = answer.headers["Location"]
            name = digest(piece * (size // MIB))
            async with client.put(f"{place}&digest={name}") as answer:
                assert answer.status == 201, await answer.text()
            async with client.get(f"/v2/shop/large/blobs/{name}") as answer:
                return sum([len(part) async for part in answer.content.iter_any()])

    assert asyncio.run(push_and_pull()) == size
    assert memory(front) - before < 32 * MIB


def test_a_client_that_goes_away_is_no_error(registry, ann):
    content = os.urandom(32 * MIB)  # more than all buffers on the way

    async def leave():
        async with registry.client(*ann) as client:
            async with client.post("/v2/shop/left/blobs/uploads/") as answer:
                place = answer.headers["Location"]
            async with client.put(f"{place}&digest={digest(content)}", data=content) as answer:
                assert answer.status == 201
            answer = await client.get(f"/v2/shop/left/blobs/{digest(content)}")
            answer.close()

    asyncio.run(leave())
    eventually(lambda: "went away during GET /v2/shop/left/blobs" in registry.log(), 60, registry.log)
    assert "ERROR" not in registry.log()


def test_without_the_storage(make_registry):
    registry = make_registry().start()
    registry.stop("storage")
    status, _, document = asked(registry, AGENT, "GET", "/v2/")
    assert (status, document["errors"][0]["code"]) == (503, "UNAVAILABLE")
    assert asked(registry, ("", ""), "HEAD", "/health")[0] == 503
    registry.start_storage()
    assert asked(registry, AGENT, "GET", "/v2/")[0] == 200
    assert asked(registry, ("", ""), "HEAD", "/health")[0] == 200


@pytest.mark.nightly
def test_without_zookeeper_agents_and_known_people_pull(make_registry, mortal_zookeeper):
    registry = make_registry(zookeeper=[mortal_zookeeper.address]).start()
    ann = ("ann", registry.token("ann", "shop"))
    eventually(lambda: asked(registry, ann, "GET", "/v2/")[0] == 200, 60, registry.log)
    mortal_zookeeper.stop()
    assert asked(registry, ann, "GET", "/v2/")[0] == 200
    assert asked(registry, AGENT, "GET", "/v2/")[0] == 200
    status, _, document = asked(registry, ("ben", "ben.1"), "GET", "/v2/")
    assert (status, document["errors"][0]["code"]) == (503, "UNAVAILABLE")
    registry.stop("front")
    registry.start_front()
    assert asked(registry, AGENT, "GET", "/v2/")[0] == 200
