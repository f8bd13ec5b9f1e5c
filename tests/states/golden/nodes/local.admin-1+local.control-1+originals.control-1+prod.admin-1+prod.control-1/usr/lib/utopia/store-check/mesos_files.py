# managed by Salt - edit services/node/store_check/mesos_files.py
"""Read the replicated log of a Mesos master, which is a LevelDB: a manifest, its tables, and a log of recent writes."""

import re
import struct
from collections.abc import Iterable, Sequence
from io import BytesIO
from pathlib import Path

import paged_log
from store_reading import SHORT, Reading, crc32c, require, take, varint

_LOG, _DELETED, _ADDED = 2, 6, 7
_FIELDS = {1: "s", _LOG: "n", 3: "n", 4: "n", 5: "ns", _DELETED: "nn", _ADDED: "nnnss", 9: "n"}  # numbers and strings
_FOOTER, _MAGIC = 48, (0xDB4775248B80FB57).to_bytes(8, "little")


def whole(folders: Sequence[Path]) -> list[Path]:
    """Return what an empty store lacks."""
    return [folders[0] / "replicated_log"]


def holds_back(_path: Path) -> bool:
    """Return whether this damage forbids a start. LevelDB would skip what it cannot read, and delete the file."""
    return True


def read(reading: Reading) -> None:
    """Find the damage."""
    (folder,) = whole(reading.folders)
    logs = {int(file.stem): file for file in folder.glob("*.log") if file.stem.isdecimal()}
    if not (logs or any(folder.glob("*.ldb")) or (folder / "CURRENT").exists()):
        reading.facts["empty"] = True
        return
    earlier = reading.earlier(folder)

    def records(file: Path) -> list[bytes]:
        found = list(paged_log.intact(file, _fragment, earlier.get(str(file), 0)))
        reading.note(file, len(found))
        return found

    with reading.part(folder / "CURRENT"):
        name = (folder / "CURRENT").read_bytes().decode()
        require(re.fullmatch(r"MANIFEST-\d+\n", name), "names no manifest")
        with reading.part(folder / name.strip()):
            first, tables = _contents(records(folder / name.strip()))
            for number in sorted(each for each in {first, *logs} if each >= max(first, 1)):
                with reading.part(file := folder / f"{number:06}.log"):
                    records(file)
            for file in reading.in_order(folder / f"{number:06}.ldb" for number in tables):
                with reading.part(file):
                    require(file.stat().st_size >= tables[int(file.stem)], SHORT)
                    reading.tick()
                    _table(file.read_bytes()[: tables[int(file.stem)]])


def _contents(edits: Iterable[bytes]) -> tuple[int, dict[int, int]]:
    """Return the number of the first log, and the size of each table by its number."""
    log, tables = -1, {}
    for edit in edits:
        stream = BytesIO(edit)
        while stream.tell() < len(edit):
            tag = varint(stream)
            values = [varint(stream) if kind == "n" else len(take(stream, varint(stream))) for kind in _FIELDS[tag]]
            if tag == _LOG:
                log = values[0]
            elif tag == _ADDED:
                tables[values[1]] = values[2]
            elif tag == _DELETED:
                tables.pop(values[1], None)
    require(log >= 0, SHORT)
    return log, tables


def _table(content: bytes) -> None:
    def block(handle: BytesIO) -> bytes:
        start = varint(handle)
        end = start + varint(handle) + 1  # with the byte that names its compression
        require(content[end : end + 4] == _checksum(content[start:end]))
        return content[start:end]

    require(content.endswith(_MAGIC))
    block(footer := BytesIO(content[-_FOOTER:]))
    index = block(footer)
    if index[-1]:  # compressed, which the LevelDB in our Mesos cannot do
        return
    entries, end = BytesIO(index), len(index) - 5 - 4 * int.from_bytes(index[-5:-1], "little")
    while entries.tell() < end:
        _, key, _ = (varint(entries) for _ in range(3))
        take(entries, key)
        block(entries)


def _fragment(page: bytes, offset: int) -> tuple[int, bytes, bool]:
    checksum, size, kind = struct.unpack_from("<4sHB", page, offset)
    checked = page[offset + paged_log.HEAD - 1 : offset + paged_log.HEAD + size]
    return kind, checked[1:], checksum == _checksum(checked)


def _checksum(data: bytes) -> bytes:
    plain = crc32c(data)
    return ((plain >> 15 | plain << 17) + 0xA282EAD8 & 0xFFFFFFFF).to_bytes(4, "little")
