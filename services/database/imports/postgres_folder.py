"""Unpack the folder of `pg_dump -Fd`, which arrives as a tar."""

from __future__ import annotations

import re
import tarfile
from pathlib import Path, PurePosixPath
from typing import BinaryIO

from ..engine import FailedError, ends
from . import unpacking

_FILE = re.compile(r"(?:toc\.dat|(?:blob_)?\d+\.dat|blobs(?:_\d+)?\.toc)(?:\.gz|\.lz4|\.zst)?")
_ROWS = re.compile(r"\d+\.dat")
_END_OF_ROWS = re.compile(rb"(?:^\\\.\n|;\n|\A)\n\n\Z", re.MULTILINE)  # of COPY, of INSERT, or of no INSERT


def is_folder(dump: BinaryIO) -> bool:
    """Return whether it is a tar, but not that of `pg_dump -Ft`."""
    head = ends(dump)[0]
    return head[257:263] in (b"ustar\0", b"ustar ") and not head.startswith(b"toc.dat\0")


def unpack(dump: BinaryIO, folder: Path) -> None:
    """Create the folder, with only the files that pg_dump writes. Raise FailedError."""
    folder.mkdir()
    dump.seek(0)
    try:
        with tarfile.open(fileobj=dump, mode="r:") as archive:
            for member in archive:
                name = PurePosixPath(member.name).name
                if member.isfile() and _FILE.fullmatch(name) and (content := archive.extractfile(member)):
                    with (folder / name).open("x+b") as file:
                        unpacking.copy(content, file, folder)
                        _check(name, ends(file)[1])
    except tarfile.TarError as error:
        raise FailedError(f"the tar is cut off or damaged: {error}") from None
    except FileExistsError:
        raise FailedError("the tar has several dumps: unpack it, and import only one") from None
    if not (folder / "toc.dat").exists():
        raise FailedError("the tar has no toc.dat, so it is cut off, or is not of pg_dump: import only the dump")


def _check(name: str, tail: bytes) -> None:
    """Raise FailedError for a cut that pg_restore would take for the end of the rows."""
    if not (_END_OF_ROWS.search(tail) if _ROWS.fullmatch(name) else len(tail) > 1 or name.endswith((".dat", ".toc"))):
        raise FailedError(f"the dump is cut off in its file {name}")
