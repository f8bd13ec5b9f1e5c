"""Take over the lines that rsyslog sets aside because their application writes more than its share.

rsyslog appends them to one file, which it rotates once. Each message there is "\\nCONTAINER RECORDS\\t\\n".
salt/rsyslog/files/rotate reads our positions. If it deletes unread messages, it appends "\\nlost LINES APP\\t\\n".
"""

import hashlib
import os
import re
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from services.node.log_watch.canary_rescue import Rescue, app_in
from utopia_lib.base import atomic

_BATCH = 8 << 20  # bytes of one step
_WINDOW = 4096  # bytes before a position, which identify its file
_POSITION = re.compile(rb"(\d+) ([0-9a-f]{64})\n")
_CONTAINER = re.compile(rb"[0-9a-f-]{1,64}")
_KEPT = 4  # positions


class Excess:
    """`state`: the file with the positions. `is_busy`: the next step must follow soon."""

    def __init__(self, shipper: Path, state: Path, rescue: Rescue) -> None:
        self._files, self._state, self._rescue = (shipper / "excess.1", shipper / "excess"), state, rescue
        self._positions: list[tuple[int, bytes]] = []
        self.is_busy = False
        with suppress(FileNotFoundError):  # reading again does no harm
            self._positions = [(int(at), digest) for at, digest in _POSITION.findall(state.read_bytes())]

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
                before = max((each for each in self._positions if each == _position(file, each[0])), default=(0, b""))
                file.seek(before[0])
                rows = file.readlines(_BATCH)
                if rows and not rows[-1].endswith(b"\n"):  # it is being written
                    rows.pop()
                if not any(row.strip() for row in rows):  # every file starts with an empty row
                    return False
                after = _position(file, before[0] + sum(map(len, rows)))
        except FileNotFoundError:
            return False
        self._hand_over(rows)
        self._positions = [*(each for each in self._positions if each != before), after][-_KEPT:]
        text = "".join(f"{at} {digest.decode()}\n" for at, digest in self._positions)
        try:
            atomic.write(self._state, text, mode=0o600, durable=False)
        except OSError as error:
            print(f"Cannot write {self._state}: {error.strerror}. Some lines may be read again, or count as dropped.")
        return True

    def _hand_over(self, rows: list[bytes]) -> None:
        messages = defaultdict(list)
        for row in rows:
            if row.endswith(b"\t\n"):  # a kill has torn any other, and rsyslog reads that again
                container, _, records = row[:-2].partition(b" ")
                messages[container].append(records)
        for note in messages.pop(b"lost", ()):
            self._rescue.drop(app_in(note), int(note.partition(b" ")[0]))
        for container, own in messages.items():
            self._rescue.hold_back(container.decode() if _CONTAINER.fullmatch(container) else "0", own)


def _position(file: BinaryIO, at: int) -> tuple[int, bytes]:
    """Return an offset with a digest of the bytes before it. It survives the rotation, but not a lost write."""
    window = os.pread(file.fileno(), min(at, _WINDOW), max(0, at - _WINDOW))
    return at, hashlib.sha256(window).hexdigest().encode()
