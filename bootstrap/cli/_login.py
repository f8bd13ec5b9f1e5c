"""Log the operator of a lab in to its console, with `utopia`, so that deploying works at once."""

from __future__ import annotations

import sys
from itertools import takewhile

from bootstrap.base import paths
from bootstrap.base.process import run
from bootstrap.state.secrets import Secrets
from bootstrap.topology import console, registry
from bootstrap.topology.model import Cluster

OPERATOR = "operator"
PASSWORD = "console-operator"  # noqa: S105 - the name of the secret
_SECONDS = 20.0


def ensure(cluster: Cluster) -> str:
    """Save a login for `utopia`, unless a valid one exists. Return why it failed, or ""."""
    if _is_valid(cluster):
        return ""
    ca = paths.state_dir(cluster.env) / "ca" / "ca.crt"
    words = ["login", console.of(cluster)["url"], "--ca", str(ca), "--user", OPERATOR, "--password-stdin"]
    password = Secrets(cluster.env).value(PASSWORD)
    command = [sys.executable, "-P", "-m", "bootstrap.base.developer_cli", *words]
    done = run(command, stdin=f"{password}\n".encode(), timeout=_SECONDS)
    lines = (line.strip().removeprefix("error: ").removeprefix("cause: ") for line in done.err.splitlines())
    reason = ": ".join(takewhile(lambda line: not line.startswith("next:"), filter(None, lines)))
    return "" if done.ok else reason or f"status {done.status}"


def forget(env: str) -> None:
    """Forget the login of an environment that no longer exists."""
    from utopia.console import environments

    environments.forget(env)


def _is_valid(cluster: Cluster) -> bool:
    """Return whether a saved login works. An environment that was created again has other certificates and accounts.

    A login also keeps the addresses of its day, so it is renewed if the console or the registry has moved or is new.
    """
    from utopia.console import environments
    from utopia.console.client import Console
    from utopia.errors import UtopiaError

    try:
        saved = environments.saved().get(cluster.env)
        addresses = console.of(cluster)["url"], registry.of(cluster).get("push", "")
        return saved is not None and (saved.url, saved.registry) == addresses and bool(Console(saved).get("/v1/me"))
    except UtopiaError:
        return False
