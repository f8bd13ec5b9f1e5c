"""Turn a `data` folder into a stream, and a stream into a new folder.

A stream has one JSON line for each entry, each folder before its content:

    {"depth", "name", "read", "shared", and Entry.facts}   `shared`: a number for a file with hard links, else null
    {"at", "bytes"}                                        followed by this part of the file before it
    {"depth", "name", "link"}                              a hard link to the file with this number
    {"end": true} or {"error"}

It is not tar, because a stream has no paths: each entry is a new name in a folder that the receiver has created and
holds open. So nothing can be written outside the target, whatever links the application has made.
"""

from __future__ import annotations

import json
import os
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from services.agent.data import tree
from services.agent.data.tree import BLOCK, DEEPEST, FOLDER, opened
from services.agent.values import Json

_NEW_FILE = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW


def pack(top: Path) -> Iterator[bytes]:
    """Yield the stream of a folder. If it cannot be read, the stream ends with the error."""
    sent: set[int] = set()
    try:
        for entry in tree.entries(top):
            place, inode = {"depth": len(entry.path), "name": "".join(entry.path[-1:])}, entry.status.st_ino
            if entry.is_shared and inode in sent:
                yield line({**place, "link": inode})
                continue
            if entry.is_shared:
                sent.add(inode)
            shared = inode if entry.is_shared else None
            yield line({**place, **entry.facts(), "read": entry.status.st_atime_ns, "shared": shared})
            for at, content in entry.blocks():
                yield line({"at": at, "bytes": len(content)})
                yield content
    except OSError as error:
        yield line({"error": str(error)})
    else:
        yield line({"end": True})


def line(document: Json) -> bytes:
    """Return a line of a stream."""
    return json.dumps(document).encode() + b"\n"


def unpack(stream: IO[bytes], top: Path, links: Path) -> None:
    """Fill the empty folder `top`. Raise OSError, also if the stream is invalid or incomplete.

    The empty folder `links` gets another name for each file with hard links. Delete it afterwards.
    """
    with opened(links, FOLDER) as shared:
        receiver = _Receiver(stream, shared)
        try:
            with opened(top, FOLDER) as handle:
                receiver.folder(handle, 0)
        except (ValueError, LookupError, TypeError, AttributeError, OverflowError) as error:
            raise OSError(f"the stream is invalid: {error!r}") from error
    if receiver.line.get("end") is not True:
        raise OSError("the stream is invalid: an entry is in no folder")


class _Receiver:
    """`line` is the next one to deal with."""

    def __init__(self, stream: IO[bytes], links: int) -> None:
        self._stream, self._links = stream, links
        self.line: Json = {}

    def folder(self, handle: int, depth: int) -> None:
        """Fill a folder. Its own facts come last: new entries would change its time, and inherit its rights."""
        if depth > DEEPEST:
            raise ValueError("too many levels of folders")
        if not depth:
            self._advance()
        facts = self._advance()
        while self.line.get("depth") == depth + 1:
            self._entry(handle, depth + 1)
        _restore(handle, facts)

    def _entry(self, parent: int, depth: int) -> None:
        facts, name = self.line, self.line["name"]
        if name in ("", ".", "..") or "/" in name:
            raise ValueError(f"not a name: {name}")
        if "link" in facts:
            self._link(self._links, f"{self._advance()['link']:d}", parent, name)
            return
        if stat.S_ISDIR(facts["mode"]):
            os.mkdir(name, 0o700, dir_fd=parent)
            with opened(name, FOLDER, parent) as handle:
                self.folder(handle, depth)
            return
        self._advance()
        if stat.S_ISREG(facts["mode"]):
            with opened(name, _NEW_FILE, parent) as handle:
                self._content(handle, facts["size"])
                _restore(handle, facts)
        elif stat.S_ISLNK(facts["mode"]):
            os.symlink(facts["target"], name, dir_fd=parent)
            os.chown(name, facts["owner"][0], facts["owner"][1], dir_fd=parent, follow_symlinks=False)
            os.utime(name, ns=(facts["read"], facts["modified"]), dir_fd=parent, follow_symlinks=False)
        elif stat.S_ISFIFO(facts["mode"]):
            os.mkfifo(name, 0o600, dir_fd=parent)
            with opened(name, os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW, parent) as handle:
                _restore(handle, facts)
        else:
            raise ValueError(f"{name} has an unknown type")
        if facts["shared"] is not None:
            self._link(parent, name, self._links, f"{facts['shared']:d}")

    def _content(self, handle: int, size: int) -> None:
        os.ftruncate(handle, size)
        while "at" in self.line:
            at, length = self.line["at"], self.line["bytes"]
            if not 0 < length <= size:
                raise ValueError(f"a part of {length} bytes")
            end = at + length
            while at < end and (content := self._stream.read(min(BLOCK, end - at))):
                while content:
                    written = os.pwrite(handle, content, at)
                    at, content = at + written, content[written:]
            self._advance()

    @staticmethod
    def _link(folder: int, name: str, new_folder: int, new_name: str) -> None:
        os.link(name, new_name, src_dir_fd=folder, dst_dir_fd=new_folder, follow_symlinks=False)

    def _advance(self) -> Json:
        """Read the next line, and return the one before."""
        text = self._stream.readline(BLOCK)
        if not text.endswith(b"\n"):
            raise OSError("the stream is incomplete")
        before, self.line = self.line, json.loads(text)
        if "error" in self.line:
            raise OSError(f"the sender cannot read the folder: {self.line['error']}")
        return before


def _restore(handle: int, facts: Json) -> None:
    """Set the owner first, because that clears the bits setuid and setgid."""
    os.chown(handle, facts["owner"][0], facts["owner"][1])
    for name, value in facts["attributes"].items():
        if not name.startswith(tree.KEPT_ATTRIBUTES):
            raise ValueError(f"the attribute {name}")
        os.setxattr(handle, name, bytes.fromhex(value))
    os.chmod(handle, stat.S_IMODE(facts["mode"]))
    os.utime(handle, ns=(facts["read"], facts["modified"]))
