"""Run Debian's pebble on loopback. It really validates challenges: its DNS leads every name to 127.0.0.1."""

from __future__ import annotations

import base64
import json
import os
import secrets
import ssl
import subprocess
import urllib.request
from pathlib import Path
from typing import Any

from harness.free_ports import free_port, listens
from router_lab import HOST, START_SECONDS, until
from samples.self_signed import certificate

from bootstrap.base import engine


class Pebble:
    """`http`: the port at which it asks for challenges. `seconds`: that its certificates live.

    `bad_nonces`: the percentage of good nonces that it refuses.
    """

    def __init__(self, folder: Path, http: int, seconds: int, *, binds: bool = False, bad_nonces: int = 0) -> None:
        wanted = {"pebble": "pebble", "lego": "lego"}
        engine.install(wanted, lambda _node, _text: None, why="ACME is tested with a real server and client")
        self._folder, self._port, self._management, self._dns = folder, free_port(), free_port(), free_port()
        self._processes: list[subprocess.Popen[bytes]] = []
        self._bad_nonces = str(bad_nonces)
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
        server = f"https://{HOST}:{self._port}/dir"
        return {"server": server, "email": "ops@corp.example", "ca_file": str(self._tls), "retry_seconds": 2}

    @property
    def log(self) -> str:
        return (self._folder / "pebble.log").read_text()

    def root(self) -> str:
        """Return the root of its certificates, which is new at each start."""
        context, url = ssl.create_default_context(cafile=self._tls), f"https://{HOST}:{self._management}/roots/0"
        with urllib.request.urlopen(url, context=context, timeout=START_SECONDS) as answer:
            return str(answer.read().decode())

    def start(self) -> None:
        dns, management = f"{HOST}:{self._dns}", f"{HOST}:{free_port()}"
        unused = [f"-{name}=" for name in ("http01", "https01", "tlsalpn01", "defaultIPv6")]
        self._run("pebble-challtestsrv", f"-dns01={dns}", f"-management={management}", *unused)
        self._run("pebble", f"-config={self._folder / 'pebble.json'}", f"-dnsserver={dns}")
        until(lambda: all(map(listens, (self._dns, self._port, self._management))), lambda: self.log)

    def stop(self) -> None:
        for process in self._processes:
            process.terminate()
            process.wait(START_SECONDS)
        self._processes = []

    def _run(self, *words: str) -> None:
        variables = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": self._bad_nonces}
        with (self._folder / "pebble.log").open("ab") as log:
            self._processes.append(subprocess.Popen(words, stdout=log, stderr=log, env={**os.environ, **variables}))
