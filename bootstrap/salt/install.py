"""Install Salt on nodes from a wheelhouse, without network."""

from __future__ import annotations

import shlex
import tarfile
import tempfile
import threading
from pathlib import Path

from bootstrap.artifacts import wheelhouse
from bootstrap.artifacts.admin_store import AdminStore
from bootstrap.base import paths
from bootstrap.base.errors import SaltError
from bootstrap.base.events import READY
from bootstrap.base.process import Progress
from bootstrap.salt import units
from bootstrap.ssh.hosts import Hosts

VENV = "/opt/saltstack/salt"
NEEDED = 77  # exit status of CHECK
_SECONDS = 900
_SEAL = f"{VENV}/.seal"
_CHECKSUMS = shlex.join(["python3", "-I", "-c", (paths.SALT / "_modules/checksums.py").read_text(encoding="utf-8")])
_INSTALL = f"""\
set -eu
umask 022
command -v python3 >/dev/null || DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends python3
folder=$(mktemp -d /var/tmp/utopia-salt.XXXXXX)
trap 'rm -rf "$folder"' EXIT
trap 'exit 1' INT TERM HUP
tar --extract --no-same-owner --directory="$folder" --file=-
wheels=${{wheels:-$folder}}
# With its stamp, the installer would keep a damaged Salt.
{_CHECKSUMS} check {_SEAL} 2>/dev/null || truncate --no-create --size=0 {VENV}/.stamp
# Without their marks, Salt's services are restarted. They must not run on with the modules of another version.
[ "$(cat "$wheels/STAMP")" = "$(cat {VENV}/.stamp 2>/dev/null)" ] || rm -f {units.MARKS}/salt-*
sh "$folder/{wheelhouse.INSTALLER.name}" "$wheels" {VENV}
{_CHECKSUMS} make {_SEAL} {VENV}
"""


def check() -> str:
    """Return a line of shell that exits with NEEDED on a node without the pinned Salt.

    Salt counts as missing if it cannot start: its programs name another interpreter, or it was installed for the
    Python that the node had before an upgrade of Debian. It also does if one of its files is damaged.
    """
    stamped = f'[ "$(cat {VENV}/.stamp 2>/dev/null || true)" = {wheelhouse.key()} ]'
    started = f"grep -qsxF '#!{VENV}/bin/python' {VENV}/bin/salt-call"
    current = f'[ -d {VENV}/lib/"$(basename "$(readlink -f {VENV}/bin/python)")" ]'
    return f"{stamped} && {started} && {current} && {_CHECKSUMS} check {_SEAL} || exit {NEEDED}"


class Installer:
    """Fetches the packages once, when the first node needs them. `store`: has them already."""

    def __init__(self, hosts: Hosts, progress: Progress, store: AdminStore | None = None) -> None:
        self._store = store
        self._hosts = hosts
        self._progress = progress
        self._lock = threading.Lock()

    def install(self, node: str) -> None:
        """Install the pinned Salt, which takes some seconds. Raise SaltError."""
        own = self._store.wheels if self._store and self._store.node == node else ""
        wheels = None if own else self._wheels()
        self._progress(node, "installing Salt")
        with tempfile.TemporaryFile() as archive:
            with tarfile.open(fileobj=archive, mode="w") as writer:
                if wheels:
                    writer.add(wheels, ".")
                writer.add(wheelhouse.INSTALLER, wheelhouse.INSTALLER.name)
            archive.seek(0)
            result = self._hosts.run(node, f"wheels={own}\n{_INSTALL}", sudo=True, stdin=archive, timeout=_SECONDS)
        result.require(SaltError, f"Salt could not be installed on {node}", where=f"{node}:{VENV}")
        self._progress(node, READY)

    def _wheels(self) -> Path:
        with self._lock:
            return self._store.copy_of_wheels() if self._store else wheelhouse.ensure(self._progress)
