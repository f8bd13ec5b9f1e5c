"""Check that an environment's machines belong to this state folder, by its name and its CA.

Check this first. With the wrong state folder, every service looks broken.
"""

from __future__ import annotations

import ssl
from typing import TYPE_CHECKING

from bootstrap.base import paths
from bootstrap.salt import damage
from bootstrap.ssh import tunnel
from bootstrap.state import state_folder
from bootstrap.state.certificates import ca_name, is_issued_by, issuer_name
from bootstrap.topology import parts
from bootstrap.topology.model import ADMIN_ROLE, CA_FILE, Cluster, salt_sleeps

if TYPE_CHECKING:
    from bootstrap.ssh.hosts import Hosts

SECONDS = 1.0  # a healthy admin node answers within hundredths of a second
_SERVED = "salt-api"  # the port whose certificate is checked, because it is the first to be open
_BESIDE_SLEEP = "artifacts"  # has the same certificate, and wakes nothing


def refuse(cluster: Cluster, *, seconds: float = SECONDS) -> None:
    """Raise UsageError if the folder belongs to another environment, SaltError if the machines have another folder.

    This reads the certificate of the admin node. No answer proves nothing.
    """
    state_folder.check(cluster)
    ours = paths.state_path(cluster.env) / "ca" / "ca.crt"
    for admin in cluster.with_role(ADMIN_ROLE):
        if admin in parts.existing(cluster).nodes and not (
            tunnel.carries(str(admin.address)) or admin.address.is_loopback
        ):
            continue  # the command calls no service, and from here this address may be another machine's
        port = cluster.port(ADMIN_ROLE, _BESIDE_SLEEP if salt_sleeps(len(cluster.nodes)) else _SERVED)
        certificate = shown(str(admin.address), port, seconds)
        if certificate is None or issuer_name(certificate) != ca_name(cluster.env):
            continue  # an unrelated certificate: later checks report it
        if not ours.is_file() or not is_issued_by(certificate, ours.read_bytes()):
            line = f"{admin.name} shows a certificate ({port}/tcp) that this folder's CA has not signed"
            raise state_folder.other(cluster.env, admin.name, line)


def refuse_by_file(cluster: Cluster, hosts: Hosts) -> None:
    """Do the same check with the CA file on the admin node, before any service runs. Raise SaltError."""
    admin = cluster.with_role(ADMIN_ROLE)[0].name
    read = hosts.run(admin, f"sha256sum {CA_FILE} && {damage.CA_IS_WHOLE}", sudo=True, stdin="", timeout=20)
    ours = paths.state_path(cluster.env) / "ca" / "ca.crt"
    if read.ok:
        wanted = ours.read_bytes() if ours.is_file() else b""
        state_folder.refuse_other(cluster.env, admin, CA_FILE, wanted, read.out.split()[0])


def shown(address: str, port: int, seconds: float, *, direct: bool = False) -> bytes | None:
    """Return a server's certificate without verification, because its issuer is the question. Nothing is sent."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    try:
        with tunnel.connect((address, port), seconds, direct=direct) as plain, context.wrap_socket(plain) as spoken:
            return ssl.DER_cert_to_PEM_cert(spoken.getpeercert(binary_form=True) or b"").encode()
    except OSError:
        return None
