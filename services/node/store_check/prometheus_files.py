# managed by Salt - edit services/node/store_check/prometheus_files.py
"""Read Prometheus' files: finished blocks, the write-ahead log (WAL) of the last hours, and chunks made from that.

Fact: `losses`, what a repair gives up.
"""

import json
import re
import struct
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from io import BytesIO
from pathlib import Path
from typing import IO

import paged_log
from paged_log import FIRST, HEAD, LAST, MIDDLE, PAGE, WHOLE
from store_aside import Aside
from store_reading import Reading, crc32c, require, take, varint

_SEGMENT, _BLOCK = "[0-9]" * 8, "[0-9A-Z]" * 26
_META, _TOMBSTONES, _HEAD_CHUNKS = "meta.json", "tombstones", "chunks_head"


def whole(folders: Sequence[Path]) -> list[Path]:
    """Return what an empty store lacks."""
    return [folders[0] / "metrics2"]


def holds_back(path: Path) -> bool:
    """Return whether this damage forbids a start. Prometheus would delete all of its WAL after the fault."""
    return path.match(_SEGMENT)


def read(reading: Reading) -> None:
    """Find the damage."""
    (data,) = whole(reading.folders)
    _wal(reading, data / "wal")
    losses = reading.facts["losses"] = []
    if reading.damage:
        losses.append("the samples in the damaged records of the WAL, and of series that begin there: at most 3 hours")
    with reading.part(data / _HEAD_CHUNKS):
        _head_chunks(sorted((data / _HEAD_CHUNKS).glob("[0-9]" * 6)))
    for block in reading.in_order(data.glob(_BLOCK)):
        with reading.part(block / _META):
            _period(block)
        with reading.part(block / _TOMBSTONES), suppress(FileNotFoundError):  # it is optional
            content = (block / _TOMBSTONES).read_bytes()
            require(content == b"\x01\x30\xba\x30\x01" + content[5:-4] + crc32c(content[5:-4]).to_bytes(4))
        with reading.part(block):
            _block(reading, block)
        if str(block) in reading.damage:
            period = f"of the block {block.name}"
            with reading.part(block / _META):
                period = _period(block)
            losses.append(f"the metrics {period}")


def mend(reading: Reading, aside: Aside) -> None:
    """Keep each intact block and each intact record of the WAL."""
    for path in sorted(map(Path, reading.damage)):
        if holds_back(path):
            # Its chunks could be given to a new series that gets the number of a lost one.
            aside.move(whole(reading.folders)[0] / _HEAD_CHUNKS)
            is_readable = path.exists() and not reading.damage[str(path)].startswith("cannot be read")
            aside.write(path, _intact_pages(path) if is_readable else ())
        elif path.name == _META and path.parent.exists():
            meta = {"ulid": path.parent.name, "version": 1, "compaction": {"level": 1, "sources": [path.parent.name]}}
            aside.write(path, [json.dumps(meta | _block(reading, path.parent)).encode()])
        else:
            aside.move(path)


def _wal(reading: Reading, folder: Path) -> None:
    earlier = reading.earlier(folder)
    known = {*map(Path, earlier), *folder.glob(_SEGMENT), *folder.glob(f"checkpoint.{_SEGMENT}/{_SEGMENT}")}
    checkpoint = max(
        {*(file.parent for file in known), *folder.glob(f"checkpoint.{_SEGMENT}")} - {folder}, default=None
    )
    numbers = [int(file.name) for file in known if file.parent == folder]
    first = int(checkpoint.suffix[1:]) + 1 if checkpoint else min(numbers, default=0)
    files = sorted(file for file in known if file.parent == checkpoint)
    files += [folder / f"{number:08}" for number in range(first, max(numbers, default=-1) + 1)]
    reading.reached = {str(file): earlier[str(file)] for file in files if str(file) in earlier}
    is_last = True
    for file in reversed(files):
        with reading.part(file):
            may_be_torn, is_last, count = is_last, is_last and not file.stat().st_size, 0
            for _ in paged_log.intact(file, _fragment, earlier.get(str(file), 0), is_last=may_be_torn):
                reading.tick()
                count += 1
            if count:
                reading.note(file, count)


def _fragment(page: bytes, offset: int) -> tuple[int, bytes, bool]:
    flags, size, checksum = struct.unpack_from(">BHI", page, offset)
    content = page[offset + HEAD : offset + HEAD + size]
    return flags, content, checksum == crc32c(content)


def _intact_pages(file: Path) -> Iterator[bytes]:
    free = PAGE
    for flags, content in filter(None, paged_log.records(file, _fragment)):
        done = 0
        while done < len(content):
            if free <= HEAD:
                yield bytes(free)
                free = PAGE
            piece = content[done : done + free - HEAD]
            kind = ((FIRST, WHOLE), (MIDDLE, LAST))[done > 0][done + len(piece) == len(content)]
            yield struct.pack(">BHI", flags | kind, len(piece), crc32c(piece)) + piece
            done, free = done + len(piece), free - HEAD - len(piece)
    yield bytes(free % PAGE)


def _head_chunks(files: Sequence[Path]) -> None:
    """Find what stops Prometheus. It repairs other damage of these files from the WAL."""
    require(not files or int(files[-1].name) - int(files[0].name) < len(files), "lacks a file")
    for file in files:
        with file.open("rb") as stream:
            head = stream.read(8)
        require(re.fullmatch(b"\x01\x30\xbc\x91\x01...", head) or (file == files[-1] and not any(head)))


def _period(block: Path) -> str:
    match json.loads((block / _META).read_bytes()):
        case {"ulid": block.name, "version": 1, "minTime": int(first), "maxTime": int(last)}:
            start, end = (time.strftime("%Y-%m-%d %H:%M", time.gmtime(each / 1000)) for each in (first, last))
            return f"from {start} to {end} UTC"
    raise ValueError


def _block(reading: Reading, block: Path) -> dict[str, int]:
    """Read the index and the chunks. Return the block's times, as in its meta.json."""
    files, first, last, wanted = sorted(block.glob("chunks/[0-9]*")), 1 << 63, 0, 0
    require(files, "lacks its chunks")
    for series in map(BytesIO, _series(reading, block / "index")):
        for _ in range(2 * varint(series)):  # labels
            varint(series)
        end = 0
        for number in range(varint(series)):
            start = end + varint(series) if number else varint(series) >> 1  # only the first has a sign
            end, _ = start + varint(series), varint(series)
            first, last, wanted = min(first, start), max(last, end), wanted + 1
    for file in files:
        size = file.stat().st_size
        with file.open("rb") as stream:
            require(take(stream, 8).startswith(b"\x85\xbd\x40\xdd\x01"))
            while stream.tell() < size:
                reading.tick()
                _checked(stream, varint(stream) + 1)
                wanted -= 1
    require(wanted <= 0, "lacks chunks")
    return {"minTime": first, "maxTime": last + 1}


def _series(reading: Reading, index: Path) -> Iterator[bytes]:
    """Yield the entries of series, and check the other sections that queries use."""
    with index.open("rb") as stream:
        require(take(stream, 4) == b"\xba\xaa\xd7\x00")
        contents = stream.seek(max(0, index.stat().st_size - 52))
        symbols, series, _, _, postings, table = starts = struct.unpack(">6Q", _checked(stream, 48))
        for start, alignment in ((symbols, 1), (series, 16), (postings, 4), (table, 1)):
            end = min(each for each in (*starts, contents) if each > start)
            stream.seek(start)
            while stream.seek(-stream.tell() % alignment, 1) < end:
                reading.tick()
                if start == series:
                    yield _checked(stream, varint(stream))
                else:
                    _checked(stream, int.from_bytes(take(stream, 4)))


def _checked(stream: IO[bytes], size: int) -> bytes:
    content = take(stream, size)
    require(take(stream, 4) == crc32c(content).to_bytes(4))
    return content
