"""Test the words for certificates that a real TLS server shows."""

from __future__ import annotations

import datetime
import socket
import threading

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from harness import listeners
from samples.self_signed import certificate

from bootstrap.health import Health, View, net, status
from bootstrap.topology import config


def valid_from(pem: bytes, days: int) -> bytes:
    """Return the certificate and its key, valid for one day that starts `days` from now."""
    old, key = x509.load_pem_x509_certificate(pem), serialization.load_pem_private_key(pem, None)
    start = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=days)
    end = start + datetime.timedelta(days=1)
    builder = x509.CertificateBuilder(old.issuer, old.subject, key.public_key(), 1, start, end, list(old.extensions))
    return (
        builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM) + pem[pem.rindex(b"-----BEGIN") :]
    )


@pytest.mark.parametrize(
    ("days", "ours", "words"),
    [
        (-2, True, "^its certificate has expired$"),
        (2, True, "not valid yet"),
        (0, False, "not of this environment's CA"),
    ],
)
def test_a_rejected_certificate_is_called_by_its_fault(tmp_path, days, ours, words):
    served, ca = tmp_path / "served.pem", tmp_path / "ca.pem"
    served.write_bytes(valid_from(certificate("node"), days))
    ca.write_bytes(served.read_bytes() if ours else certificate("other"))
    with listeners.showing(served) as port, pytest.raises(net.UnansweredError, match=words):
        net.get("127.0.0.1", port, "/", ca=ca, seconds=30)


def test_the_remedy_for_an_expired_certificate_is_a_run():
    rows = [Health("marathon", "a", "failed", net.EXPIRED, "journal")]
    [found], _ = status._with_causes(View(config.load("small")), rows, [], set(), {})
    assert found.next_step == "bootstrap cluster --env small"


@pytest.mark.parametrize("protocol", ["HTTP", "TLS"])
@pytest.mark.parametrize(("answer", "words"), [(b"", "cut the connection"), (b"SSH-2.0\r\n", "does not speak {}")])
def test_no_answer_is_not_another_protocol(tmp_path, protocol, answer, words):
    (ca := tmp_path / "ca.pem").write_bytes(certificate("node"))
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve() -> None:
            with server.accept()[0] as connection:
                connection.recv(4096)
                connection.sendall(answer)

        threading.Thread(target=serve, daemon=True).start()
        with pytest.raises(net.UnansweredError, match=words.format(protocol)):
            net.get(*server.getsockname(), "/", ca=ca if protocol == "TLS" else None, seconds=60)
