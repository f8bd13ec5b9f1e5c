"""Answer each visit of the backup service: end the current segment if it has changes, and write the file `answer`.

`archive_timeout` would also end one for a health check, and could not tell that an idle server has nothing to save.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from ..engine import FailedError
from .spool import SEGMENT_BYTES, Spool, following

Ask = Callable[[str], list[str]]
BASE_FILE = "archive.json"
_LOOK_SECONDS, _ARCHIVE_SECONDS = 0.25, 4.0
# Its commit also writes the asynchronous commits before it to the disk. In a pair, it waits for the standby, so a
# thawed former primary cannot claim the time in which its successor has taken writes.
_POSITION = """SET synchronous_commit = on; SET statement_timeout = '20s';
SELECT concat_ws(' ', at, pg_walfile_name(at)) FROM pg_logical_emit_message(true, 'utopia', '') at"""
_SWITCH = """SET statement_timeout = '20s';
SELECT pg_walfile_name(pg_switch_wal()); SELECT pg_current_xact_id()"""
_RECORD = re.compile(rb"rmgr: (\w+) .*? tx: +(\d+), .*? desc: (\w*)")
_WITHOUT_DATA = (b"XLOG", b"Standby", b"LogicalMessage")


@contextmanager
def answering(folder: Path, ask: Ask, waldump: Path) -> Iterator[None]:
    """Answer during the block. `ask` runs SQL on the server of this folder."""
    stop = threading.Event()
    threading.Thread(target=_Flusher(Spool(folder), ask, waldump, stop).run, daemon=True).start()
    try:
        yield
    finally:
        stop.set()


@contextmanager
def as_base(copy: Path, ask: Ask) -> Iterator[None]:
    """Link the copy that the block makes to the chain, which has all WAL from before its start."""
    spool, mark = Spool(Path(ask("SHOW data_directory")[0])), ""
    if spool.asked():
        with spool.locked():
            mark = spool.mark(ask("SELECT pg_walfile_name(pg_current_wal_insert_lsn())")[0])
    yield
    copy.with_name(BASE_FILE).write_text(json.dumps({"mark": mark, "at": time.time()}))


class _Flusher:
    def __init__(self, spool: Spool, ask: Ask, waldump: Path, stop: threading.Event) -> None:
        self._spool, self._ask, self._waldump, self._stop = spool, ask, waldump, stop
        self._segment = self._read = ""  # the one after our last switch, and the position up to which it is idle
        self._fence = 0  # a transaction with a later id began after that switch

    def run(self) -> None:
        answered = -1
        while not self._stop.wait(0 if answered < 0 else _LOOK_SECONDS):
            try:
                asked, before = self._spool.asked(), answered
                if (answered := asked) != before:
                    self._answer(asked)
            except (FailedError, OSError) as error:
                answered = max(answered, 0)
                print(f"The newest WAL is not ready for the archive: {error}", file=sys.stderr, flush=True)

    def _answer(self, asked: int) -> None:
        self._spool.path.mkdir(exist_ok=True)
        with self._spool.locked():
            self._spool.tidy()
        if asked:
            now, draft = time.time(), self._spool.path / ".answer"
            draft.write_text(json.dumps({"asked": asked, "time": now, "entry": self._flushed()}))
            draft.replace(self._spool.path / "answer")

    def _flushed(self) -> str:
        """Return the entry with which the chain has all commits so far, or "" if there is none yet."""
        if not self._spool.head():
            return ""
        position, segment = self._ask(_POSITION)[0].split()
        if segment == self._segment and self._is_idle(position):
            self._read = position
        else:
            ended, fence = self._ask(_SWITCH)
            self._segment, self._fence = following(ended), int(fence)
            self._read = f"{self._segment[8:16]}/{int(self._segment[16:], 16) * SEGMENT_BYTES:X}"
        end = time.monotonic() + _ARCHIVE_SECONDS
        while (head := self._spool.head()) and head["next"] < self._segment:
            if time.monotonic() > end or self._stop.wait(0.05):
                return ""
        with self._spool.locked():  # the entry is visible only afterwards
            return head.get("entry", "")

    def _is_idle(self, end: str) -> bool:
        file = self._spool.folder / "pg_wal" / self._segment
        words = [str(self._waldump), f"--start={self._read}", f"--end={end}", str(file)]
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as dump:
            is_idle = not any(map(self._changes, dump.stdout or ()))
        return is_idle and not dump.returncode

    def _changes(self, line: bytes) -> bool:
        """Return whether a record may change data. A commit alone does, if its rows can be in an earlier segment."""
        record = _RECORD.match(line)
        if record is None:
            return not line.startswith(b"first record is after ")
        if record[1] == b"Transaction" and record[3] in (b"COMMIT", b"ABORT"):
            return (int(record[2]) - self._fence) % 2**32 >= 2**31
        return record[1] not in _WITHOUT_DATA
