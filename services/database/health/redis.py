"""Probe Redis."""

from __future__ import annotations

import re
import secrets
import socket
from io import BufferedReader
from typing import Any, ClassVar

from .probe import PATIENCE, PROTECTED, Cause, Probe, RefusedError, Sample

_CLIENTS, _MEMORY = "MAXCLIENTS", "OOM"
_NEARLY = 0.98  # of its memory. The buffers of a rejected client are freed, so a small write fits again


class RedisProbe(Probe):
    """See Probe."""

    causes: ClassVar = {
        _CLIENTS: Cause.CONNECTIONS,
        _MEMORY: Cause.MEMORY_FULL,
        "MISCONF": Cause.DISK_FAILS,
        "READONLY": Cause.READ_ONLY,
        "NOREPLICAS": Cause.READ_ONLY,
        "WRONGPASS": Cause.PASSWORD,
        "LOADING": Cause.RECOVERY,
        "BUSY": Cause.HANGS,
    }

    def sample(self) -> Sample:
        text, log = self._ask("INFO clients", "SLOWLOG GET 32")
        info = _fields(text)
        slow = [(words[0].upper()[:40], took / 1e6, at) for _, at, took, words, *_ in reversed(log)]
        return Sample(int(info["connected_clients"]) - 1, int(info["maxclients"]), slow)

    def connect(self) -> None:
        """With `appendfsync always`, a failed write would end the server, and readers would lose it."""
        PROTECTED.touch()
        self._ask("CONFIG SET appendfsync everysec", "DBSIZE")

    def commit(self) -> None:
        """With XX, a write passes all of the server's checks, and creates no key."""
        _, text = self._ask(f"SET utopia-health-{secrets.token_hex(16)} 1 XX", "INFO memory keyspace")
        info = _fields(text)
        policy = info["maxmemory_policy"]
        if PROTECTED.exists():
            if policy == "noeviction":
                self._ask("CONFIG SET appendfsync always")
            PROTECTED.unlink()
        evicts = policy.startswith("allkeys") or (policy != "noeviction" and re.search(r",expires=[1-9]", text))
        used = int(info["used_memory"]) - int(info["mem_not_counted_for_evict"])
        if not evicts and 0 < _NEARLY * int(info["maxmemory"]) < used:
            raise RefusedError(_MEMORY)

    def disconnect(self) -> int:
        return sum(self._ask("CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub"))

    def allow_writes(self) -> None:
        self._ask("REPLICAOF NO ONE", "CONFIG SET min-replicas-to-write 0")

    def _ask(self, *commands: str) -> list[Any]:
        lines = (f"AUTH default {self._password}", *commands)
        with socket.create_connection(("127.0.0.1", 6379), PATIENCE) as server, server.makefile("rb") as stream:
            server.sendall("".join(f"{line}\r\n" for line in lines).encode())
            return [_reply(stream) for _ in lines][1:]


def _reply(stream: BufferedReader) -> Any:
    line = stream.readline().decode(errors="replace").strip()
    match line[:1], line[1:]:
        case "-", text:  # one error has no code of its own
            raise RefusedError(_CLIENTS if text.startswith("ERR max number of clients") else text.partition(" ")[0])
        case "+", text:
            return text
        case ":", number:
            return int(number)
        case "$", size:
            return None if size == "-1" else stream.read(int(size) + 2)[:-2].decode(errors="replace")
        case "*", size:
            return [_reply(stream) for _ in range(int(size))]
    raise ConnectionResetError("the server has closed the connection")


def _fields(info: str) -> dict[str, str]:
    return dict(line.partition(":")[::2] for line in info.splitlines())
