"""Start each backup and each read when it is due. Each is a process of its own, like one that an operator starts."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import sys
import time
from pathlib import Path

from services.backup import status
from services.backup.settings import Settings, interval
from utopia_lib.backups import lines
from utopia_lib.backups.errors import BackupError, NoRepositoryError

log = logging.getLogger(__name__)
_LOOK_SECONDS = 30.0
_RELEASE = Path(__file__).resolve().parents[2]  # the one that we started with; `current` may change
_LONGEST_LINE = 1 << 28  # a manifest


async def keep(settings: Settings, config: str) -> None:
    """Work until cancelled. `config`: the file of the settings."""
    pause = min(_LOOK_SECONDS, (interval(settings.every) or float("inf")) / 4)
    is_known = status.current(settings, time.time())["newest"] is not None and not settings.peer
    while True:
        if not is_known:
            is_known = await _run(config, "status", "--refresh")
        if status.is_due(settings, time.time()):
            await _run(config, "take", "--by=schedule")
        if status.is_read_due(settings, time.time()):
            await _run(config, "read-back")
        await asyncio.sleep(pause)


async def _run(config: str, *words: str) -> bool:
    """Run a command, and return whether the destination gave an answer."""
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-P", "-m", "services.backup", f"--config={config}", *words),
        stdout=asyncio.subprocess.PIPE,
        env={**os.environ, "PYTHONPATH": str(_RELEASE)},
        limit=_LONGEST_LINE,
    )
    assert process.stdout  # noqa: S101 - a pipe
    try:
        last = ""
        async for line in process.stdout:
            last = line.decode()
            if text := lines.said(last):
                log.info("%s", text)
        await process.wait()
        result = lines.read([last], lambda _text: None)
    except BackupError as error:
        is_new = isinstance(error, NoRepositoryError) and words[0] == "status"
        log.log(logging.INFO if is_new else logging.ERROR, "%s: %s", words[0], error)
        return is_new
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.terminate()
        await process.wait()
    if "name" in result:
        log.info("backup %s is taken", result["name"])
    return True
