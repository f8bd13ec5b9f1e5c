"""Let a release fill the state folder of an environment, and read such a folder.

Records have no private keys. The release gets keys that everyone can compute, and the record names their format.
"""

from __future__ import annotations

import re
from typing import Any
from unittest import mock

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from releases.probes import laptop

from bootstrap.ssh import keys as ssh_keys
from bootstrap.state import certificates, journal, secrets, state_folder
from bootstrap.topology import config
from bootstrap.topology import ensemble_record as ensemble

ENV = "site"
CA_KEY = ec.derive_private_key(1, ec.SECP256R1())
SSH_KEY = ed25519.Ed25519PrivateKey.from_private_bytes(bytes(32))
KEYS = {
    "<PRIVATE KEY>": CA_KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode(),
    "<OPENSSH PRIVATE KEY>": SSH_KEY.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode(),
}


def story(topology: Any) -> dict[str, Any]:
    with (
        laptop.home() as home,
        mock.patch.object(ec, "generate_private_key", return_value=CA_KEY),
        mock.patch.object(ed25519.Ed25519PrivateKey, "generate", return_value=SSH_KEY),
        mock.patch("secrets.token_bytes", bytes),
        mock.patch("secrets.choice", min),
    ):
        cluster, folder = config.load(laptop.topology(ENV, topology)), home / "state" / ENV
        state_folder.claim(cluster)
        config.remember_ids(cluster)
        ensemble.keep(cluster)
        secrets.Secrets(ENV).create(["marathon-operator"])
        certificates.Authority(ENV).issue("control-1", ["control-1"], ["127.0.0.1"])
        ssh_keys.ensure(ENV)
        journal.Journal(folder).write("phase", name="zookeeper", changes=3)
        files = {}
        for path in sorted(path for path in folder.rglob("*") if path.is_file()):
            text = re.sub(r"(?s)-----BEGIN ([A-Z ]*PRIVATE KEY).*", r"<\1>", path.read_text())
            files[str(path.relative_to(folder))] = text.replace(str(home), "<home>")
    return {"topology": topology, "files": files}


def answers(stored: Any) -> dict[str, Any]:
    with laptop.home() as home:
        folder = home / "state" / ENV
        for name, text in stored["files"].items():
            (folder / name).parent.mkdir(0o700, parents=True, exist_ok=True)
            (folder / name).touch(0o600)
            (folder / name).write_text(KEYS.get(text, text.replace("<home>", str(home))))
        topology = stored["topology"]
        state_folder.claim(config.load(laptop.topology(ENV, topology)))
        issued, _ = certificates.Authority(ENV).issue("agent-2", ["agent-2"], ["127.0.0.1"])
        ca = x509.load_pem_x509_certificate(certificates.Authority(ENV).ca_pem)
        x509.load_pem_x509_certificate(issued).verify_directly_issued_by(ca)
        nodes = topology["nodes"] | {"control-1": topology["nodes"]["control-1"] | {"zookeeper_id": 7}}
        findings = config.check(laptop.topology(ENV, topology | {"nodes": nodes})).findings
        return {
            "serial number of the CA": f"{ca.serial_number:x}",
            "secret": secrets.Secrets(ENV).value("marathon-operator"),
            "public SSH key": ssh_keys.public_line(ENV),
            "ensemble": list(ensemble.read(ENV)),
            "errors for another ZooKeeper id": [each.path for each in findings if each.severity == "error"],
            "journal": list(journal.read(folder)),
        }
