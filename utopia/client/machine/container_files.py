"""Copy files into a container of this machine before it starts, with the owners that they have on the platform."""

from __future__ import annotations

import io
import tarfile
import tempfile
import time
from collections.abc import Mapping, Sequence
from itertools import takewhile
from pathlib import Path, PurePosixPath
from typing import IO

from utopia.client.machine import docker
from utopia_lib.base.errors import Exit, UtopiaError
from utopia_lib.model.definition.application import Access


def copy(container: str, files: Mapping[str, bytes], access: Mapping[str, Access], owned: Sequence[str]) -> None:
    """Copy the files, and give the folders of `owned` to the container's user. Raise UtopiaError."""
    buffer = io.BytesIO()
    owners = {each.owner for each in access.values()} | ({""} if owned else set())
    ids = {owner: ids_of(container, owner) for owner in owners}
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for path in owned:
            _add(archive, path, ids[""], 0o750)
        for path, content in files.items():
            if (wanted := access.get(path)) is None:
                _add(archive, path, (0, 0), 0o444, content)
                continue
            parents = map(str, list(PurePosixPath(path).parents)[:-1])
            for folder in sorted(takewhile(lambda each: not _exists(container, each), parents)):
                _add(archive, folder, ids[wanted.owner], 0o755)
            _add(archive, path, ids[wanted.owner], int(wanted.mode, 8), content)
    as_written = ["--archive=false"] if owners and docker.is_podman() else []
    docker.pipe(["cp", *as_written, "-", f"{container}:/"], pieces=[buffer.getvalue()], what="a file cannot be copied")


def copy_tree(container: str, source: Path, target: str) -> None:
    """Copy a folder or file of this machine for the container's user. Links stay links. Raise UtopiaError, OSError."""
    ids = ids_of(container, "")

    def owned(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        (entry.uid, entry.gid), entry.uname, entry.gname = ids, "", ""
        return None if entry.isdev() else entry

    with tempfile.TemporaryFile() as buffer:
        with tarfile.open(fileobj=buffer, mode="w") as archive:
            archive.add(source.resolve(), target.lstrip("/"), filter=owned)
        unpack(container, buffer, f"{source} cannot be copied")


def unpack(container: str, archive: IO[bytes], what: str, folder: str = "/") -> None:
    """Unpack an archive in a folder of the container, with its owners. Raise UtopiaError with `what`."""
    archive.seek(0)
    words = ["cp", *(["--archive=false"] if docker.is_podman() else []), "-", f"{container}:{folder}"]
    docker.pipe(words, pieces=iter(lambda: archive.read(1 << 20), b""), what=what)


def _add(archive: tarfile.TarFile, path: str, ids: tuple[int, int], mode: int, content: bytes | None = None) -> None:
    """Add a file, or a folder if there is no content."""
    entry = tarfile.TarInfo(path.lstrip("/"))
    entry.type = tarfile.DIRTYPE if content is None else tarfile.REGTYPE
    entry.size, entry.mode, entry.mtime, (entry.uid, entry.gid) = len(content or b""), mode, int(time.time()), ids
    archive.addfile(entry, io.BytesIO(content or b""))


def _exists(container: str, path: str) -> bool:
    """Read only the start of the answer: an archive has NUL bytes, and an error has none."""
    with docker.start(["cp", f"{container}:{path}", "-"]) as process:
        start = process.stdout.read(512) if process.stdout else ""
        process.kill()
    return "\0" in start


def ids_of(container: str, owner: str) -> tuple[int, int]:
    """Return the numbers for USER or USER:GROUP. The default is the container's user. Raise UtopiaError."""
    owner = owner or docker.inspect("container", container, what="the container is gone")["Config"]["User"]
    user, _, group = owner.partition(":")
    row = _row(container, "/etc/passwd", user if user not in ("", "root") else "0")
    return int(row[2]), int(_row(container, "/etc/group", group)[2] if group else row[3] or 0)


def _row(container: str, table: str, name: str) -> list[str]:
    with tempfile.TemporaryDirectory(prefix="utopia-") as folder:
        file = Path(folder, "table")
        docker.attempt(["cp", f"{container}:{table}", str(file)])  # an image may lack it
        text = file.read_bytes().decode(errors="replace") if file.is_file() and not file.is_symlink() else ""
    for row in (line.split(":") for line in text.splitlines()):
        if len(row) > 3 and row[2].isdecimal() and name == row[2 if name.isdecimal() else 0]:
            return row
    if name.isdecimal():
        return ["", "", name, "0"]
    raise UtopiaError(f"{table} of the image has no {name}", Exit.INVALID, next_steps=["use a number in utopia.yaml"])
