"""List all certificates of one folder for HAProxy."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from services.router.haproxy.certificates import Certificates, list_name, look_into
from utopia.base import atomic


def look(folder: str | None, known: Certificates) -> Certificates:
    """Return the certificates of one folder for `write_list`: the fingerprint is that of all files. Raises OSError."""
    found = look_into(known, folder)
    return found if found is known or not found.files else replace(found, fingerprint=found.seen)


def write_list(maps_dir: str, certificates: Certificates) -> None:
    """Write a list of all files for HAProxy, which then chooses among them itself. The router uses `Served`."""
    if certificates.fingerprint:
        path = Path(maps_dir) / list_name(certificates.fingerprint)
        atomic.write(path, "".join(f"{file}\n" for file in certificates.files), mode=0o640)
