"""Run Debian's pebble on loopback. It really validates challenges: its DNS leads every name to 127.0.0.1."""

from __future__ import annotations

import base64
import json
import os
import secrets
import ssl
import subprocess
import time
import urllib.request
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding
from harness.free_ports import free_port, listens
from joserfc.jwk import ECKey
from router_lab import HOST, START_SECONDS, until
from samples.self_signed import certificate
from stand_ins.acme_directory import Directory, window

from bootstrap.base import engine
from services.router.tls import account


class Pebble:
    """`http`: the port at which it asks for challenges. `seconds`: that its certificates live.

    `bad_nonces`: the percentage of good nonces that it refuses. `advises`: it offers renewal information.
    Debian 12's pebble lacks that, and later ones always offer it. A directory in front makes up the difference.
    """

    def __init__(
        self, folder: Path, http: int, seconds: int, *, binds: bool = False, bad_nonces: int = 0, advises: bool = False
    ) -> None:
        wanted = {"pebble": "pebble", "lego": "lego"}
        engine.install(wanted, lambda _node, _text: None, why="ACME is tested with a real server and client")
        self._folder, self._port, self._management, self._dns = folder, free_port(), free_port(), free_port()
        self._processes: list[subprocess.Popen[bytes]] = []
        self._bad_nonces = str(bad_nonces)
        self._advises, self._front_port = advises, free_port()
        self._front: Directory | None = None
        self._tls = folder / "pebble.pem"
        self._tls.write_bytes(certificate("pebble"))
        self.hmac = base64.urlsafe_b64encode(secrets.token_bytes(48)).decode()
        config = {
            "listenAddress": f"{HOST}:{self._port}",
            "managementListenAddress": f"{HOST}:{self._management}",
            **{"certificate": str(self._tls), "privateKey": str(self._tls), "httpPort": http, "tlsPort": free_port()},
            "certificateValidityPeriod": seconds,
            **{"externalAccountBindingRequired": binds, "externalAccountMACKeys": {"customer": self.hmac}},
        }
        (folder / "pebble.json").write_text(json.dumps({"pebble": config}))

    @property
    def setting(self) -> dict[str, Any]:
        """Return the router's setting `acme`."""
        server = self._front.url if self._front else f"https://{HOST}:{self._port}/dir"
        return {"server": server, "email": "ops@corp.example", "ca_file": str(self._tls), "retry_seconds": 2}

    @property
    def log(self) -> str:
        return (self._folder / "pebble.log").read_text()

    def root(self) -> str:
        """Return the root of its certificates, which is new at each start."""
        return self._request(self._management, "/roots/0")[0]

    def revoke(self, pem: str) -> None:
        """Revoke a certificate with its own key, which is the last block."""
        key, url = ECKey.import_key(pem[pem.rindex("-----BEGIN") :]), f"https://{HOST}:{self._port}/revoke-cert"
        der = x509.load_pem_x509_certificate(pem.encode()).public_bytes(Encoding.DER)
        nonce = self._request(self._port, "/nonce-plz")[1]["Replay-Nonce"]
        header = {"alg": "ES256", "jwk": key.as_dict(private=False), "nonce": nonce, "url": url}
        body = account._signed(header, {"certificate": base64.urlsafe_b64encode(der).decode().rstrip("=")}, key)
        self._request(self._port, "/revoke-cert", json.dumps(body).encode())

    def start(self) -> None:
        dns, management = f"{HOST}:{self._dns}", f"{HOST}:{free_port()}"
        unused = [f"-{name}=" for name in ("http01", "https01", "tlsalpn01", "defaultIPv6")]
        self._run("pebble-challtestsrv", f"-dns01={dns}", f"-management={management}", *unused)
        self._run("pebble", f"-config={self._folder / 'pebble.json'}", f"-dnsserver={dns}")
        until(lambda: all(map(listens, (self._dns, self._port, self._management))), lambda: self.log)
        entries = json.loads(self._request(self._port, "/dir")[0])
        if bool(entries.pop("renewalInfo", "")) != self._advises:
            self._front = Directory(self._tls, self._advise if self._advises else None, entries, self._front_port)

    def stop(self) -> None:
        if self._front:
            self._front.stop()
        for process in self._processes:
            process.terminate()
            process.wait(START_SECONDS)
        self._processes = []

    def _advise(self, identifier: str) -> tuple[int, dict[str, str], Any]:
        serial = base64.urlsafe_b64decode(identifier.partition(".")[2] + "==").hex()
        status = json.loads(self._request(self._management, f"/cert-status-by-serial/{serial}")[0])["Status"]
        start = time.time() + (-3600 if status == "Revoked" else 86400)
        return 200, {}, window(start, start + 60)

    def _request(self, port: int, path: str, body: bytes | None = None) -> tuple[str, Any]:
        request = urllib.request.Request(
            f"https://{HOST}:{port}{path}", body, {"Content-Type": "application/jose+json"}
        )
        context = ssl.create_default_context(cafile=self._tls)
        with urllib.request.urlopen(request, context=context, timeout=START_SECONDS) as answer:
            return answer.read().decode(), answer.headers

    def _run(self, *words: str) -> None:
        variables = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": self._bad_nonces}
        with (self._folder / "pebble.log").open("ab") as log:
            self._processes.append(subprocess.Popen(words, stdout=log, stderr=log, env={**os.environ, **variables}))
