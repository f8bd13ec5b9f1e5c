"""Answer the requests with which the backup service saves a `data` folder. They start with /v1/backups/TEAM/NAME.

    POST /prepare               runs the application's backup command (data/prepare.py)
    GET  /files                 the stream (data/live.py), also while containers write
    GET  /prepared?folder=PATH  the same, if the last command has succeeded. PATH: a subfolder, or empty
    GET  /summary               the last line of /files
    POST /wal?after=ID&flush=1  confirms a database's WAL up to ID, and sends the next (data/archive.py)
    GET  /recovery              {"name"} of the archived state that the folder has yet to recover

utopia_lib/backups/own_backups.py answers those below /v1/backups/own.

Answers are chunked, so that the service notices a broken connection. As in moves.py, slow work sends spaces, and
ends with 200 and {"error"} if it fails.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from urllib.parse import parse_qs

from services.agent.data import archive, folders, layout, live, loss, moves, prepare
from utopia_lib.backups import own_backups

PATH = "/v1/backups"
SILENT_SECONDS = 600.0  # the service reads no faster than its destination takes the bytes
_REQUEST = re.compile(PATH + r"/([^/]+/[^/]+)/([a-z]+)(?:\?(.*))?")
_OF_A_RESTORE = re.compile(moves.PATH + r"/[^/]+/[^/]+/(room|copies)(/.*)?")


def may(method: str, path: str) -> bool:
    """Return whether the backup service may send this request. It can neither delete a folder nor use `exec`."""
    is_list = method == "GET" and path.partition("?")[0] in ("/v1/data", "/v1/databases")
    return is_list or path.startswith(f"{PATH}/") or bool(_OF_A_RESTORE.fullmatch(path))


def answer(
    http: BaseHTTPRequestHandler,
    root: Path,
    docker_socket: str,
    locks: Path,
    used: Callable[[folders.Folder], bool] = lambda _folder: False,
    *,
    log_index: tuple[str, ...] = (),
) -> bool:
    """Answer the request. Return False if it is none of the above. Raise OSError."""
    if http.path.startswith(own_backups.PATH) and own_backups.answer(
        http, own_backups.Repository(root.with_name(own_backups.NAME), log_index)
    ):
        return True
    found = _REQUEST.fullmatch(http.path)
    folder = folders.named(root, found[1]) if found else None
    if found is None or folder is None:
        return False
    query = {key: values[0] for key, values in parse_qs(found[3] or "").items()}
    inside = [name for name in query.get("folder", "").split("/") if name]
    if any(name in (".", "..") or "\0" in name for name in inside):
        return False
    http.connection.settimeout(SILENT_SECONDS)
    match http.command, found[2]:
        case "POST", "prepare":
            _send(http, prepare.run(docker_socket, folder, locks), gathered=1)
        case "GET", "files":
            _send(http, loss.unless_lost(folder, live.pack(folder.path)), gathered=1 << 16)
        case "GET", "prepared":
            if inside and layout.is_divided(folder):
                inside.insert(0, layout.ORIGINAL)
            with prepare.prepared(folder, locks):
                stream = live.pack(folder.path, inside, archive.base(folder.path, inside))
                _send(http, loss.unless_lost(folder, stream), gathered=1 << 16)
        case "POST", "wal":
            after, flush = query.get("after", ""), query.get("flush") == "1"
            _send(http, archive.visit(folder, after, is_used=used(folder), flush=flush), gathered=1 << 16)
        case "GET", "recovery":
            _send(http, archive.recovery(folder), gathered=1)
        case "GET", "summary":
            _send(http, _summary(folder.path), gathered=1)
        case _:
            return False
    return True


def _summary(top: Path) -> Generator[bytes, None, None]:
    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(live.summary, top)
        while not wait([result], moves.BEAT_SECONDS).done:
            yield b" "
        yield json.dumps(result.result()).encode()


def _send(http: BaseHTTPRequestHandler, parts: Generator[bytes, None, None], *, gathered: int) -> None:
    """Send the answer. `gathered`: small parts wait until they have this many bytes together."""
    http.protocol_version = "HTTP/1.1"
    http.send_response(200)
    http.send_header("Transfer-Encoding", "chunked")
    http.send_header("Connection", "close")
    http.end_headers()
    waiting = bytearray()
    with closing(parts):
        for part in parts:
            waiting += part
            if len(waiting) >= gathered:
                http.wfile.write(b"%x\r\n%b\r\n" % (len(waiting), waiting))
                waiting.clear()
    http.wfile.write((b"%x\r\n%b\r\n" % (len(waiting), waiting) if waiting else b"") + b"0\r\n\r\n")
