"""Check the secrets that the operator must put into the state folder."""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.preflight.finding import ERROR, WARNING, HostFinding
from bootstrap.state import accepted_certificates
from bootstrap.state.secrets import Secrets
from bootstrap.topology import backup, edge_certificates, plan
from bootstrap.topology.model import Cluster

RULE = "given-secrets"


def wanted(made: plan.Plan) -> set[str]:
    """Return the secrets of a plan. A missing password of backups on the own machines is generated."""
    names = {name for secrets in made.secrets.values() for name in secrets}
    if backup.is_own(made.cluster) and not Secrets(made.env).path(backup.PASSWORD).exists():
        names.discard(backup.PASSWORD)
    return names


def given_secrets(cluster: Cluster) -> Iterator[HostFinding]:
    """Report secrets that are missing, empty, or readable by others."""
    for lack in Secrets(cluster.env).not_given(wanted(plan.make(cluster))):
        why = "it comes from a vendor, or must outlive the state folder, so it is not generated"
        yield HostFinding(
            ERROR, "", f"the secret {lack.path} {lack.message}", f"{lack.file}, mode 0600", why, lack.fix, RULE
        )


def aged_certificates(cluster: Cluster) -> Iterator[HostFinding]:
    """Warn about certificates that the environment has accepted, and would refuse today."""
    for name in edge_certificates.names(cluster):
        secrets, secret = Secrets(cluster.env), edge_certificates.SECRET + name
        if not secrets.not_given([secret]) and (fault := accepted_certificates.fault(secrets.value(secret))):
            yield HostFinding(
                WARNING,
                "",
                f"that {fault}",
                f"a valid certificate in the secret {secret}",
                "the edges keep it, and browsers reject the names that no valid one covers",
                f"put a new one into {secrets.path(secret)}, or take {name} out of the setting "
                f"{edge_certificates.COMPONENT}.certificates; then: bootstrap cluster",
                RULE,
            )
