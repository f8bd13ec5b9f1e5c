"""Report which files of the bootstrap are on this node. `bootstrap cluster` compares them with the wanted ones.

One cheap call covers the configuration of the running minion, the files on disk and the custom modules in the minion's
cache. So a node that is right needs no SSH connection.
"""

import hashlib
import stat
import sys
from pathlib import Path

_VENV = "/opt/saltstack/salt"


def fingerprint():
    """Return hashes of the loaded configuration, of the files that it lists, and of the custom modules.

    If Salt's own files are damaged, the reason replaces the hash of the files.

    CLI Example: salt '*' bootstrap.fingerprint
    """
    damage = __salt__["checksums.broken"](f"{_VENV}/.seal") if sys.prefix == _VENV else ""
    return {
        "loaded": __opts__.get("utopia_bootstrap_hash", ""),
        "files": damage or files_hash(__opts__.get("utopia_bootstrap_files", [])),
        "modules": modules_hash(__opts__["extension_modules"]),
    }


def files_hash(paths):
    """Return one hash of paths, modes and contents, including missing files."""
    total = hashlib.sha256()
    for path in sorted(paths):
        try:
            mode = stat.S_IMODE(Path(path).stat().st_mode)
            content = _sha256(Path(path))
        except OSError:
            mode, content = 0, "missing"
        total.update(f"{path} {mode:o} {content}\n".encode())
    return total.hexdigest()


def modules_hash(folder):
    """Return one hash of the custom modules: `modules/readiness.py`, `states/restart.py`, ..."""
    total = hashlib.sha256()
    found = {path.relative_to(folder).as_posix(): path for path in Path(folder).rglob("*.py")}
    for name, path in sorted(found.items()):
        total.update(f"{name} {_sha256(path)}\n".encode())
    return total.hexdigest()


def _sha256(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()
