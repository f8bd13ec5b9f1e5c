"""Save the admin node's copy of the state folder, as the one file that it is, and its record of the release."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from services.backup import admin_files
from services.backup.parts import Contents, Say, Source
from services.backup.settings import Settings
from utopia_lib.backups.errors import PartError
from utopia_lib.backups.manifest import RELEASE


def save(settings: Settings, _say: Say) -> Iterator[Source]:
    """Yield the files. A run replaces the copy in one step, so it is always one revision."""
    if settings.is_second:
        yield from admin_files.streams(settings, "state")
        return
    try:
        content = Path(settings.state_file).read_bytes()
    except OSError as error:
        message = f"cannot read the copy of the state folder, {settings.state_file}: {error.strerror}"
        raise PartError(message, "bootstrap state send") from None
    revision, _, files = content.partition(b"\n")
    if not files.strip():
        raise PartError(f"the copy of the state folder, {settings.state_file}, has no files", "bootstrap state send")
    yield Source("", [content], {"revision": revision[:40].decode(errors="replace")}, Contents(state=content))
    record = Path(settings.release_file)
    if record.exists():
        yield Source(RELEASE, [record.read_bytes()])
