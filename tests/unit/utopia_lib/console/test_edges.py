"""A login with addresses works without DNS, and after the edges or their certificate have changed."""

import io
import shlex
import socket
import subprocess
import sys
import threading
from contextlib import closing, nullcontext
from dataclasses import replace

import pytest
from samples import self_signed
from stand_ins.scripted_console import ScriptedConsole

from utopia import cli
from utopia.cli.deploy import deployment, follower
from utopia.client.screen.output import Screen
from utopia_lib.console import client, edges, environments, without_dns
from utopia_lib.console.client import AwayError, Console, UntrustedError
from utopia_lib.console.environments import Environment

NAME = "utopia.one.invalid"
LOGIN = {"token": "t", "expires": 0, "person": {"name": "dev1", "teams": ["shop"], "operator": False}}


def public_part(pem):
    return pem.decode().partition("-----BEGIN PRIVATE")[0]


@pytest.fixture(autouse=True)
def dns(monkeypatch):
    names, real = {}, socket.getaddrinfo

    def resolve(host, port, *_words, **_more):
        if isinstance(found := names.get(host, host), threading.Event):
            found.wait()
        return real(str(found)[:60], port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    monkeypatch.setattr(edges, "_answered", {})
    monkeypatch.setattr(edges, "_PROBE_SECONDS", 60)
    monkeypatch.setattr(without_dns, "_SECONDS", 60)
    return names


@pytest.fixture
def edge(tmp_path, patient):
    (file := tmp_path / "edge.pem").write_bytes(self_signed.certificate("*.one.invalid"))
    server = ScriptedConsole(file, file)
    server.script = [{"GET /v1/me": {"name": "dev1"}}]
    yield server
    server.close()


@pytest.fixture
def one(edge, settings, tmp_path):
    url, ca = edge.url.replace("utopia.localhost", NAME), public_part((tmp_path / "edge.pem").read_bytes())
    return Environment("one", url, "t", ca=ca, addresses=("127.0.0.1",))


def test_a_silent_resolver_is_not_awaited(one, dns):
    dns[NAME] = threading.Event()
    assert Console(one).get("/v1/me")
    dns[NAME].set()


def test_dns_wins_over_a_silent_former_edge(one, edge, dns):
    dns[NAME] = "127.0.0.1"
    with socket.create_server(("127.0.0.2", edge.server.server_address[1])):
        assert Console(moved := replace(one, addresses=("127.0.0.2",))).get("/v1/me")
    assert edges.address(moved) == NAME


def test_the_name_is_verified_at_an_address(one):
    with pytest.raises(AwayError) as caught:
        Console(replace(one, url=one.url.replace("one", "two"))).get("/v1/me")
    assert "at 127.0.0.1: the certificate has another name; by DNS: " in caught.value.lines[0]


def test_a_new_certificate_needs_the_trust_of_the_system(one, tmp_path, monkeypatch):
    former = replace(one, ca=public_part(self_signed.certificate(NAME)))
    with pytest.raises(UntrustedError):
        Console(former).get("/v1/me")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "edge.pem"))
    assert Console(former).get("/v1/me")
    assert "--cacert" not in without_dns.request(former, one.url)[1]


@pytest.mark.parametrize("name", ["localhost", "other.invalid"])
def test_the_loopback_address_needs_a_certificate_for_localhost(name, tmp_path, patient):
    (file := tmp_path / "registry.pem").write_bytes(self_signed.certificate(name, "127.0.0.2"))
    server = ScriptedConsole(file, file)
    url = server.url.replace("utopia.localhost", "127.0.0.1")
    login = Environment("lab", server.url, ca=public_part(file.read_bytes()))
    with closing(server), nullcontext() if name == "localhost" else pytest.raises(OSError, match="Hostname mismatch"):
        edges.connect(login, url, 30).close()


def test_a_caller_can_open_the_sockets(one, edge):
    place = replace(one, url=one.url.replace(NAME, "127.0.0.1").rpartition(":")[0])
    assert client.Console(place, lambda *_: socket.create_connection(edge.server.server_address)).get("/v1/me")


def test_the_printed_curl_works_until_dns_does(one, dns, monkeypatch, capsys):
    url = f"{one.url.replace('utopia', 'cart')}/v1/me"
    monkeypatch.setattr(follower, "follow", lambda *_, **_more: [{"end": {"status": 0, "text": "", "url": url}}])
    assert deployment.Deployment(screen=Screen(), console=Console(one), app="shop/cart").follow(1) == 0
    command = capsys.readouterr().out.splitlines()[-1]
    assert b"dev1" in subprocess.run(["sh", "-c", command], capture_output=True, check=True).stdout
    dns["cart.one.invalid"] = "127.0.0.1"
    assert without_dns.request(one, url) == []


def test_the_printed_invitation_works_for_a_colleague(one, edge, tmp_path, monkeypatch, capsys):
    environments.save(one)
    about = {"GET /v1/about": {"environment": "one", "registry": None}}
    link = {"POST /v1/people": {"link": f"{one.url}/welcome/code"}}
    edge.script = [link, about, {"POST /v1/welcome/code": LOGIN}, about, {"POST /v1/login": LOGIN}]
    assert cli.main(["admin", "people", "add", "dev1", "--team", "shop"]) == 0
    *_, title, command = capsys.readouterr().out.splitlines()
    monkeypatch.chdir(title.partition(" of ")[2].partition("/ca.crt")[0])
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "colleague"))
    for words in (shlex.split(command)[1:], ["login", "--user=dev1"]):
        monkeypatch.setattr(sys, "stdin", io.StringIO("long password\n"))
        assert cli.main([*words, "--password-stdin"]) == 0
    assert environments.chosen("") == replace(one, person="dev1")


def test_the_advice_keeps_the_invitation(one, capsys):
    for more, advice in (([], "--address HOST"), (["--address", "127.0.0.1"], "--address 127.0.0.1 --ca FILE")):
        assert cli.main(["login", f"{one.url}/welcome/code", *more]) == 7
        assert f"/welcome/code {advice}" in capsys.readouterr().err


@pytest.mark.parametrize("text", ["", "a b", "a..b", "host:443", "https://host", "x" * 64])
def test_a_wrong_address_is_a_usage_error(text, settings):
    assert cli.main(["login", NAME, "--address", text]) == 2
