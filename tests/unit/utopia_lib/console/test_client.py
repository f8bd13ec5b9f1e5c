"""The client against a real server over TLS: what it trusts, and how fast it notices that no console answers."""

import socket
import ssl
from contextlib import closing, contextmanager
from dataclasses import replace
from unittest.mock import MagicMock, Mock

import pytest
from harness.free_ports import free_port
from harness.waiting import eventually
from stand_ins.scripted_console import ScriptedConsole

from bootstrap.state import certificates
from utopia_lib.base.errors import UtopiaError
from utopia_lib.console import client
from utopia_lib.console.client import AwayError, Console


def test_a_request_has_the_login(console, prod):
    console.script = [{"GET /v1/me?a=1": {"name": "dev1"}}]
    assert Console(prod).get("/v1/me", {"a": 1, "b": ""}) == {"name": "dev1"}
    assert console.tokens == {"Bearer secret-1"}


def test_an_unknown_certificate_is_rejected(prod):
    with pytest.raises(UtopiaError) as error:
        Console(replace(prod, ca="")).get("/v1/me")
    assert "is not trusted" in error.value.what
    assert "SSL_CERT_FILE" in error.value.next_steps[-1]
    assert error.value.status == 7


def test_a_certificate_for_another_name_is_rejected(prod):
    with pytest.raises(UtopiaError, match="is not trusted"):
        Console(replace(prod, url=prod.url.replace("utopia.", "other."))).get("/v1/me")


@pytest.mark.parametrize("issuer_is_public", [False, True])
def test_an_expired_certificate_is_not_blamed_on_its_issuer(prod, issuer_is_public, tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(certificates, "LEAF_DAYS", -0.01)
    authority, both = certificates.Authority("other"), tmp_path / "both.pem"
    both.write_bytes(b"".join(authority.issue("console", ["utopia.localhost"], [])))
    if issuer_is_public:
        monkeypatch.setenv("SSL_CERT_FILE", str(authority.ca_path))
    ca = prod.ca if issuer_is_public else authority.ca_pem.decode()
    with closing(ScriptedConsole(both, both)) as console, pytest.raises(UtopiaError) as error:
        Console(replace(prod, url=console.url, ca=ca)).get("/v1/me")
    assert error.value.cause == "certificate has expired"


@pytest.mark.parametrize("host", ["a..localdomain", "a" * 64])
def test_an_impossible_host_name_is_reported(prod, host):
    with pytest.raises(client.UnknownNameError):
        Console(replace(prod, url=f"https://{host}")).get("/v1/me")


def test_a_page_of_the_edge_is_no_console(console, prod):
    console.script = [{"GET /v1/me": "<html>503</html>"}]
    with pytest.raises(AwayError, match="the console of prod does not respond"):
        Console(prod).get("/v1/me")


@contextmanager
def silent_port():
    """Yield a port that accepts connections and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]


def test_no_console_is_reported_in_time(prod, patient, socket_limits):
    patient.undo()
    with silent_port() as silent:
        for port in (free_port(), silent):
            with pytest.raises(AwayError) as error:
                Console(replace(prod, url=f"https://utopia.localhost:{port}")).get("/v1/me")
            assert max(socket_limits) <= client.AWAY_SECONDS < 3
            assert error.value.status == 7


@pytest.fixture
def quiet(console, monkeypatch):
    """For a script of a request and a health check. Each limit starts only when the console has its request."""
    connect, sendall = client.edges.connect, ssl.SSLSocket.sendall

    def wait(_asked, seconds):
        assert seconds == client.QUIET_SECONDS
        eventually(lambda: len(console.script) == 1, 60, "the request does not arrive")
        return Mock(done=set())

    def send(sock, data):
        sendall(sock, data)
        if data.startswith(b"GET /health"):
            eventually(lambda: not console.script, 60, "the health check does not arrive")

    monkeypatch.setattr(client, "futures", Mock(wait=wait))
    monkeypatch.setattr(client.edges, "connect", lambda environment, url, _seconds: connect(environment, url, 60))
    monkeypatch.setattr(ssl.SSLSocket, "sendall", send)


def test_a_console_that_stops_answering_is_reported_in_time(console, prod, quiet, monkeypatch, socket_limits):
    monkeypatch.setattr(client, "QUIET_SECONDS", 0.5)
    monkeypatch.setattr(client, "AWAY_SECONDS", 2.5)
    monkeypatch.setattr(client, "ANSWER_SECONDS", 0.5)
    console.script = [{"GET /v1/me": {"sleep": 60}}, {"GET /health": {"sleep": 60}}]
    with pytest.raises(AwayError):
        Console(prod).get("/v1/me")
    assert socket_limits[-1] <= client.AWAY_SECONDS, "the health check"
    assert client.QUIET_SECONDS + client.ANSWER_SECONDS in socket_limits


def test_a_console_that_is_too_busy_for_its_health_check_is_awaited(console, prod, quiet, monkeypatch):
    monkeypatch.setattr(client, "AWAY_SECONDS", 0.6)
    console.script = [{"GET /v1/me": {"sleep": 1.0, "name": "dev1"}}, {"GET /health": {"sleep": 60}}]
    assert Console(prod).get("/v1/me")["name"] == "dev1"


def test_an_edge_without_a_console_ends_the_wait(console, prod, quiet):
    console.script = [{"GET /v1/me": {"sleep": 60}}, {"GET /health": {"http": 503}}]
    with pytest.raises(AwayError) as error:
        Console(prod).get("/v1/me")
    assert error.value.lines[0].endswith("status 503")


def test_a_console_that_has_answered_gets_more_time(console, prod, monkeypatch):
    console.script = [{"GET /v1/me": {}}, {"GET /v1/me": {"sleep": 0.5, "name": "dev1"}}]
    (known := Console(prod)).get("/v1/me")
    for name in ("QUIET_SECONDS", "ANSWER_SECONDS"):
        monkeypatch.setattr(client, name, 0.05)
    connect = Mock(side_effect=[TimeoutError, client.edges.connect(prod, prod.url, 60)])
    monkeypatch.setattr(client.edges, "connect", connect)
    assert known.get("/v1/me")["name"] == "dev1"


def test_a_slow_answer_of_a_living_console_is_awaited(console, prod, quiet):
    console.script = [{"GET /v1/me": {"sleep": 0.5, "name": "dev1"}}, {"GET /health": {}}]
    assert Console(prod).get("/v1/me")["name"] == "dev1"


@pytest.mark.parametrize(
    ("variable", "token", "cause"),
    [
        ("secret-1\n", "secret-1", "UTOPIA_TOKEN is invalid, revoked or too old"),
        ("", "", "UTOPIA_TOKEN is empty"),
        ("", "secret-1", "of the console"),  # the saved login was sent
        (None, "secret-1", "of the console"),
        (None, "", "of the console"),
    ],
)
def test_a_refused_token_of_ci_is_not_cured_by_a_login(console, prod, monkeypatch, variable, token, cause):
    refusal = {"status": 24, "what": "not logged in", "cause": "of the console", "next": ["utopia login URL"]}
    console.script = [{"GET /v1/me": {"http": 401, "error": refusal}}]
    if variable is not None:
        monkeypatch.setenv("UTOPIA_TOKEN", variable)
    with pytest.raises(UtopiaError, match="not logged in") as error:
        Console(replace(prod, token=token)).get("/v1/me")
    assert (error.value.status, error.value.cause) == (24, cause)
    assert ("utopia login" in error.value.next_steps[0]) == (cause == "of the console")


@pytest.mark.parametrize(
    ("path", "body", "waits"),
    [
        ("/v1/data?host=a", None, 50),
        ("/v1/apps/a/b/data/host", None, 50),
        ("/v1/apps/a/b/backups", None, 50),
        ("/v1/apps/a/b/plan", {"do": "move"}, 50),
        ("/v1/apps/a/b/deployments", {"do": "restore"}, 50),
        ("/v1/apps/data/data/plan", {"do": "deploy"}, 25),
    ],
)
def test_requests_about_data_wait_for_a_busy_host(path, body, waits, prod, monkeypatch):
    connection = MagicMock()
    connection.__enter__.return_value = connection
    connection.ask.return_value = Mock(status=200, read=bytes, headers={})
    monkeypatch.setattr(client.edges, "opened", lambda *_: connection)
    Console(prod).request("POST", path, body)
    assert connection.ask.call_args.args[3].get("Prefer") == (f"wait={waits}" if waits else None)
    connection.limit.assert_called_once_with(client.QUIET_SECONDS + client.ANSWER_SECONDS + waits)


@pytest.mark.parametrize(("path", "cause"), [("/v1/logout", "UTOPIA_TOKEN is empty"), ("/v1/login", "")])
def test_a_refused_token_is_known_by_status_and_path(console, prod, monkeypatch, path, cause):
    console.script = [{f"POST {path}": {"http": 401, "error": {"status": 24, "what": "any words"}}}]
    monkeypatch.setenv("UTOPIA_TOKEN", "")
    with pytest.raises(UtopiaError) as error:
        Console(replace(prod, token="")).post(path, {})
    assert error.value.cause == cause
