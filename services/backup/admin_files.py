"""Keep the second service's copy of the parts that exist only on the admin node. It has all secrets."""

from __future__ import annotations

import base64
import hashlib
import json
from collections.abc import Iterator
from pathlib import Path

from services.backup import parts, store
from services.backup.parts import Contents, Source
from services.backup.settings import Settings
from utopia_lib.backups.errors import PartError
from utopia_lib.base import atomic

_FOLDER, _PARTS = "admin-files", ("state", "topology")


def packed(settings: Settings) -> str:
    """Return the streams of the admin node as one text. Raise PartError or OSError."""
    streams = [
        [part, each.key, base64.b64encode(b"".join(each.blocks)).decode(), each.facts]
        for part in _PARTS
        for each in parts.named(part).save(settings, lambda _text: None)
        if isinstance(each, Source)  # these parts raise an error instead of a gap
    ]
    return json.dumps(streams)


def digest(text: str) -> str:
    """Return what identifies a packed text."""
    return hashlib.sha256(text.encode()).hexdigest()


def exist(settings: Settings) -> bool:
    """Return whether we have a copy from an admin node with the same destination."""
    return _path(settings).exists()


def read(settings: Settings) -> str:
    """Return the copy, or ""."""
    return _path(settings).read_text(errors="replace") if exist(settings) else ""


def keep(settings: Settings, text: str) -> None:
    """Replace the copy. An empty text removes it."""
    path = _path(settings)
    path.parent.mkdir(mode=0o700, exist_ok=True)
    if text:
        atomic.write(path, text)
    for other in {*path.parent.iterdir()} - ({path} if text else set()):
        other.unlink()


def streams(settings: Settings, wanted: str) -> Iterator[Source]:
    """Yield the streams of a part from the copy. Raise PartError."""
    try:
        found = json.loads(read(settings))
    except ValueError:
        raise PartError("this node has no usable copy of the admin node's files", "bootstrap status") from None
    for part, key, text, facts in found:
        if part == wanted:
            content = base64.b64decode(text)
            yield Source(key, [content], facts, Contents(state=content if (part, key) == ("state", "") else b""))


def _path(settings: Settings) -> Path:
    return Path(settings.folder, _FOLDER, store.records(settings).name)
