"""Take over the lines that rsyslog sets aside because their application writes more than its share.

rsyslog appends them to one file, which it rotates once. Each message there is "\\nCONTAINER RECORDS\\t\\n".
"""

import json
import os
import re
import zlib
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from services.node.log_watch.canary_rescue import Rescue
from utopia_lib.base import atomic

_BATCH = 8 << 20  # bytes of one step
_HEAD = 1 << 16
_CONTAINER = re.compile(rb"[0-9a-f-]{1,64}")
_KEPT = 4  # positions


class Excess:
    """`state`: the file with the positions. `is_busy`: the next step must follow soon."""

    def __init__(self, shipper: Path, state: Path, rescue: Rescue) -> None:
        self._files, self._state, self._rescue = (shipper / "excess.1", shipper / "excess"), state, rescue
        self._positions: dict[str, int] = {}
        self.is_busy = False
        with suppress(FileNotFoundError, ValueError):  # reading again does no harm
            self._positions = json.loads(state.read_bytes())

    def step(self) -> int:
        """Hold back new lines, and give the shipper some if it has room. Return the number of dropped lines."""
        rescue, dropped = self._rescue, 0
        has_new = any(map(self._take, self._files))
        if has_new or (rescue.holds and rescue.has_room()):
            dropped = rescue.update(())
            rescue.feed()
        self.is_busy = has_new or rescue.holds
        return dropped

    def _take(self, path: Path) -> bool:
        try:
            with path.open("rb") as file:
                if not (name := _identity(file)):
                    return False
                file.seek(self._positions.get(name, 0))
                rows = file.readlines(_BATCH)
        except FileNotFoundError:
            return False
        if rows and not rows[-1].endswith(b"\n"):  # it is being written
            rows.pop()
        if not rows:
            return False
        messages = defaultdict(list)
        for row in rows:
            if row.endswith(b"\t\n"):  # a kill has torn any other, and rsyslog reads that again
                container, _, records = row[:-2].partition(b" ")
                messages[container].append(records)
        for container, own in messages.items():
            self._rescue.hold_back(container.decode() if _CONTAINER.fullmatch(container) else "0", own)
        position = self._positions.pop(name, 0) + sum(map(len, rows))
        self._positions = dict([*self._positions.items(), (name, position)][-_KEPT:])
        try:
            atomic.write(self._state, json.dumps(self._positions), mode=0o600, durable=False)
        except OSError as error:
            print(f"Cannot write {self._state}: {error.strerror}. After a restart, some lines are read again.")
        return True


def _identity(file: BinaryIO) -> str:
    """Return a name that survives the rotation, or nothing before the first message. Inodes are used again."""
    head = file.readline(_HEAD) + file.readline(_HEAD)
    is_whole = head.count(b"\n") == 2 or len(head) >= _HEAD
    return f"{os.fstat(file.fileno()).st_ino}-{zlib.crc32(head)}" if is_whole else ""
