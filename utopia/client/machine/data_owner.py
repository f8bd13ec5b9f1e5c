"""Let the image's user write to new `data` folders on this machine, as the hosts do."""

from __future__ import annotations

import tarfile
import tempfile
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from pathlib import PurePosixPath

from utopia.client.machine import archives, container_files, docker
from utopia_lib.base.errors import Exit, UtopiaError


def give(container: str, folders: Sequence[str]) -> None:
    """Give each new folder to the user of a container that has not started, unless it can write there already.

    A folder is new while it has exactly the files of the image. Raise UtopiaError.
    """
    inspected = docker.inspect("container", container, what="the container is gone") if folders else {}
    if not folders or (inspected["Config"].get("User") or "0").partition(":")[0] in ("0", "root"):
        return
    ids = container_files.ids_of(container, "")
    for folder in folders:
        try:
            with archives.of(container, folder) as archive:
                top = archive.next() if archive else None
            if top and top.isdir() and not _may_write(top, *ids) and _is_new(container, inspected["Image"], folder):
                _change_owner(container, folder, ids)
        except (OSError, tarfile.TarError) as error:
            what = f"the `data` folder {folder} cannot be prepared"
            raise UtopiaError(what, Exit.INVALID, cause=str(error), next_steps=["set `user` in utopia.yaml"]) from error


def _may_write(folder: tarfile.TarInfo, user: int, group: int) -> bool:
    shift = 6 if folder.uid == user else 3 if folder.gid == group else 0
    return user == 0 or folder.mode >> shift & 0o3 == 0o3


def _is_new(container: str, image: str, folder: str) -> bool:
    plain = docker.run(["create", "--pull=never", image, "true"], what="the image cannot be read").strip()
    try:
        with archives.of(container, folder) as present, archives.of(plain, folder) as original:
            return all(one == other for one, other in zip_longest(_files(present), _files(original)))
    finally:
        docker.attempt(["rm", "--volumes", plain])


def _files(archive: tarfile.TarFile | None) -> Iterator[tuple[str, int, int]]:
    """Yield name, size and time of each file. Engines list them in the order of their names."""
    for each in archive or ():
        if each.isfile() or each.islnk():
            yield each.name, each.size, int(each.mtime)


def _change_owner(container: str, folder: str, ids: tuple[int, int]) -> None:
    with tempfile.TemporaryFile() as buffer:
        with archives.of(container, folder) as archive, tarfile.open(fileobj=buffer, mode="w") as changed:
            for entry in archive or ():
                (entry.uid, entry.gid), entry.uname, entry.gname, entry.pax_headers = ids, "", "", {}
                entry.mode |= 0 if "/" in entry.name else 0o700
                changed.addfile(entry, archive.extractfile(entry) if archive and entry.isfile() else None)
        what = f"the `data` folder {folder} cannot be prepared"
        container_files.unpack(container, buffer, what, str(PurePosixPath(folder).parent))
