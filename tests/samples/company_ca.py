"""A company's CA with a root and an intermediate, which issues certificates for tests."""

from __future__ import annotations

import hashlib
import socket
import ssl
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import NameOID

PEM = serialization.Encoding.PEM


@dataclass(frozen=True)
class Issued:
    """`chain`: the certificates above it, up to the root."""

    certificate: x509.Certificate
    private: Any
    chain: str = ""

    @property
    def leaf(self) -> str:
        return self.certificate.public_bytes(PEM).decode()

    @property
    def key(self) -> str:
        return str(
            self.private.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()), "ascii"
        )

    @property
    def pem(self) -> str:
        return self.leaf + self.chain + self.key

    @property
    def sha256(self) -> str:
        return self.certificate.fingerprint(hashes.SHA256()).hex()


def issue(by: Issued | None, *names: str, days: tuple[float, float] = (-1, 30), bits: int = 0, ca: str = "") -> Issued:
    """Return a certificate that is valid between these days from now. `bits`: of an RSA key. `ca`: the name of a CA."""
    key = rsa.generate_private_key(65537, bits) if bits else ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, ca or (names or ("bare.example",))[0][:64])])
    start, end = (datetime.now(UTC) + timedelta(days=each) for each in days)
    signer = by.private if by else key
    made = (
        x509.CertificateBuilder(by.certificate.subject if by else subject, subject, key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(start)
        .not_valid_after(end)
        .add_extension(x509.BasicConstraints(ca=bool(ca), path_length=None), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False)
    )
    if ca:
        made = made.add_extension(x509.KeyUsage(True, *[False] * 4, True, True, False, False), critical=True)
    if names:
        made = made.add_extension(x509.SubjectAlternativeName(map(x509.DNSName, names)), critical=False)
    return Issued(made.sign(signer, hashes.SHA256()), key, by.leaf + by.chain if by else "")


ROOT = issue(None, ca="Company Root", days=(-100, 1000))
CA = issue(ROOT, ca="Company Issuer", days=(-100, 500))


def shown(port: int, name: str | None, address: str = "127.0.0.1") -> str:
    """Return the SHA-256 of the certificate that a server shows for a name."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with (
        socket.create_connection((address, port), 60) as plain,
        context.wrap_socket(plain, server_hostname=name) as tls,
    ):
        return hashlib.sha256(tls.getpeercert(binary_form=True) or b"").hexdigest()
