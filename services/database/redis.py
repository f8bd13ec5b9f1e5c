"""Run Redis with its append-only file. A write is on the disk before its answer, except in a cache."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from pathlib import Path
from typing import BinaryIO

from .content import Content
from .engine import LIVE, Engine, FailedError, Words, answers, output_of, run
from .health.probe import PROTECTED
from .imports import redis_snapshot

_BASE = "appendonly.aof.1.base.rdb"


class Redis(Engine):
    """See Engine."""

    def create(self, folder: Path) -> None:
        folder.mkdir()

    def server(self, folder: Path, place: Path) -> Words:
        settings = {
            "dir": folder,
            "port": 6379 if place == LIVE else 0,
            "unixsocket": place / "socket",
            "requirepass": self.password,
            "appendonly": "yes",
            "appendfsync": "everysec" if self.evicts or PROTECTED.exists() else "always",
            "save": '""',
            "repl-diskless-sync-delay": 0,
            "maxmemory": f"{self.memory // 2}mb",  # a snapshot can need as much again
            "maxmemory-policy": "volatile-lru" if self.evicts else "noeviction",
        }
        file = place / "redis.conf"
        file.write_text("".join(f"{name} {value}\n" for name, value in settings.items()), encoding="ascii")
        return ["redis-server", file]

    def is_ready(self, place: Path) -> bool:
        return answers([*self.client(place), "ping"], b"PONG")

    def client(self, place: Path = LIVE) -> Words:
        os.environ["REDISCLI_AUTH"] = self.password  # its only other source is an argument
        return ["redis-cli", "-e", "-s", place / "socket"]

    def export(self) -> None:
        # In a pipe, redis-cli cannot cut off the mark that follows the snapshot.
        with tempfile.NamedTemporaryFile() as file:
            output_of([*self.client(), "--rdb", file.name])
            run(["cat", file.name], shown=True)

    def load(self, dump: BinaryIO, folder: Path) -> Content:
        with (base := _base(folder)).open("wb") as file:
            shutil.copyfileobj(dump, file)
        what = f"the dump is cut off, damaged, or no snapshot of Redis {self.version}"
        if writer := redis_snapshot.relabel(base, self.version):
            what = f"the snapshot of {writer} has content that Redis {self.version} cannot read, or is damaged"
            what += "; try it after `utopia database upgrade`, or copy the keys with a client"
        try:
            checked = output_of(["redis-check-rdb", base])
        except FailedError as error:
            raise FailedError(f"{what} ({error})") from None
        # A second server could count them, too, but not within the memory that the first one leaves.
        if not (keys := re.search(r"^\[info\] (\d+) keys read", checked, re.MULTILINE)):
            raise FailedError("redis-check-rdb has not counted the keys")
        return Content(keys=int(keys[1]))

    def copy(self, folder: Path) -> None:
        output_of([*self.client(), "--rdb", _base(folder)])


def _base(folder: Path) -> Path:
    """Return the path at which a new folder expects its snapshot. With an append-only file, Redis ignores dump.rdb."""
    files = folder / "appendonlydir"
    files.mkdir(parents=True)
    (files / "appendonly.aof.manifest").write_text(f"file {_BASE} seq 1 type b\n", encoding="ascii")
    return files / _BASE
