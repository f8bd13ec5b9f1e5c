"""Serve under watch, and repair what the watch finds."""

from __future__ import annotations

import os
import time
from collections.abc import Callable

from ..engine import Engine, FailedError
from ..folders import Folders, version_of
from .mariadb import MariaDBProbe
from .postgres import PostgresProbe
from .probe import Probe, RefusedError
from .redis import RedisProbe
from .watch import Watch

_PROBES: dict[str, type[Probe]] = {"postgres": PostgresProbe, "mariadb": MariaDBProbe, "redis": RedisProbe}
_LATELY = 10.0  # s. A server that fails deletes its temporary files, so the disk may no longer be full
_LONGEST_PAUSE = 60.0


def watched(serve: Callable[[], None], engine: Engine, folders: Folders, probe: Probe | None = None) -> None:
    """Call `serve`, and again whenever a full disk ends it. A first start or an upgrade fails instead."""
    watch, pause = Watch(probe or _probe(engine), folders), 0.0
    watch.start()
    while True:
        begun = time.monotonic()
        try:
            return serve()
        except (FailedError, OSError) as error:
            was_full = watch.disk.is_full() or time.monotonic() - watch.full_at < _LATELY
            if not was_full or [version_of(each) for each in folders.history()[-1:]] != [engine.version]:
                raise
            print(f"The disk is full: {error}. The server starts again when it has enough space.", flush=True)
        watch.disk.release()
        pause = 0 if time.monotonic() - begun > _LONGEST_PAUSE else min(2 * pause + 0.5, _LONGEST_PAUSE)
        end = time.monotonic() + pause
        time.sleep(0.5)
        while watch.disk.is_full() and time.monotonic() < end:
            time.sleep(0.5)


def repair(engine: Engine, word: str) -> None:
    """Run `database disconnect` or `database writable`. Raise FailedError and OSError."""
    try:
        if word == "disconnect":
            print(f"Sessions ended: {_probe(engine).disconnect()}. Their open transactions are rolled back.")
        else:
            _probe(engine).allow_writes()
            print("New sessions can write, unless the disk is full. `database disconnect` ends the present ones.")
        print("`utopia why` shows the result after the next check, in about 10 s.")
    except RefusedError as error:
        raise FailedError(f"the server has answered with error {error}; try again, or run `utopia restart`") from None


def _probe(engine: Engine) -> Probe:
    return _PROBES[os.environ["ENGINE"]](engine.password)
