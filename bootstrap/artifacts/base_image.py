"""Refresh the image `base/debian`. The store notices changes of our files, but not of Debian's packages."""

from __future__ import annotations

import json
import re
import tarfile
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO, Any

from bootstrap.artifacts import builders
from bootstrap.artifacts.store import Store, file_sha256
from bootstrap.base import file_lock
from bootstrap.base.errors import ArtifactError
from bootstrap.base.events import READY
from bootstrap.base.process import Progress

NAME = "base-image"
_STATUS = "var/lib/dpkg/status"


def refresh(store: Store, progress: Progress, *, older_than: float = 0) -> bool:
    """Build the image again if it is older than so many seconds. Return whether its packages have changed.

    No two builds have the same checksum, so a build with the same packages is dropped. Raise ArtifactError.
    """
    inputs = store.made_from(NAME)
    with file_lock.exclusive(store.folder / "lock" / NAME):
        old = store.find(NAME) if store.verify(NAME) == "ok" else None
        # The operator's own file stays, and the store builds a missing one anyway.
        if not inputs or old is None or time.time() - old.path.stat().st_mtime < older_than:
            return False
        progress(NAME, f"building {old.file} with today's packages")
        with tempfile.TemporaryDirectory(dir=store.folder) as scratch:
            new = builders.build(NAME, {}, Path(scratch), progress)
            changed = packages(new) != packages(old.path) and store.adopt(NAME, new, file_sha256(new), inputs)
        if changed:
            old.path.unlink()
    progress(NAME, READY)
    return changed


def digest(image: Path) -> str:
    """Return the digest under which a registry has the image."""
    with tarfile.open(image) as archive:
        return str(_entry(archive)["digest"])


def packages(image: Path) -> list[str]:
    """Return the names and versions of the image's packages, as lines of dpkg's database."""
    with layer(image) as content, tarfile.open(fileobj=content, mode="r|*") as files:
        for member in files:
            if member.name.removeprefix("./") == _STATUS:
                return re.findall(r"^(?:Package|Version): .*", _file(files, member).read().decode(), re.MULTILINE)
    raise ArtifactError(f"the image has no {_STATUS}", where=str(image))


@contextmanager
def layer(image: Path) -> Iterator[IO[bytes]]:
    """Yield the image's file system, a compressed tar archive."""
    with tarfile.open(image) as archive:
        yield _blob(archive, json.load(_blob(archive, _entry(archive)))["layers"][0])


def _entry(archive: tarfile.TarFile) -> Any:
    return json.load(_file(archive, "index.json"))["manifests"][0]


def _blob(archive: tarfile.TarFile, descriptor: Any) -> IO[bytes]:
    return _file(archive, f"blobs/{descriptor['digest'].replace(':', '/')}")


def _file(archive: tarfile.TarFile, member: str | tarfile.TarInfo) -> IO[bytes]:
    content = archive.extractfile(member)
    if content is None:
        raise ArtifactError(f"{member} is not a file", where=str(archive.name))
    return content
