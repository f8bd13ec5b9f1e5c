"""Keep ZooKeeper's nodes in memory, with the methods of a `Connection` that the stores of all releases use."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

import orjson


class Tree:
    """`nodes`: the result of `dump`. Nodes without data exist only as parents."""

    def __init__(self, nodes: Mapping[str, Any]) -> None:
        self.nodes = {
            path: data.encode("latin-1") if isinstance(data, str) else orjson.dumps(data[0])
            for path, data in nodes.items()
        }
        self._versions = Counter[str]()

    def dump(self) -> dict[str, Any]:
        """Return each node's bytes as text. Where no byte is lost, return [document] instead, which people can read."""
        return {
            path: [orjson.loads(data)]
            if data[:1] == b"{" and orjson.dumps(orjson.loads(data)) == data
            else data.decode("latin-1")
            for path, data in sorted(self.nodes.items())
        }

    async def get(self, path: str) -> bytes | None:
        return self.nodes.get(path)

    async def read(self, path: str) -> tuple[bytes, int] | None:
        return (self.nodes[path], self._versions[path]) if path in self.nodes else None

    async def children(self, path: str) -> list[str]:
        return sorted({node[len(path) + 1 :].partition("/")[0] for node in self.nodes if node.startswith(f"{path}/")})

    async def ensure(self, path: str) -> None:
        """Do nothing: parents need no entry."""

    async def sync(self, path: str) -> None:
        """Do nothing: there is only one member."""

    async def create(self, path: str, data: bytes) -> bool:
        return self.nodes.setdefault(path, data) == data

    async def replace(self, path: str, data: bytes, version: int) -> bool:
        if path not in self.nodes or self._versions[path] != version:
            return False
        self.nodes[path] = data
        self._versions[path] += 1
        return True

    async def delete(self, path: str) -> None:
        self.nodes.pop(path, None)

    async def transact(self, operations: Sequence[tuple[str, str, bytes]]) -> list[bool]:
        for kind, path, data in operations:
            if kind == "delete":
                del self.nodes[path]
            elif kind != "check":
                assert (path in self.nodes) == (kind == "set"), f"cannot {kind} {path}"
                self.nodes[path] = data
        return [True] * len(operations)
