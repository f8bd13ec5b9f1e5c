"""The artifact server is ready when it answers over TLS that the environment's CA vouches for."""

from __future__ import annotations

import ssl
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from samples.self_signed import certificate


def written(folder, name):
    """Write a certificate with its key into one file and return its path."""
    path = folder / f"{name}.pem"
    path.write_bytes(certificate(name))
    return path


@pytest.fixture
def server(tmp_path):
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.path == "/healthz" else 404)
            self.end_headers()

        def log_message(self, *_arguments):
            pass

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(written(tmp_path, "server"))
    made = HTTPServer(("127.0.0.1", 0), Handler)
    made.socket = context.wrap_socket(made.socket, server_side=True)
    threading.Thread(target=made.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
    yield made
    made.shutdown()
    made.server_close()


def test_artifact_server(load, server, tmp_path):
    pillar = {"artifacts": {"url": f"https://127.0.0.1:{server.server_port}"}}
    module = load("_modules/readiness", pillar=pillar)
    module.CA, module.TIMEOUT = str(tmp_path / "server.pem"), 60
    assert module.probe("artifact-server") == {"ready": True, "mode": "", "detail": "answers over verified TLS"}


def test_a_certificate_of_another_authority_is_not_ready(load, server, tmp_path):
    pillar = {"artifacts": {"url": f"https://127.0.0.1:{server.server_port}"}}
    module = load("_modules/readiness", pillar=pillar)
    module.CA, module.TIMEOUT = str(written(tmp_path, "other")), 60
    answer = module.probe("artifact-server")
    assert answer["ready"] is False
    assert "CERTIFICATE_VERIFY_FAILED" in answer["detail"]
