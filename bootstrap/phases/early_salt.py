"""Install Salt on a new admin node beside its builds. In phase `salt`, this work would leave the other cores idle."""

from __future__ import annotations

from bootstrap.artifacts.admin_store import AdminStore
from bootstrap.base.errors import SaltError
from bootstrap.base.process import Progress
from bootstrap.salt.install import VENV, Installer
from bootstrap.ssh.hosts import Hosts
from bootstrap.topology.model import Machine

_SECONDS = 600
# The import writes the bytecode that the first start needs.
_LOAD = f"umask 022; {VENV}/bin/python -I -c 'import cherrypy, salt.cli.daemons, salt.master, salt.minion, salt.state'"


def install(env: str, machines: tuple[Machine, ...], store: AdminStore, progress: Progress) -> None:
    """Install Salt if the node has none: only phase `salt` may replace or repair it. Raise SaltError."""
    with Hosts(env, machines) as hosts:  # the build occupies the run's own connection
        if not hosts.run(store.node, f"test ! -e {VENV}", sudo=True, stdin="").ok:
            return
        Installer(hosts, progress, store).install(store.node)
        loaded = hosts.run(store.node, _LOAD, sudo=True, stdin="", timeout=_SECONDS)
        loaded.require(SaltError, f"Salt cannot be loaded on {store.node}", where=f"{store.node}:{VENV}")
