"""A company's registry: Debian's docker-registry with a password and its own CA."""

from __future__ import annotations

import base64
import hashlib
import http.client
import json
import secrets
import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import bcrypt
from harness.free_ports import free_port
from harness.waiting import eventually
from samples.self_signed import certificate

from bootstrap.base import engine

USER = "robot$platform"
MANIFEST = "application/vnd.oci.image.manifest.v1+json"


class CompanyRegistry:
    """`host`: as in the names of its images."""

    def __init__(self, folder: Path, address: str = "127.0.0.1") -> None:
        self._folder, self._where = folder, (address, free_port())
        self.host, self.password = f"{address}:{self._where[1]}", f"{secrets.token_hex(8)}: \"'{{{{\u00e4}}}}"
        (folder / "registry.pem").write_bytes(certificate("registry.example", address))
        self.ca = (folder / "registry.pem").read_text().partition("-----BEGIN PRIVATE")[0]

    @property
    def auth(self) -> str:
        """Return the login as HTTP and Docker encode it."""
        return base64.b64encode(f"{USER}:{self.password}".encode()).decode()

    @contextmanager
    def serving(self) -> Iterator[CompanyRegistry]:
        engine.install({"docker-registry": "docker-registry"}, lambda _node, _text: None, why="tests pull from it")
        pem, users, config, log = (self._folder / f"registry.{end}" for end in ("pem", "users", "yml", "log"))
        users.write_text(f"{USER}:{bcrypt.hashpw(self.password.encode(), bcrypt.gensalt(4)).decode()}\n")
        settings = {
            "version": "0.1",
            "storage": {"filesystem": {"rootdirectory": str(self._folder / "images")}},
            "http": {"addr": self.host, "relativeurls": True, "tls": {"certificate": str(pem), "key": str(pem)}},
            "auth": {"htpasswd": {"realm": "company", "path": str(users)}},
        }
        config.write_text(json.dumps(settings))
        command = ["docker-registry", "serve", str(config)]
        with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
            try:
                eventually(self._listens, 60, log.read_text)
                yield self
            finally:
                process.terminate()

    def push_empty(self, repository: str, tag: str) -> str:
        """Store an image without files, and return its digest."""
        blob = f"sha256:{hashlib.sha256(b'{}').hexdigest()}"
        upload = self._ask("POST", f"/v2/{repository}/blobs/uploads/")["Location"]
        self._ask("PUT", f"{upload}&digest={blob}", b"{}")
        config = {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": blob, "size": 2}
        manifest = json.dumps({"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": []}).encode()
        return self._ask("PUT", f"/v2/{repository}/manifests/{tag}", manifest, MANIFEST)["Docker-Content-Digest"]

    def _ask(self, method: str, path: str, body: bytes = b"", kind: str = "") -> http.client.HTTPMessage:
        tls = ssl.create_default_context(cadata=self.ca)
        connection = http.client.HTTPSConnection(*self._where, timeout=60, context=tls)
        connection.request(method, path, body, {"Authorization": f"Basic {self.auth}", "Content-Type": kind})
        with connection.getresponse() as answer:
            assert answer.status < 300, answer.read()
            return answer.headers

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(self._where) == 0


def helper(folder: Path, script: str) -> dict[str, str]:
    """Write a credential helper in sh. Return its entry as nodes have it, with the variable KEY."""
    program = folder / "docker-credential-company"
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)
    return {"helper": "company", "variables": f"PATH={folder}:/usr/bin\r\n\n# its login\nKEY=a=$b c"}
