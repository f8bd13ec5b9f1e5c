"""Give an archive of a newer `pg_dump -Fc` the format 1.14, which each of our servers reads.

Only the header and the table of contents differ. Format 1.15 (PostgreSQL 16) names the compression. Format 1.16
(17 and 18) adds the kind of each relation, and groups large objects. In a pipe, pg_restore uses no positions of rows.
"""

from __future__ import annotations

import re
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from ..engine import FailedError, ends

_OLD, _WITH_KINDS = b"\1\16", b"\1\20"
_ADVICE = "write it as SQL, with `pg_dump -Fp`"
# The planner's statistics need PostgreSQL 18, and event triggers a superuser. The schema public exists already.
_LEFT_OUT = re.compile(
    rb"\d+; \d+ (?:\d+ (?:STATISTICS DATA |(?:COMMENT - )?EVENT TRIGGER |SCHEMA - public \S*$)|2200 SCHEMA - public )"
)


def is_archive(dump: BinaryIO) -> bool:
    """Return whether it is for pg_restore: in the custom format, or in tar."""
    return ends(dump)[0].startswith((b"PGDMP", b"toc.dat\0"))


def pieces(dump: BinaryIO, version: str) -> Iterator[bytes]:
    """Yield the input for the pg_restore of this version. Raise FailedError."""
    dump.seek(0)
    head = ends(dump)[0]
    is_custom = head.startswith(b"PGDMP")
    written = head[5:7] if is_custom else head[517:519]
    if _is_newer(written, version):
        if written > _WITH_KINDS or not is_custom:
            raise FailedError(f"the format of this archive is too new for PostgreSQL {version}: {_ADVICE}")
        yield from _Contents(dump).older()
    if not is_custom:
        _check_tar(dump)
    yield from iter(lambda: dump.read(1 << 16), b"")


def check_folder(folder: Path, version: str) -> None:
    """Raise FailedError if a folder of `pg_dump -Fd` is too new for the pg_restore of this version."""
    with (folder / "toc.dat").open("rb") as contents:
        if _is_newer(contents.read(7)[5:], version):
            raise FailedError(f"the format of this folder is too new for PostgreSQL {version}: {_ADVICE}")


def wanted(listing: bytes) -> bytes:
    """Return the lines of `pg_restore --list` that this server gets."""
    return b"\n".join(line for line in listing.split(b"\n") if not _LEFT_OUT.match(line))


def _check_tar(dump: BinaryIO) -> None:
    """Raise FailedError if it ends inside a file or its padding, where pg_restore may read for ever."""
    try:
        with tarfile.open(fileobj=dump, mode="r:") as archive:
            archive.getmembers()
    except tarfile.TarError as error:
        raise FailedError(f"the tar is cut off or damaged: {error}") from None
    dump.seek(0)


def _is_newer(written: bytes, version: str) -> bool:
    return written > (_OLD if int(version) < 17 else _WITH_KINDS)


class _Contents:
    """A number is a sign and four bytes. A text starts with its length, which is negative for none."""

    def __init__(self, dump: BinaryIO) -> None:
        self._dump = dump

    def older(self) -> Iterator[bytes]:
        head = self._take(12)
        if head[8:] not in (b"\4\10\1\0", b"\4\10\1\1"):  # sizes of numbers and positions, format, compression
            raise FailedError(f"this archive is of a newer PostgreSQL, and is not compressed with gzip: {_ADVICE}")
        yield head[:5] + _OLD + head[7:11] + _number(-head[11])
        yield self._take(7 * 5) + self._texts(3)  # the time; the database and two versions
        yield (count := self._take(5))
        for _ in range(int.from_bytes(count[1:], "little")):
            yield from self._entry(has_kind=head[5:7] == _WITH_KINDS)

    def _entry(self, *, has_kind: bool) -> Iterator[bytes]:
        yield self._take(2 * 5) + self._texts(3)  # its number, whether it has rows; two ids and its name
        kind, section, sql = self._text(), self._take(5), self._text()
        if kind == _written(b"BLOB METADATA"):
            kind = _written(b"BLOB")
            sql = _written(b"".join(b"SELECT pg_catalog.lo_create('%b');\n" % each for each in sql[5:].split()))
        yield kind + section + sql + self._texts(5)  # DROP, COPY, schema, tablespace, access method
        self._take(5 if has_kind else 0)
        yield self._texts(2)  # the owner, and an obsolete flag
        while not (dependency := self._text())[0]:
            yield dependency
        yield dependency + self._take(9)  # the position of its rows

    def _texts(self, count: int) -> bytes:
        return b"".join(self._text() for _ in range(count))

    def _text(self) -> bytes:
        length = self._take(5)
        return length if length[0] else length + self._take(int.from_bytes(length[1:], "little"))

    def _take(self, size: int) -> bytes:
        if len(found := self._dump.read(min(size, 1 << 24))) != size:
            raise FailedError("the archive is cut off or damaged in its table of contents")
        return found


def _number(value: int) -> bytes:
    return bytes([value < 0]) + abs(value).to_bytes(4, "little")


def _written(text: bytes) -> bytes:
    return _number(len(text)) + text
