"""Record when each image and tag was last pushed or deleted. Of two registries, the later entry holds.

A name is REPOSITORY@DIGEST or REPOSITORY:TAG. The time of a push is that of docker-registry's link, so images from
before the second registry have one too. The garbage collection reads the same time.
"""

from __future__ import annotations

import contextlib
import os
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

import orjson

from services.registry import stock
from utopia_lib.base import atomic


class Entry(NamedTuple):
    """`time`: nanoseconds since 1970, or 0 if the name is unknown. `digest` is empty after a deletion."""

    time: int = 0
    digest: str = ""


def name_of(repository: str, reference: str) -> str:
    """Return the name for a digest or a tag."""
    return f"{repository}{'@' if ':' in reference else ':'}{reference}"


def parts_of(name: str) -> tuple[str, str]:
    """Return the repository, and the digest or tag. Raise ValueError."""
    repository, _, reference = name.partition("@" if "@" in name else ":")
    if not stock.is_name(repository, reference) or name != name_of(repository, reference):
        raise ValueError(f"{name!r} is not the name of an image")
    return repository, reference


class Ledger:
    """`folder`: of the images. All methods raise OSError."""

    def __init__(self, folder: str) -> None:
        self._root = Path(folder, "docker/registry/v2/repositories")
        self._file = Path(folder, "docker/registry/deleted.json")

    def get(self, name: str) -> Entry:
        """Return the entry of one name."""
        return max(_read(self._link(name)), Entry(self._deleted().get(name, 0)))

    def all(self) -> dict[str, Entry]:
        """Return the entries of all names."""
        found = {name: Entry(time) for name, time in self._deleted().items()}
        for folder, inside, _ in os.walk(self._root):
            if "_manifests" in inside:
                for name, entry in self._stored(str(Path(folder).relative_to(self._root))):
                    found[name] = max(entry, found.get(name, entry))
            inside[:] = [each for each in inside if not each.startswith("_")]
        return found

    def names_of(self, image: str) -> dict[str, Entry]:
        """Return the entries of an image and its tags."""
        repository, digest = parts_of(image)
        return {name: entry for name, entry in self._stored(repository) if entry.digest == digest}

    def stamp(self, name: str, time: int) -> None:
        """Set the time of an existing image or tag."""
        os.utime(self._link(name), ns=(time, time))

    def tag(self, name: str, entry: Entry) -> None:
        """Move a tag together with its time. After a crash between the two, an old image would seem the newest."""
        current = self._link(name)
        for link in (current.parent.parent / "index" / entry.digest.replace(":", "/") / "link", current):
            link.parent.mkdir(parents=True, exist_ok=True)
            draft = link.with_name("draft")
            atomic.write(draft, entry.digest, mode=0o644)
            os.utime(draft, ns=(entry.time, entry.time))
            atomic.put(draft, link)

    def untag(self, name: str) -> None:
        """Remove a tag, and keep its image. The API cannot do that."""
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(self._link(name).parent.parent)

    def bury(self, names: Iterable[str], time: int) -> None:
        """Record a deletion, so that the other registry's copy does not return."""
        self._file.parent.mkdir(parents=True, exist_ok=True)
        atomic.write(self._file, orjson.dumps(self._deleted() | dict.fromkeys(names, time)))

    def _deleted(self) -> dict[str, int]:
        try:
            return dict(orjson.loads(self._file.read_bytes()))
        except (FileNotFoundError, ValueError):  # the other registry has the same list, and the next round copies it
            return {}

    def _stored(self, repository: str) -> Iterator[tuple[str, Entry]]:
        own = self._root / repository / "_manifests"
        images = ((f"sha256:{link.parent.name}", link) for link in own.glob("revisions/sha256/*/link"))
        tags = ((link.parent.parent.name, link) for link in own.glob("tags/*/current/link"))
        for reference, link in (*images, *tags):
            if stock.is_name(repository, reference) and (entry := _read(link)).digest:
                yield name_of(repository, reference), entry

    def _link(self, name: str) -> Path:
        repository, reference = parts_of(name)
        place = f"revisions/{reference.replace(':', '/')}" if "@" in name else f"tags/{reference}/current"
        return self._root / repository / "_manifests" / place / "link"


def _read(link: Path) -> Entry:
    """Return no entry for a link that is damaged, or that docker-registry is writing."""
    try:
        with link.open(errors="replace") as file:
            entry = Entry(os.fstat(file.fileno()).st_mtime_ns, file.read())
    except FileNotFoundError:
        return Entry()
    return entry if stock.DIGEST.fullmatch(entry.digest) else Entry()
