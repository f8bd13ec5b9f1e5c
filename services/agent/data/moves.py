"""Answer the requests with which a console moves or restores a `data` folder. They start with /v1/moves/TEAM/NAME.

    GET    /room             {"exists", "bytes", "free"}; `bytes` is null if counting takes too long
    GET    /size             the same, with as much time as it needs
    GET    /lost             the report of data/loss.py; a loss is also in /room. DELETE accepts it.
                             The header Utopia-Record has the console's {"had", "database", "may_be_empty"}
    PUT    /left/HOST        the data is on that host now, so nothing starts here (data/departure.py)
    PUT    /hold/MOVE        {"renewed", "in_use"}: no container starts on the folder. DELETE ends this
    GET    /files/MOVE       the stream (data/stream.py), if this move holds the folder and no container uses it
    GET    /checksum/MOVE    {"entries", "checksum"}, under the same condition
    PUT    /copies/COPY      the stream, in chunks. Returns {"inode"}
    GET    /copies/COPY      {"entries", "checksum"}
    POST   /copies/COPY/INODE  the copy becomes the folder
    DELETE /copies           deletes all copies that did not
    PUT    /restored/COPY    as PUT /copies, also beside a folder. Returns {"inode", "sha256"}, the latter of the stream
    POST   /swap/COPY/INODE/TIME  {"kept"}: the copy replaces the held folder (data/swap.py). DELETE undoes this
    POST   /ticket           {"ticket"} for the next change (data/fencing.py). With a void one, the status is 412

A former folder, TEAM/NAME@LABEL, can only be read. That needs no hold.
The status is sent first, and then a space every few seconds. So slow work that fails ends with 200 and {"error"}.
"""

from __future__ import annotations

import contextlib
import hashlib
import io
import json
import os
import re
import shutil
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

from services.agent.data import copies, folders, hold, swap, tree
from services.agent.data import loss as data_loss
from services.agent.data import stream as data_stream
from services.agent.data.fencing import Tickets
from services.agent.data.folders import Folder
from services.agent.values import Json

PATH = "/v1/moves"
SILENT_SECONDS = 120.0  # the other host's disk may be busy
BEAT_SECONDS = 5.0
_COUNT_SECONDS = 3600.0
_REQUEST = re.compile(PATH + r"/([^/]+/[^/]+)/([a-z]+)(?:/([0-9a-f]{32}))?(?:/([0-9]{1,20}))?")
_LEFT = re.compile(PATH + r"/([^/@]+/[^/@]+)/left/([\w.-]{1,253})")
_SWAP = re.compile(PATH + r"/([^/@]+/[^/@]+)/swap/([0-9a-f]{32})/([0-9]{1,20})/([0-9]{8}-[0-9]{6})")


class Moves:
    """`used`: returns whether a container has the folder. `seconds`: for a quick answer."""

    def __init__(
        self,
        http: BaseHTTPRequestHandler,
        root: Path,
        used: Callable[[Folder], bool],
        seconds: float,
        tickets: Tickets | None = None,
    ):
        self._http, self._root, self._used, self._seconds = http, root, used, seconds
        self._tickets = tickets

    def answer(self) -> bool:
        """Answer the request. Return False if it is none of the above. Raise OSError and VoidError."""
        path = self._http.path
        found = _LEFT.fullmatch(path) or _REQUEST.fullmatch(path) or _SWAP.fullmatch(path)
        folder = folders.named(self._root, found[1]) if found else None
        if found is None or folder is None or (folder.label and self._http.command != "GET"):
            return False
        self._http.connection.settimeout(SILENT_SECONDS)
        tickets = self._tickets
        if tickets and self._http.command == "POST" and found.re is _REQUEST and path.endswith("/ticket"):
            self._work(lambda: {"ticket": tickets.issue(folder)})
            return True
        with tickets.spent(folder) if tickets else contextlib.nullcontext():
            return {_LEFT: self._leave, _REQUEST: self._copy, _SWAP: self._swap}[found.re](folder, found)

    def _leave(self, folder: Folder, found: re.Match[str]) -> bool:
        if self._http.command == "PUT":
            self._work(lambda: data_loss.leave(folder, found[2]))
        return self._http.command == "PUT"

    def _copy(self, folder: Folder, found: re.Match[str]) -> bool:
        name, inode = found[3] or "", found[4] or ""
        match self._http.command, found[2], bool(name), bool(inode):
            case "GET", "room", False, False:
                self._work(lambda: _room(folder, self._seconds))
            case "GET", "size", False, False:
                self._work(lambda: _room(folder, _COUNT_SECONDS))
            case "GET" | "DELETE", "lost", False, False:
                self._work(lambda: self._lost(folder))
            case "PUT", "hold", True, False:
                self._work(lambda: {"renewed": hold.take(folder, name), "in_use": self._used(folder)})
            case "DELETE", "hold", True, False:
                self._work(lambda: hold.end(folder, name))
            case "GET", "files", True, False:
                self._send(data_stream.pack(self._quiet(folder, name)))
            case "GET", "checksum", True, False:
                self._work(lambda: tree.checksum(self._quiet(folder, name)))
            case "PUT", "copies" | "restored", True, False:
                self._receive(folder, name, replaces=found[2] == "restored")
            case "GET", "copies", True, False:
                self._work(lambda: copies.checksum(folder, name))
            case "POST", "copies", True, True:
                self._work(lambda: _arrive(folder, name, int(inode)))
            case "DELETE", "copies", False, False:
                self._work(lambda: copies.discard(folder))
            case _:
                return False
        return True

    def _lost(self, folder: Folder) -> Json:
        record = json.loads(self._http.headers.get("Utopia-Record", "{}"))
        if "had" in record and not folder.label:
            data_loss.remind(folder, record["had"], database=record["database"])
        found = data_loss.report(folder)
        if self._http.command == "GET":
            return found
        data_loss.accept(folder, may_be_empty=record.get("may_be_empty", False))
        return {**found, "had": data_loss.report(folder)["had"]}

    def _swap(self, folder: Folder, found: re.Match[str]) -> bool:
        copy, inode, time = found[2], int(found[3]), found[4]

        def check() -> None:
            if not hold.holder(folder) or self._used(folder):
                raise OSError("a container may be writing to the folder")

        if self._http.command == "POST":
            self._work(lambda: swap.swap(folder, copy, inode, time, check))
        elif self._http.command == "DELETE":
            self._work(lambda: swap.undo(folder, inode, time, check))
        return self._http.command in ("POST", "DELETE")

    def _quiet(self, folder: Folder, move: str) -> Path:
        if not folder.label and (hold.holder(folder) != move or self._used(folder)):
            raise OSError("a container may be writing to the folder")
        return folder.path

    def _work(self, work: Callable[[], Json | None]) -> None:
        def parts() -> Iterator[bytes]:
            with ThreadPoolExecutor(1) as pool:
                result = pool.submit(_result, work)
                while not wait([result], BEAT_SECONDS).done:
                    yield b" "
                yield result.result()

        self._send(parts(), gathered=1)

    def _receive(self, folder: Folder, copy: str, *, replaces: bool) -> None:
        def store() -> Json:
            inode = copies.receive(folder, copy, stream, replaces=replaces)
            return {"inode": inode, "sha256": chunks.digest.hexdigest()}

        chunks = _Chunks(self._http.rfile)
        with io.BufferedReader(chunks, tree.BLOCK) as stream:
            result = _result(store)
            self._send([result], length=len(result))
            # Closing a connection with unread bytes resets it, and the console would miss the reason of a failure.
            with contextlib.suppress(OSError):
                while stream.read(tree.BLOCK):
                    pass

    def _send(self, parts: Iterable[bytes], *, gathered: int = 1 << 16, length: int = 0) -> None:
        """Send the answer. `gathered`: small parts wait until they have this many bytes together."""
        self._http.send_response(200)
        if length:
            self._http.send_header("Content-Length", str(length))
        self._http.end_headers()
        waiting = bytearray()
        for part in parts:
            waiting += part
            if len(waiting) >= gathered:
                self._http.wfile.write(waiting)
                waiting.clear()
        self._http.wfile.write(waiting)


def _result(work: Callable[[], Json | None]) -> bytes:
    try:
        return json.dumps(work() or {}).encode()
    except OSError as error:
        return json.dumps({"error": str(error)}).encode()


def _arrive(folder: Folder, copy: str, inode: int) -> None:
    with data_loss.replacing(folder):
        copies.accept(folder, copy, inode)


def _room(folder: Folder, seconds: float) -> Json:
    disk = folder.root if folder.root.exists() else folder.root.parent
    exists = os.path.lexists(folder.path)
    room = {"exists": exists, "bytes": folder.size(seconds) if exists else 0, "free": shutil.disk_usage(disk).free}
    loss = data_loss.report(folder)
    return {**room, **loss} if loss["lost"] else room


class _Chunks(io.RawIOBase):
    """The body of a request with `Transfer-Encoding: chunked`, which http.server does not decode."""

    def __init__(self, source: io.BufferedIOBase) -> None:
        self._source, self._left, self._over = source, 0, False
        self.digest = hashlib.sha256()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        if not (self._left or self._over):
            size = self._source.readline(32).strip()
            self._left = int(size, 16) if re.fullmatch(rb"[0-9a-fA-F]+", size) else 0
            if not self._left:
                self._source.readline(32)
        content = self._source.read(min(len(buffer), self._left))
        self._over = not content
        self._left = self._left - len(content) if content else 0
        if content and not self._left:
            self._source.readline(32)
        self.digest.update(content)
        buffer[: len(content)] = content
        return len(content)
