"""Keep finished segments in /data/wal until the backup service has them. As a program, this is `archive_command`.

    NUMBER-PREVIOUS-ID-NAME   an entry: a compressed segment, or the empty mark `base`. PREVIOUS: the ID before it
    head                      the end of the chain. Without it, segments are dropped: they would continue no base
    broken                    a former `head`, after WAL was lost
    wanted                    the agent touches it at each visit of the service

IDs are random, so two copies of a folder never continue each other.
"""

from __future__ import annotations

import fcntl
import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

SEGMENT_BYTES = 16 << 20
MOST_BYTES = 4 << 30
SHARE_OF_FREE = 0.25
UNWANTED_SECONDS = 3 * 86400  # without a visit: the destination was taken away
_FIRST = f"{0:012}-{0:016}-{0:016}-base"


def is_segment(name: str) -> bool:
    """Return whether a file of pg_wal has records."""
    return re.fullmatch(r"[0-9A-F]{24}", name) is not None


def following(segment: str) -> str:
    """Return the name of the next segment."""
    high, low = divmod(int(segment[8:16], 16) * 256 + int(segment[16:], 16) + 1, 256)
    return f"{segment[:8]}{high:08X}{low:08X}"


def sync(path: Path) -> None:
    """Write a file, or the names in a folder, to the disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


class Spool:
    """The spool beside the `folder` of a server. Methods that change it need `locked`."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.path = folder, folder.with_name("wal")

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Keep other writers away, and finish what a killed one has begun."""
        descriptor = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            self._publish()
            yield
        finally:
            os.close(descriptor)

    def head(self) -> dict[str, str]:
        """Return the last `entry`, the segment that is `next`, and the server's `folder`. Without a chain, {}."""
        try:
            return dict(json.loads((self.path / "head").read_bytes()))
        except (FileNotFoundError, ValueError):  # the service then takes a base, which starts a chain
            return {}

    def asked(self) -> int:
        """Return the time of the service's last visit in ns, or 0 if there is no service."""
        try:
            moment = (self.path / "wanted").stat().st_mtime_ns
        except FileNotFoundError:
            return 0
        return moment if time.time() - moment / 1e9 < UNWANTED_SECONDS else 0

    def mark(self, segment: str) -> str:
        """Add the mark for a base that starts in this segment or later. Return its id."""
        self.tidy()
        draft = self._draft("base")
        draft.touch()
        self._append(draft, self.head().get("next", segment))
        (self.path / "broken").unlink(missing_ok=True)
        return draft.name.split("-")[2]

    def add(self, segment: Path) -> None:
        """Add a segment, or break the chain. A failure would make PostgreSQL keep its WAL until the disk is full."""
        self.tidy()
        head = self.head()
        if not head or segment.name < head["next"]:  # from before the base, or repeated after a crash
            return
        if segment.name != head["next"]:
            self._break(f"{head['next']} is missing")
            return
        draft = self._draft(segment.name)
        try:
            subprocess.run(["zstd", "-1", "--quiet", "--single-thread", segment, "-o", draft], check=True)
            written = self._complete_until(segment)
            os.utime(draft, ns=(written, written))
            self._append(draft, following(segment.name))
        except (OSError, subprocess.CalledProcessError) as error:
            draft.unlink(missing_ok=True)
            self._break(f"{segment.name} cannot be kept: {error}")
        self.tidy()

    def tidy(self) -> None:
        """End the chain of another folder, and keep the limit. The newest entries go: the oldest continue a base."""
        sizes, disk, is_wanted = self._sizes(), os.statvfs(self.path), bool(self.asked())
        if not is_wanted or self.head().get("folder") != self.folder.name:
            (self.path / "head").unlink(missing_ok=True)
        used = sum(sizes.values())
        limit = min(MOST_BYTES, (disk.f_bavail * disk.f_frsize + used) * SHARE_OF_FREE) if is_wanted else -1
        while sizes and used > limit:
            self._break("the spool is full")
            path, size = sizes.popitem()
            path.unlink(missing_ok=True)
            used -= size

    def _complete_until(self, segment: Path) -> int:
        """Return the time in ns before which no later segment has a confirmed commit.

        A former primary finishes its last segment when it rejoins, long after its successor has begun to write.
        """
        written, led = segment.stat().st_mtime_ns, self.path.with_name("led")  # see pair/promoting.py
        if "MEMBERS" not in os.environ:
            return written
        return min(written, led.stat().st_mtime_ns if led.exists() else 0)

    def _sizes(self) -> dict[Path, int]:
        found = {}
        for path in sorted(self.path.glob("[0-9]*")):
            try:
                found[path] = path.stat().st_size
            except FileNotFoundError:  # the service has confirmed it
                continue
        return found

    def _draft(self, name: str) -> Path:
        last = self.head().get("entry")
        number = int((last or max((each.name for each in self.path.glob("[0-9]*")), default=_FIRST))[:12])
        return self.path / f".{number + 1:012}-{(last or _FIRST).split('-')[2]}-{os.urandom(8).hex()}-{name}"

    def _append(self, draft: Path, then: str) -> None:
        """Record the entry before the agent can see it, so that no crash gives an entry two successors."""
        head = self.path / ".head"
        head.write_text(json.dumps({"entry": draft.name[1:], "next": then, "folder": self.folder.name}))
        for path in (draft, head):
            sync(path)
        head.replace(self.path / "head")
        sync(self.path)
        self._publish()

    def _publish(self) -> None:
        for draft in self.path.glob(".[0-9]*"):
            if draft.name[1:] == self.head().get("entry"):
                draft.rename(self.path / draft.name[1:])
            else:
                draft.unlink()

    def _break(self, reason: str) -> None:
        if self.head():
            (self.path / "head").replace(self.path / "broken")  # this needs no space
            sync(self.path)
            print(f"The archive has a gap until the next backup: {reason}.", file=sys.stderr, flush=True)


if __name__ == "__main__":
    _spool, _file = Spool(Path.cwd()), Path(sys.argv[1])
    if is_segment(_file.name) and _spool.path.is_dir():
        with _spool.locked():
            _spool.add(_file)
