"""Find damage in unpacked programs. A file, `.seal` for Salt itself, lists the checksums after the installation.

Files are read once after a boot, and again when one has changed. Phase `salt` also runs this file as a program, because
a damaged Salt cannot check itself: `make SEAL PATH...` or `check SEAL`.
"""

import contextlib
import hashlib
import json
import os
import stat
import sys
import zlib
from collections.abc import Iterable, Iterator
from pathlib import Path

CHECKED = Path("/run/utopia-seals")
_BLOCK = 2**20


def make(seal: str, paths: Iterable[str]) -> None:
    """Write the seal of these files and folders. If a power cut loses the seal or a file, `broken` reports it."""
    sums = {file: _sum(file) for path in paths for file in _files(path) if file != seal}
    content = json.dumps(sums).encode()
    Path(seal).parent.mkdir(parents=True, exist_ok=True)
    Path(seal).write_bytes(content)
    _note(seal, _signature(content, sums))


def broken(seal: str) -> str:
    """Return what differs from the seal, or "". Further files do not count.

    CLI Example: salt '*' checksums.broken /opt/saltstack/salt/.seal
    """
    try:
        content = Path(seal).read_bytes()
        sums = dict(json.loads(content))
    except (OSError, ValueError, TypeError):
        return f"{seal} is missing or unreadable"
    try:
        signature = _signature(content, sums)
        if _noted(seal) == signature:
            return ""
        if changed := next((file for file, wanted in sums.items() if _sum(file) != wanted), ""):
            return f"{changed} is damaged"
    except OSError as error:
        return str(error)
    _note(seal, signature)
    return ""


def _files(path: str) -> Iterator[str]:
    """Yield files and links. Python writes bytecode at any time, and ignores it if it is empty or garbage."""
    if not Path(path).is_dir():
        yield path
    for folder, folders, files in os.walk(path):
        folders[:] = [name for name in folders if name != "__pycache__"]
        yield from (f"{folder}/{name}" for name in files)


def _sum(file: str) -> str:
    """Return a checksum against accidents. Only root writes these files, and CRC is several times faster than SHA."""
    path = Path(file)
    found = path.lstat()
    if stat.S_ISLNK(found.st_mode):
        return str(path.readlink())
    total = 0
    with path.open("rb") as stream:
        while block := stream.read(_BLOCK):
            total = zlib.crc32(block, total)
    return f"{found.st_mode:o} {found.st_size} {total:x}"


def _signature(content: bytes, files: Iterable[str]) -> bytes:
    changes = [(found.st_ino, found.st_size, found.st_ctime_ns) for found in map(os.lstat, files)]
    return hashlib.sha256(content + repr(changes).encode()).digest()


def _noted(seal: str) -> bytes:
    note = CHECKED / seal.replace("/", ":")
    return note.read_bytes() if os.access(note, os.R_OK) else b""


def _note(seal: str, signature: bytes) -> None:
    with contextlib.suppress(OSError):  # without the note, the next check is only slower
        CHECKED.mkdir(exist_ok=True)
        (CHECKED / seal.replace("/", ":")).write_bytes(signature)


if __name__ == "__main__":
    if sys.argv[1] == "make":
        make(sys.argv[2], sys.argv[3:])
    else:
        sys.exit(broken(sys.argv[2]) or 0)
