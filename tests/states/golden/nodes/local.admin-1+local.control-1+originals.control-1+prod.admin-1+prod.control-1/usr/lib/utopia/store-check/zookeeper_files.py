# managed by Salt - edit services/node/store_check/zookeeper_files.py
"""Read ZooKeeper's files as its next start would: the newest intact snapshot, and the transactions after it.

Facts: `zxid` and `time` of the last transaction to which the files lead without a gap, and `known`, the last one seen.
"""

import re
import struct
import zlib
from collections.abc import Iterator, Sequence
from pathlib import Path

from store_aside import Aside
from store_reading import MISSING, SHORT, Reading, require, take

_EPOCHS = ("acceptedEpoch", "currentEpoch")
_HEADER, _COUNTER = 16, 0xFFFFFFFF  # a zxid is an epoch and a counter
_END = b"\0\0\0\1/"


def whole(folders: Sequence[Path]) -> list[Path]:
    """Return what an empty store lacks."""
    return [folder / "version-2" for folder in folders]


def holds_back(_path: Path) -> bool:
    """Return whether this damage forbids a start. A member that lacks writes could make the others drop them."""
    return True


def read(reading: Reading) -> None:
    """Find the damage. This ignores the time limit: the data fits into memory."""
    data, log_folder = whole(reading.folders)[0], whole(reading.folders)[-1]
    epochs = []
    for file in filter(Path.exists, (data / name for name in _EPOCHS)):
        with reading.part(file):
            epochs.append(int(file.read_bytes()))
    earlier = reading.earlier(data, str(epochs))  # a new leader may cut off what was never confirmed
    snapshots, logs = _numbered(data, "snapshot"), _numbered(log_folder, "log")
    base = next((zxid for zxid in reversed(snapshots) if _is_intact(snapshots[zxid])), None)
    if base is not None:
        with reading.part(snapshots[base]):
            reading.facts |= {"zxid": base, "time": snapshots[base].stat().st_mtime, "snapshot": base}
            reading.note(snapshots[base], base)
    elif logs or (snapshots and earlier):
        reading.damage[str(data)] = "has no intact snapshot"
    else:
        reading.facts["empty"] = True
    if base is not None or 1 in logs:  # the very first log needs no snapshot
        _replay(reading, logs, base or 0, earlier)
    reading.facts["known"] = max(reading.facts.get("zxid", 0), 0, *earlier.values(), *logs)


def mend(reading: Reading, aside: Aside) -> None:
    """Keep the transactions before the first fault. Later ones may depend on those that are lost."""
    data, log_folder = whole(reading.folders)[0], whole(reading.folders)[-1]
    base, ends = reading.facts.get("snapshot", -1), reading.facts.get("ends", {})
    for file in reversed(_numbered(log_folder, "log").values()):
        if str(file) in ends:
            with file.open("rb") as stream:
                aside.write(file, reading.blocks(stream, ends[str(file)]))
        else:
            aside.move(file)
    aside.move(*(file for zxid, file in _numbered(data, "snapshot").items() if zxid != base))
    if any(str(data / name) in reading.damage for name in _EPOCHS):
        aside.move(*(data / name for name in _EPOCHS))  # ZooKeeper derives them from the last transaction
    if base < 0:
        aside.write(data / "snapshot.0", [_first_snapshot()])


def _replay(reading: Reading, logs: dict[int, Path], last: int, earlier: dict[str, int]) -> None:
    first = max((zxid for zxid in logs if zxid <= last), default=0)
    awaited = sorted((zxid, name) for name, zxid in earlier.items() if zxid > last and zxid & _COUNTER)
    ends = reading.facts["ends"] = {}
    for start, file in logs.items():
        if start < first:
            continue
        with reading.part(file):
            for zxid, milliseconds, end in _transactions(file, is_last=start == max(logs)):
                if zxid <= last:
                    continue
                if awaited and zxid > awaited[0][0]:
                    break
                follows = zxid == last + 1 or (zxid & _COUNTER == 1 and zxid >> 32 > last >> 32)
                require(follows or zxid != start, f"does not follow transaction {last:#x}")
                last, ends[str(file)] = zxid, end
                reading.facts |= {"zxid": zxid, "time": milliseconds / 1000}
                awaited = [each for each in awaited if each[0] > zxid]
            if str(file) in ends:
                reading.note(file, last)
        if str(file) in reading.damage and last + 1 not in logs:
            return
    for _, name in awaited[:1]:
        reading.damage.setdefault(name, SHORT if Path(name).exists() else MISSING)


def _transactions(file: Path, *, is_last: bool) -> Iterator[tuple[int, int, int]]:
    """Yield the zxid, time and end of each. Like ZooKeeper, take an incomplete one for the end of the file."""
    if is_last and file.stat().st_size < _HEADER:  # see salt/zookeeper/files/drop-empty-log
        return
    with file.open("rb") as stream:
        require(take(stream, _HEADER).startswith(b"ZKLG"))
        while len(head := stream.read(12)) == 12:
            checksum, size = struct.unpack(">QI", head)
            require(size < 1 << 28)
            content = stream.read(size)
            if not size or stream.read(1) != b"B":
                return
            require(zlib.adler32(content) == checksum)
            zxid, milliseconds = struct.unpack_from(">qq", content, 12)
            yield zxid, milliseconds, stream.tell()


def _is_intact(snapshot: Path) -> bool:
    if snapshot.suffix in (".gz", ".snappy"):  # an option of the operator's; ZooKeeper itself judges these
        return True
    own = Reading([], float("inf"), {})
    with own.part(snapshot), snapshot.open("rb") as stream:
        checksum = 1
        for block in own.blocks(stream, snapshot.stat().st_size - 8 - len(_END)):
            checksum = zlib.adler32(block, checksum)
        require(stream.read() == checksum.to_bytes(8) + _END)
    return not own.damage


def _first_snapshot() -> bytes:
    """Return the snapshot of a new server: no sessions, and its own four nodes."""

    def text(value: bytes) -> bytes:
        return len(value).to_bytes(4) + value

    content = b"ZKSN" + struct.pack(">iqi", 2, -1, 0)
    content += struct.pack(">iqii", 1, 1, 1, 1) + text(b"world") + text(b"anyone")  # access list 1: all may read
    for path, access in ((b"", -1), (b"/zookeeper", -1), (b"/zookeeper/config", 1), (b"/zookeeper/quota", -1)):
        content += text(path) + text(b"") + struct.pack(">q40xi16x", access, -1 if access == 1 else 0)
    content += _END
    return content + zlib.adler32(content).to_bytes(8) + _END


def _numbered(folder: Path, kind: str) -> dict[int, Path]:
    found = (re.fullmatch(rf"{kind}\.([0-9a-f]+)(\.gz|\.snappy)?", file.name) for file in folder.glob(f"{kind}.*"))
    return dict(sorted((int(each[1], 16), folder / each[0]) for each in found if each))
