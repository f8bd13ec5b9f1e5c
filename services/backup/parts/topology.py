"""Save the environment's folder, which each `cluster` run puts on the admin node, as a tar archive."""

from __future__ import annotations

import io
import tarfile
from collections.abc import Iterator
from pathlib import Path

from services.backup import admin_files
from services.backup.parts import Say, Source
from services.backup.settings import Settings
from utopia_lib.backups.errors import PartError
from utopia_lib.backups.topology import MAIN


def save(settings: Settings, _say: Say) -> Iterator[Source]:
    """Yield the archive. It has no times or owners, so equal folders are stored once."""
    if settings.is_second:
        yield from admin_files.streams(settings, "topology")
        return
    folder = Path(settings.topology_folder).resolve()
    files = {path.relative_to(folder).as_posix(): path for path in sorted(folder.rglob("*")) if path.is_file()}
    if MAIN not in files:
        raise PartError(f"the admin node has no copy of the topology: {folder} lacks {MAIN}", "bootstrap cluster")
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, path in files.items():
            content, member = path.read_bytes(), tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    yield Source("", [packed.getvalue()], {"files": len(files)})
