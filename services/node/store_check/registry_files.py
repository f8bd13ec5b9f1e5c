# managed by Salt - edit services/node/store_check/registry_files.py
"""Read docker-registry's files: blobs, which are named by their checksum, and the links that form images of them.

Facts: `links`, the right content of wrong ones, and `images`, the names of those that lack a blob, by their folder.
"""

import hashlib
import json
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from store_aside import Aside
from store_reading import MISSING, SHORT, Reading, require

_ROOT = "docker/registry/v2"


def holds_back(_path: Path) -> bool:
    """Return whether this damage forbids a start. The other images are still of use."""
    return False


def read(reading: Reading) -> None:
    """Find the damage."""
    root = reading.folders[0] / _ROOT
    reading.facts |= {"links": {}, "images": {}}
    for blob in reading.in_order(root.glob("blobs/sha256/*/*/data")):
        with reading.part(blob), suppress(FileNotFoundError), blob.open("rb") as stream:  # garbage is deleted
            checksum = hashlib.sha256()
            for block in reading.blocks(stream, blob.stat().st_size):
                checksum.update(block)
            require(checksum.hexdigest() == blob.parent.name)
    for folder, inside, _ in os.walk(root / "repositories"):
        if "_manifests" in inside:
            _repository(reading, root, Path(folder))
        inside[:] = [name for name in inside if not name.startswith("_")]


def mend(reading: Reading, aside: Aside) -> None:
    """Correct the links, and take damaged blobs out. While one exists, no push and no restore replaces it."""
    aside.move(*(path for path in map(Path, reading.damage) if path.match("blobs/sha256/*/*/data")))
    for link, digest in reading.facts["links"].items():
        aside.write(Path(link), [f"sha256:{digest}".encode()])


def _repository(reading: Reading, root: Path, folder: Path) -> None:
    name, revisions = folder.relative_to(root / "repositories"), folder / "_manifests/revisions/sha256"
    tags: dict[str, list[Path]] = {link.parent.name: [] for link in revisions.glob("*/link")}
    for tag in folder.glob("_manifests/tags/*"):
        # Each push also writes a link into the tag's history.
        history = [link.parent.name for link in sorted(tag.glob("index/sha256/*/link"), key=os.path.getmtime)]
        current = _target(tag / "current/link")
        for digest in [current] if current in tags or current in history else history[-1:]:
            _link(reading, tag / "current/link", digest)
            tags.setdefault(digest, []).append(tag)
    for digest, own in tags.items():
        _link(reading, revisions / digest / "link", digest)
        if reading.damage.keys() & set(map(str, _blobs(reading, root, folder, digest))):
            names = {str(tag): f"{name}:{tag.name}" for tag in own}
            reading.facts["images"] |= names | {str(revisions / digest): f"{name}@sha256:{digest}"}


def _blobs(reading: Reading, root: Path, repository: Path, digest: str) -> Iterator[Path]:
    """Yield the files of an image, after checking their sizes and links."""
    yield (file := _blob(root, digest))
    manifest = {}
    with reading.part(file):
        require(hashlib.sha256(content := file.read_bytes()).hexdigest() == digest)
        manifest = json.loads(content)
    for each in filter(None, (manifest.get("config"), *(manifest.get("layers") or ()))):
        algorithm, _, name = each["digest"].partition(":")
        if algorithm == "sha256" and name.isalnum() and not each.get("urls"):
            yield (blob := _blob(root, name))
            _link(reading, repository / "_layers/sha256" / name / "link", name)
            with reading.part(blob):
                # A client may have pushed a wrong size, so the checksum has the last word.
                if blob.stat().st_size < each.get("size", 0) and str(blob) in reading.unread:
                    with blob.open("rb") as stream:
                        require(hashlib.file_digest(stream, "sha256").hexdigest() == name, SHORT)
    for each in manifest.get("manifests") or ():
        name = each["digest"].removeprefix("sha256:")
        if name.isalnum() and (repository / "_manifests/revisions/sha256" / name / "link").exists():
            yield from _blobs(reading, root, repository, name)


def _blob(root: Path, digest: str) -> Path:
    return root / "blobs/sha256" / digest[:2] / digest / "data"


def _target(link: Path) -> str:
    text = link.read_text(errors="replace") if link.exists() else ""
    return text.removeprefix("sha256:") if text.startswith("sha256:") else ""


def _link(reading: Reading, link: Path, digest: str) -> None:
    if _target(link) != digest:
        reading.damage[str(link)] = "is malformed" if link.exists() else MISSING
        reading.facts["links"][str(link)] = digest
