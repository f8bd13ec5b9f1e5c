# managed by Salt - edit services/node/store_check/store_record.py
"""Keep what the last reading of a store has found. The self-check publishes its `damage` and `repair`."""

import fcntl
import json
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any


def read(file: Path) -> dict[str, Any]:
    """Return the record. `turn` counts starts, stops and repairs. `read_at`: the last complete reading."""
    new = {"folders": [], "damage": {}, "repair": "", "identity": "", "reached": {}, "read_at": 0, "turn": 0}
    with suppress(FileNotFoundError, ValueError, TypeError):  # the next reading writes it again
        return new | dict(json.loads(file.read_bytes()))
    return new


@contextmanager
def changed(file: Path, *, optional: bool = False) -> Iterator[dict[str, Any]]:
    """Yield the record under a lock, and write it. `optional`: go on if the disk is full."""
    lock = os.open(file.parent, os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield (record := read(file))
        with file.with_suffix(".new").open("w") as stream:
            json.dump(record, stream)
            stream.flush()
            os.fsync(stream.fileno())
        file.with_suffix(".new").replace(file)
        os.fsync(lock)
    except OSError as error:
        if not optional:
            raise
        print(f"{file} was not written: {error.strerror}", file=sys.stderr)
    finally:
        os.close(lock)
