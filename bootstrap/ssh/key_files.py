"""Find out why a private key file cannot be used. Paramiko only reports that its last parser failed."""

from __future__ import annotations

import base64
import re
from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization

from utopia.base import pem_file, reading_files

_AGENT = "ssh-add it, and write driver.agent: true"


def problem(path: str) -> tuple[str, str] | None:
    """Return the cause and the remedy, or None for a key that we can offer."""
    try:
        content = reading_files.read(Path(path))
    except OSError as error:
        return f"the file cannot be read: {error.strerror}", "correct `key` in the topology, or the file's owner"
    if re.match(rb"(ssh|ecdsa|sk)-", content):
        return "the file has a public key", "name the private key, which has no .pub"
    try:
        return _of_private_key(content)
    except TypeError:  # how cryptography reports a missing password
        return "the private key is locked by a passphrase", _AGENT
    except (ValueError, UnsupportedAlgorithm):
        return "the file is damaged, or has no RSA, ECDSA or Ed25519 key", f"ssh-keygen -y -f {path} checks it"


def _of_private_key(content: bytes) -> tuple[str, str] | None:
    blocks = dict(pem_file.blocks(reading_files.decode(content, "replace")))
    if blocks and (b"\0" in content or not re.search(rb"(?m)^-----END", content)):
        return "the key is in UTF-16, or its lines are indented or joined", "copy the original file again"
    if found := blocks.get("OPENSSH PRIVATE KEY"):
        body = base64.b64decode("".join(found.splitlines()[1:-1]))
        if re.search(rb"sk-[\w-]+@openssh\.com", body):
            return "the key is on a hardware token, which only the SSH agent can use", _AGENT
        if b"ssh-dss" in body:
            raise UnsupportedAlgorithm("DSA")
        serialization.load_ssh_private_key(content, None)
        return None
    serialization.load_pem_private_key(content, None)
    return (
        None
        if blocks.keys() & {"RSA PRIVATE KEY", "EC PRIVATE KEY"}
        else ("the key has the format PKCS#8", f"{_AGENT}; or convert it: ssh-keygen -p")
    )
