"""Check the secrets that the operator must put into the state folder."""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.preflight.finding import ERROR, HostFinding
from bootstrap.state.secrets import Secrets
from bootstrap.topology import plan
from bootstrap.topology.model import Cluster

RULE = "given-secrets"


def given_secrets(cluster: Cluster) -> Iterator[HostFinding]:
    """Report secrets that are missing, empty, or readable by others."""
    names = {name for secrets in plan.make(cluster).secrets.values() for name in secrets}
    for lack in Secrets(cluster.env).not_given(names):
        why = "it comes from a vendor, or must outlive the state folder, so it is not generated"
        yield HostFinding(
            ERROR, "", f"the secret {lack.path} {lack.message}", f"{lack.file}, mode 0600", why, lack.fix, RULE
        )
