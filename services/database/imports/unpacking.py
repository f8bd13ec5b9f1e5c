"""Receive a dump, and unpack it. Its first bytes tell the format, because a pipe has no name."""

from __future__ import annotations

import bz2
import gzip
import lzma
import os
import shutil
import subprocess
import tempfile
import zipfile
import zlib
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from io import BufferedIOBase
from pathlib import Path
from typing import IO, BinaryIO

from ..engine import FailedError, ends

_RESERVE = 64 << 20  # bytes of the disk that stay free for the running server
_Readable = IO[bytes] | BufferedIOBase


@contextmanager
def received(source: BinaryIO, folder: Path) -> Iterator[BinaryIO]:
    """Yield the unpacked dump, as a file without a name in this folder. Raise FailedError."""
    with tempfile.TemporaryFile(dir=folder) as given, tempfile.TemporaryFile(dir=folder) as unpacked:
        copy(source, given, folder)
        opened = next((each for magic, each in _FORMATS.items() if ends(given)[0].startswith(magic)), None)
        if opened:
            try:
                with opened(given) as content:
                    copy(content, unpacked, folder)
            except (EOFError, OSError, RuntimeError, zlib.error, lzma.LZMAError, zipfile.BadZipFile) as error:
                raise FailedError(f"the dump cannot be unpacked, and may be cut off or damaged: {error}") from None
            given.truncate(0)
        dump = unpacked if opened else given
        if not ends(dump)[0].strip():
            raise FailedError("the dump is empty")
        yield dump


def copy(source: _Readable, target: BinaryIO, folder: Path) -> None:
    """Fill and rewind a file in this folder. Raise FailedError before the disk is full."""
    while piece := source.read(1 << 20):
        if shutil.disk_usage(folder).free < _RESERVE:
            raise FailedError(f"the disk has no space for the dump, after {target.tell():,} bytes; see `database list`")
        target.write(piece)
    target.flush()
    target.seek(0)


@contextmanager
def _zstd(file: BinaryIO) -> Iterator[_Readable]:
    os.lseek(file.fileno(), 0, os.SEEK_SET)
    with subprocess.Popen(["zstd", "--decompress", "--quiet"], stdin=file, stdout=subprocess.PIPE) as process:
        assert process.stdout  # noqa: S101 - a pipe
        yield process.stdout
    if process.returncode:
        raise OSError(f"zstd exited with status {process.returncode}")


@contextmanager
def _zip(file: BinaryIO) -> Iterator[_Readable]:
    with zipfile.ZipFile(file) as archive:
        names = [name for name in archive.namelist() if not name.endswith("/") and not name.startswith("__MACOSX/")]
        if len(names) != 1:
            raise FailedError(f"the ZIP archive has {len(names)} files: unpack it, and import only the dump")
        with archive.open(names[0]) as content:
            yield content


_FORMATS: dict[bytes, Callable[[BinaryIO], AbstractContextManager[_Readable]]] = {
    b"\x1f\x8b": gzip.open,
    b"BZh": bz2.open,
    b"\xfd7zXZ\0": lzma.open,
    b"\x28\xb5\x2f\xfd": _zstd,
    b"PK\3\4": _zip,
}
