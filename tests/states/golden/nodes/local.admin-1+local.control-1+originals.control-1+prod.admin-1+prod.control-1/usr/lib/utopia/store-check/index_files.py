# managed by Salt - edit services/node/store_check/index_files.py
"""Read the files of a member of the log index: the state of its cluster, and each shard with its transaction log.

Fact: `shards`, the folders of all that it has.
"""

import re
import shlex
import struct
import subprocess
import sys
import zlib
from collections.abc import Iterator, Sequence
from pathlib import Path

from store_aside import Aside
from store_reading import SHORT, Reading, require, take

_STATE = "_state"
_TRANSLOG_HEAD = 55  # bytes, with its checksum
# In a commit: a length, a name, an id, and the name of a codec. These have outlived all changes of the format.
_SEGMENT = re.compile(rb"(?s)(?=([\x02-\x0e])(_[0-9a-z]+).{17}(?:Lucene|Elasticsearch)\d)")
_FILE = re.compile(rb"_[0-9a-z]+(_\w+)?\.[a-z]{2,4}")


def whole(folders: Sequence[Path]) -> list[Path]:
    """Return what an empty store lacks. The state comes last: its damage holds back a half-emptied member."""
    return [folders[0] / name for name in ("indices", "snapshot_cache", _STATE)]


def holds_back(path: Path) -> bool:
    """Return whether this damage forbids a start. Without a commit, a member would overwrite its state."""
    return path.name == _STATE


def read(reading: Reading) -> None:
    """Find the damage."""
    state = reading.folders[0] / _STATE
    shards = list(reading.folders[0].glob("indices/*/[0-9]*"))
    reading.facts |= {"shards": sorted(map(str, shards)), "empty": not state.exists()}
    with reading.part(state):
        require(any(state.glob("segments_*")) or not (shards and any(state.glob("*.si"))), "lacks its commit")
        for file in (*_committed(reading, state), *state.glob("*.st")):
            _check(reading, file)
    for shard in reading.in_order(shards):
        with reading.part(shard):
            _shard(reading, shard)


def mend(reading: Reading, aside: Aside) -> None:
    """Let Elasticsearch's own tool drop the damaged segments of shards. Take out a shard that it cannot save."""
    for shard in filter(Path.exists, map(Path, reading.damage)):
        aside.link(shard)
        for file in shard.glob("translog/translog.ckp"):  # the only file that changes in place
            aside.write(file, [file.read_bytes()])
        aside.move(*shard.glob(f"{_STATE}/retention-leases-*"))
        _drop_segments(shard)
        after = Reading([], float("inf"), {})
        with after.part(shard):
            _shard(after, shard)
        if after.damage:
            aside.move(shard)


def _drop_segments(shard: Path) -> None:
    def of_unit(name: str) -> str:
        return subprocess.check_output(["systemctl", "show", "--value", "-p", name, "elasticsearch"], text=True)

    program = of_unit("ExecStart").partition("path=")[2].split()[0]
    variables = dict(each.split("=", 1) for each in shlex.split(of_unit("Environment")))
    variables.pop("ES_TMPDIR", None)  # it exists only while the service runs
    owner = shard.stat()
    subprocess.run(
        [f"{program}-shard", "remove-corrupted-data", "--dir", shard / "index"],
        input=b"y\n" * 3,
        stdout=sys.stderr,
        env={"PATH": "/usr/bin:/bin", **variables, "CLI_JAVA_OPTS": "-Xmx512m"},
        cwd="/",
        user=owner.st_uid,
        group=owner.st_gid,
        extra_groups=[],
        check=False,  # it also fails if it finds nothing to do, so the files decide
    )


def _shard(reading: Reading, shard: Path) -> None:
    index = shard / "index"
    if any(index.glob("recovery.*")):  # another member is sending it
        return
    require(not any(index.glob("corrupted_*")), "is marked as corrupt")
    files = list(_committed(reading, index))
    require(files or not any(index.glob("*.si")), "lacks its commit")
    for file in sorted((*files, *shard.glob(f"{_STATE}/*.st")), key=lambda file: file.stat().st_size):
        _check(reading, file)
    if files[1:] or (files and (shard / "translog/translog.ckp").exists()):  # a new shard gets its commit first
        _translog(reading, shard / "translog")


def _committed(reading: Reading, folder: Path) -> Iterator[Path]:
    """Yield the files of Lucene's last commit. Others may be half written."""
    commit = max(folder.glob("segments_*"), key=lambda file: (len(file.name), file.name), default=None)
    if not commit:
        return
    _check(reading, commit)
    names = [name.decode() for size, name in _SEGMENT.findall(commit.read_bytes()) if size[0] == len(name)]
    for listing in (commit, *(folder / f"{name}.si" for name in names)):
        yield listing
        content = listing.read_bytes()
        for found in re.finditer(rb"(?s).(?=_)", content):
            if _FILE.fullmatch(name := content[found.end() : found.end() + found[0][0]]):
                yield folder / name.decode()


def _check(reading: Reading, file: Path) -> None:
    checksum = 0
    with file.open("rb") as stream:
        for block in reading.blocks(stream, file.stat().st_size - 8):
            checksum = zlib.crc32(block, checksum)
        require(stream.read() == checksum.to_bytes(8), f"has a wrong checksum in {file.name}")


def _translog(reading: Reading, folder: Path) -> None:
    def checkpoint(name: str) -> tuple[int, ...]:
        content = (folder / name).read_bytes()
        require(content[-8:] == zlib.crc32(content[:-8]).to_bytes(8), f"has a wrong checksum in {name}")
        return struct.unpack_from(f"{'<' if content[11] > 3 else '>'}q4xq24xq", content, 12)

    last_end, last, first = checkpoint("translog.ckp")
    for number in range(first, last + 1):
        end = last_end if number == last else checkpoint(f"translog-{number}.ckp")[0]
        file = folder / f"translog-{number}.tlog"
        require(file.stat().st_size >= end, f"{SHORT} in {file.name}")
        with file.open("rb") as stream:
            while stream.tell() < end:
                reading.tick()
                entry = take(stream, int.from_bytes(take(stream, 4)) if stream.tell() else _TRANSLOG_HEAD)
                require(entry[-4:] == zlib.crc32(entry[:-4]).to_bytes(4), f"has a wrong checksum in {file.name}")
