"""Unpack a tar stream whose names come from a container. Only folders and new files are created, and never a link."""

from __future__ import annotations

import errno
import os
import shutil
import sys
import tarfile
from io import BufferedIOBase
from pathlib import Path
from typing import IO

_OF_THE_NAME = (errno.EEXIST, errno.ENOTDIR, errno.ENAMETOOLONG, errno.EINVAL, errno.EILSEQ)
_LATEST = 1 << 33  # seconds that each system can store


class BrokenError(Exception):
    """The stream is no whole archive."""


def unpack(stream: BufferedIOBase, folder: Path, files: int) -> dict[str, str]:
    """Fill a new folder with this number of files. Raise BrokenError, and OSError for the folder.

    A file whose name is unsafe, taken or impossible here gets another. Return the former names by the new ones.
    """
    renamed: dict[str, str] = {}
    count = 0
    try:
        with tarfile.open(fileobj=stream, mode="r|", encoding="utf-8") as archive:
            for member in archive:
                if member.isdir():
                    _create(folder, member)
                elif member.isreg() and (content := archive.extractfile(member)):
                    count += 1
                    if not (path := _create(folder, member)):
                        path = _spare(folder, len(renamed) + 1)
                        renamed[path.name] = ascii(member.name[:300])
                    _fill(path, content, member)
    except tarfile.TarError as error:
        raise BrokenError(str(error)) from error
    if count != files:  # tarfile accepts a stream that ends between two files
        raise BrokenError(f"{count} of {files} files have arrived")
    return renamed


def _create(folder: Path, member: tarfile.TarInfo) -> Path | None:
    """Create the member's folder or empty file. Return None if it cannot have its name."""
    # Git runs the commands in the settings of a folder `.git`, even for a shell's prompt.
    names = ["_git" if each.lower() == ".git" else each for each in member.name.split("/")]
    if any(each in ("", ".", "..") for each in names):
        return None
    if sys.platform == "win32" and any(set(each) & set("\\:") or each != each.rstrip(". ") for each in names):
        return None
    path = folder.joinpath(*names)
    try:
        (path if member.isdir() else path.parent).mkdir(parents=True, exist_ok=True)
        if not member.isdir():
            path.touch(exist_ok=False)
    except ValueError:  # a null byte, or a letter that the file system lacks
        return None
    except OSError as error:
        if error.errno in _OF_THE_NAME:
            return None
        raise
    return path


def _spare(folder: Path, number: int) -> Path:
    while (path := folder / f"renamed-{number}").exists():
        number += 1
    return path


def _fill(path: Path, content: IO[bytes], member: tarfile.TarInfo) -> None:
    with path.open("wb") as file:
        shutil.copyfileobj(content, file)
    if 0 <= member.mtime < _LATEST:
        os.utime(path, (member.mtime, member.mtime))
