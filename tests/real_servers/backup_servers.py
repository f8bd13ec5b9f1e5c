"""Destinations on loopback: MinIO for S3, and OpenSSH's sftp-server behind an SSH server."""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import socketserver
import ssl
import subprocess
import threading
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import paramiko
from harness.free_ports import free_port
from harness.waiting import eventually
from samples import self_signed

from bootstrap.base import engine, file_lock, paths

S3_KEYS = "access-of-tests:secret#of;'tests'"
MINIO_ALONE = {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CALLHOME_ENABLE": "off"}
SFTP_SERVER = "/usr/lib/openssh/sftp-server"


def from_conda_forge(package: str, program: str) -> Path:
    """Return a program that Debian lacks. The first call installs it into the cache."""
    prefix = paths.cache_dir() / "tests" / package.replace("=", "-")
    with file_lock.exclusive(prefix.with_name(f"{prefix.name}.lock")):
        if not (prefix / "ready").exists():
            assert shutil.which("micromamba"), (
                f"this test installs {package} from conda-forge, because Debian has no such package. "
                "Put micromamba on PATH: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
            )
            shutil.rmtree(prefix, ignore_errors=True)
            command = ["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "-c", "conda-forge", package]
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            assert done.returncode == 0, f"micromamba cannot install {package}: {done.stderr}"
            (prefix / "ready").touch()
    return prefix / "bin" / program


@contextlib.contextmanager
def s3(folder: Path, region: str = "") -> Iterator[dict[str, str]]:
    """Run MinIO with TLS. Yield the settings for it."""
    port, pem = free_port(), self_signed.certificate("localhost")
    (folder / "certs").mkdir(parents=True)
    certificate, begin, key = pem.partition(b"-----BEGIN PRIVATE")
    ca = folder / "certs" / "public.crt"
    ca.write_bytes(certificate)
    (folder / "certs" / "private.key").write_bytes(begin + key)
    (folder / "keys").write_text(f"{S3_KEYS}\n")
    user, password = S3_KEYS.split(":")
    alone = {**MINIO_ALONE, "HOME": str(folder)}
    variables = {"MINIO_ROOT_USER": user, "MINIO_ROOT_PASSWORD": password, "PATH": os.environ["PATH"], **alone}
    variables |= {"MINIO_SITE_REGION": region} if region else {}
    options = [f"--address=127.0.0.1:{port}", f"--certs-dir={folder / 'certs'}", folder / "data"]
    log = folder / "minio.log"

    def is_ready() -> bool:
        assert server.poll() is None, log.read_text()
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca))
        with contextlib.suppress(OSError):
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)
            return direct.open(f"https://127.0.0.1:{port}/minio/health/cluster", timeout=10).status == 200
        return False

    command = [from_conda_forge("minio-server", "minio"), "server", *options]
    with log.open("w") as output, subprocess.Popen(command, env=variables, stdout=output, stderr=output) as server:
        try:
            eventually(is_ready, 120, log.read_text)
            url = f"s3:https://127.0.0.1:{port}/backups/prod"
            yield {"destination": url, "s3_file": str(folder / "keys"), "s3_ca_file": str(ca)}
        finally:
            server.kill()


def public(key: paramiko.PKey) -> str:
    """Return a key as in a .pub file."""
    return f"{key.get_name()} {key.get_base64()}"


@contextlib.contextmanager
def sftp(folder: Path, target: Path) -> Iterator[dict[str, str]]:
    """Serve SFTP to one key, and yield the settings for the folder `target`.

    The SSH server is paramiko's, because Debian's package would open port 22 of this computer.
    """
    wanted = {SFTP_SERVER: "openssh-sftp-server", "sftp": "openssh-client"}
    engine.install(wanted, lambda _node, _text: None, why="backups are tested with a real SFTP server")
    host, client = paramiko.ECDSAKey.generate(), paramiko.ECDSAKey.generate()
    folder.mkdir(parents=True)
    client.write_private_key_file(str(folder / "the key"))

    class Login(paramiko.ServerInterface):
        def get_allowed_auths(self, username: str) -> str:
            return "publickey"

        def check_auth_publickey(self, username: str, key: paramiko.PKey) -> int:
            return paramiko.AUTH_SUCCESSFUL if (username, key) == ("keeper", client) else paramiko.AUTH_FAILED

        def check_channel_request(self, kind: str, chanid: int) -> int:
            return paramiko.OPEN_SUCCEEDED

    class Connection(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with paramiko.Transport(self.request) as transport:
                transport.add_server_key(host)
                transport.set_subsystem_handler("sftp", _Relay)
                transport.start_server(threading.Event(), Login())
                transport.join()

    with socketserver.ThreadingTCPServer(("127.0.0.1", free_port()), Connection) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            url = f"sftp://keeper@127.0.0.1:{server.server_address[1]}/{target}"
            yield {"destination": url, "ssh_key_file": str(folder / "the key"), "host_key": public(host)}
        finally:
            server.shutdown()


class _Relay(paramiko.SubsystemHandler):
    """Connects a channel to sftp-server."""

    def start_subsystem(self, name: str, transport: Any, channel: paramiko.Channel) -> None:
        with subprocess.Popen([SFTP_SERVER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as server:

            def answer() -> None:
                with contextlib.suppress(OSError, EOFError):  # the client is gone
                    while block := server.stdout.read(1 << 16):
                        channel.sendall(block)

            answers = threading.Thread(target=answer, daemon=True)
            answers.start()
            while block := channel.recv(1 << 16):
                server.stdin.write(block)
            server.stdin.close()
            answers.join()
        with contextlib.suppress(OSError, EOFError):
            channel.send_exit_status(server.returncode)
