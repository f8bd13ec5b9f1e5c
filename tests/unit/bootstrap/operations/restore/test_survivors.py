"""A host of the old environment is recognised by the CA of its certificate."""

import json
import socket
import ssl
import threading
from contextlib import suppress
from types import SimpleNamespace

import pytest

from bootstrap.base import paths
from bootstrap.operations.restore import survivors
from bootstrap.state.certificates import Authority


@pytest.fixture
def port(tmp_path, monkeypatch):
    """Serve a certificate of the environment `old` to one client."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    Authority("old").issue("admin-1", ["admin-1"], ["127.0.0.1"])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*(paths.state_dir("old") / "ca" / f"admin-1.{kind}" for kind in ("crt", "key")))

    def serve():
        with suppress(OSError), server.accept()[0] as connection:  # the client leaves after the handshake
            tls.wrap_socket(connection, server_side=True).close()

    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=serve, daemon=True).start()
        yield server.getsockname()[1]


def answering(port, ca_of, host):
    nodes = {"admin-1": {"address": "127.0.0.1", "roles": ["admin"], "host": host}}
    files = {"shared/nodes.json": json.dumps(nodes).encode(), "ca/ca.crt": Authority(ca_of).ca_pem}
    return survivors.answering(SimpleNamespace(port=lambda *_: port), [files, {}])


def test_a_host_that_still_runs_is_named(port):
    assert answering(port, "old", host={}) == [f"admin-1 still answers at 127.0.0.1:{port}"]


def test_another_server_at_its_address_does_not_count(port):
    assert answering(port, "other", host={}) == []


def test_the_address_of_a_machine_that_a_driver_created_is_not_called(port):
    assert answering(port, "old", host=None) == []
