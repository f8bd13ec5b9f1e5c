"""Put back the files of the owner, from the copies that salt/_states/originals.py has made."""

import re
import socket

from . import merged
from .deleting import Deleter
from .host import ORIGINALS, Host, reason

DAEMON = "/etc/docker/daemon.json"
_HOSTS, _NAME, _FSTAB = "/etc/hosts", "/etc/hostname", "/etc/fstab"
_MERGED = (DAEMON, _HOSTS, _NAME, _FSTAB)


def text(host: Host, path: str) -> str:
    """Return the content that a file had before the platform, or ""."""
    return host.text(ORIGINALS + path)


def restore_replaced(host: Host, since: float) -> None:
    """Give the owner the files that are missing now that ours are deleted."""
    for path in _copies(host, since):
        if path not in _MERGED and not _is_later_version(host, path) and not host.exists(path):
            host.at(path).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            host.write(path, text(host, path), like=ORIGINALS + path)
            host.changes += 1


def restore_merged(host: Host, deleter: Deleter, node: str) -> None:
    """Return the names and the swap areas."""
    _put(host, _HOSTS, merged.hosts(host.text(_HOSTS), text(host, _HOSTS)))
    if (name := text(host, _NAME)).strip() not in ("", node) and host.text(_NAME).strip() == node:
        if socket.gethostname() == node:
            host.run("hostname", name.strip())
        _put(host, _NAME, name)
    if _put(host, _FSTAB, merged.fstab(host.text(_FSTAB))):
        if host.text(f"{_FSTAB}.bak") == host.text(_FSTAB):  # Salt's copy
            deleter.delete_if_newer(f"{_FSTAB}.bak")
        if (done := host.attempt("swapon", "--all")).returncode:
            host.warnings.append(f"swap stays off until the next boot: {reason(done)}")


def unused(host: Host, since: float) -> list[str]:
    """Return the copies whose content is nowhere else: the owner had several versions, or has a newer file."""
    copies = [path for path in _copies(host, since) if path not in _MERGED]
    later = [path for path in copies if _is_later_version(host, path)]
    other = [path for path in copies if host.exists(path) and host.text(path) != text(host, path)]
    return [ORIGINALS + path for path in sorted({*other, *later, *(path.rpartition(".")[0] for path in later)})]


def _copies(host: Host, since: float) -> list[str]:
    """Return the paths that have a copy. A damaged file of ours has lost its first line, so runs copy it too."""
    found = [
        path for path in host.find(f"{ORIGINALS}/*/**") if host.at(path).is_file() and not path.endswith(".partial")
    ]
    return [
        path.removeprefix(ORIGINALS)
        for path in found
        if host.at(path).stat().st_mtime < since or not host.is_damaged(path)
    ]


def _is_later_version(host: Host, path: str) -> bool:
    first = re.sub(r"\.\d+$", "", path)
    return first != path and host.exists(ORIGINALS + first)


def _put(host: Host, path: str, wanted: str) -> bool:
    if differs := wanted != host.text(path):
        host.write(path, wanted)
        host.changes += 1
    return differs
