"""Logins and CAs of other registries: a real docker-registry with a password, and one with a token service."""

import asyncio
import json
import ssl
from dataclasses import replace

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer
from real_servers.company_registry import USER, CompanyRegistry, helper
from samples.release_documents import SETTINGS
from samples.self_signed import certificate

from bootstrap.base import paths
from services.console.platform import credential_helpers, registries
from services.console.platform.registries import Lookup
from services.console.platform.shared import Shared

DIGEST = "sha256:" + "0" * 64


@pytest.fixture
def look_up(tmp_path, monkeypatch):
    monkeypatch.setattr(registries, "_is_local", lambda _host: False)
    for limit in ("SECONDS", "CONNECT_SECONDS"):
        monkeypatch.setattr(registries, limit, 60)
    monkeypatch.setattr(credential_helpers, "_PROGRAM", str(paths.SALT / "docker/files/credential_helper.py"))
    monkeypatch.setattr(credential_helpers, "_recent", Shared(3600))
    file = tmp_path / "registries.json"

    async def ask(image, entries):
        file.write_text(json.dumps(entries))
        settings = replace(SETTINGS, other_registries=True, registries_file=str(file))
        return (await registries.look_up(settings, [image]))[image]

    return ask


@pytest.mark.services
def test_a_registry_with_a_password(look_up, tmp_path):
    with CompanyRegistry(tmp_path).serving() as registry:
        digest = registry.push_empty("shop/cart", "1")
        entry = {"user": USER, "password": registry.password, "ca": registry.ca}

        def found(tag, entry, host=registry.host):
            return asyncio.run(look_up(f"{registry.host}/shop/cart:{tag}", {host: entry}))

        assert found(1, entry) == Lookup(digest)
        assert found(2, entry) == Lookup(missing=True)
        assert "refuses the platform's login" in found(1, {**entry, "password": "wrong"}).unknown
        assert "needs a login" in found(1, {"ca": registry.ca}).unknown
        assert "cannot verify" in found(1, {**entry, "ca": ""}).unknown
        assert "cannot verify" in found(1, entry, "127.0.0.1").unknown


@pytest.mark.services
def test_a_helper_replaces_a_login_that_has_expired(look_up, tmp_path):
    answer, calls = tmp_path / "answer", tmp_path / "calls"
    with CompanyRegistry(tmp_path).serving() as registry:
        digest = registry.push_empty("shop/cart", "1")
        entries = {registry.host: {**helper(tmp_path, f"echo >>{calls}; cat {answer}"), "ca": registry.ca}}

        def found():
            return asyncio.run(look_up(f"{registry.host}/shop/cart:1", entries))

        assert "helper gives the console no login" in found().unknown
        answer.write_text(json.dumps({"Username": USER, "Secret": "expired"}))
        assert "refuses the platform's login" in found().unknown
        answer.write_text(json.dumps({"Username": USER, "Secret": registry.password}))
        calls.unlink()
        assert (found(), found(), calls.read_text()) == (Lookup(digest), Lookup(digest), "\n")


def test_a_login_goes_only_to_the_token_service_of_its_registry(look_up, tmp_path):
    pem, seen, login = tmp_path / "tls.pem", [], aiohttp.encode_basic_auth("a", "b")
    pem.write_bytes(certificate("localhost"))
    ca, tls = pem.read_text().partition("-----BEGIN PRIVATE")[0], ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(pem)

    async def answer(request):
        given = request.headers.get("Authorization")
        seen.extend([request.path] if given == login else [])
        if request.path == "/moved":
            raise web.HTTPTemporaryRedirect("/token")
        if (form := await request.post()).get("grant_type") == "refresh_token":
            return web.json_response({"access_token": form["refresh_token"]})
        if request.path == "/token":
            return web.json_response({"token": "good" if given == login else "anonymous"})
        if given == "Bearer good":
            return web.Response(headers={"Docker-Content-Digest": DIGEST})
        challenge = f'Bearer realm="https://{request.host}/{request.path.split("/")[2]}"'
        return web.Response(status=401, headers={"WWW-Authenticate": challenge})

    async def story():
        app = web.Application()
        app.add_routes([web.get("/{path:.*}", answer), web.post("/token", answer)])
        server = TestServer(app)
        await server.start_server(ssl=tls)
        own, other = f"127.0.0.1:{server.port}", f"localhost:{server.port}"
        entries = {own: {"user": "a", "password": "b", "ca": ca}, other: {"ca": ca}}
        refreshing = helper(tmp_path, """echo '{"Username": "<token>", "Secret": "good"}'""")
        try:
            assert await look_up(f"{own}/token", {own: {**refreshing, "ca": ca}}) == Lookup(DIGEST)
            return [await look_up(image, entries) for image in (f"{own}/token", f"{other}/token", f"{own}/moved")]
        finally:
            await server.close()

    assert [each.digest for each in asyncio.run(story())] == [DIGEST, "", ""]
    assert seen == ["/token", "/moved"]
