#!/usr/bin/python3
# managed by Salt - edit salt/docker/files/docker_layers.py
"""Remove the image layers that a power cut has truncated, and their images. This runs before Docker starts.

Docker registers a layer without waiting for its files to reach the disk. It then uses the layer for good, and no pull
or load replaces it. Its API cannot remove the layers of an unfinished pull, so this edits the store of `overlay2`.
The layout is that of moby's layer/filestore.go and image/fs.go, in 20.10 and 26.1.
"""

import gzip
import hashlib
import json
import shutil
import stat
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

SETTINGS = Path("/etc/docker/daemon.json")
RECENT_SECONDS = 3600  # before the newest layer. The kernel writes files within a minute, so older layers are whole
_FILE = b'{"type":1,'  # starts the line of a file in tar-split.json.gz


class Store:
    """Docker's data folder. A layer's name is its chain id, without `sha256:`."""

    def __init__(self, root: Path) -> None:
        self._files = root / "overlay2"
        self._layers, self._images = root / "image/overlay2/layerdb", root / "image/overlay2/imagedb"
        records = {each.parent.name: each.stat().st_mtime for each in self._layers.glob("sha256/*/cache-id")}
        newest = max(records.values(), default=0)
        self.recent = sorted(name for name, made in records.items() if newest - made < RECENT_SECONDS)
        self._parents = {name: _name_in(self._layers / "sha256" / name / "parent") for name in records}

    def truncated(self, layer: str) -> str:
        """Return a file of the layer that has lost its end, or ""."""
        if not (folder := self._folder(layer)):
            return ""
        for name, size in {"link": 1, "lower": 1, **dict(self._sizes(layer))}.items():
            with suppress(FileNotFoundError, NotADirectoryError):  # a whiteout, or replaced by a later entry
                found = (folder / name).lstat()
                if stat.S_ISREG(found.st_mode) and found.st_size < size:
                    return name.removeprefix("diff/")
        return ""

    def upon(self, layer: str) -> list[str]:
        """Return the layer and those that build on it, the lowest first."""
        found = [layer]
        for lower in found:
            found.extend(name for name, parent in self._parents.items() if parent == lower)
        return found

    def containers(self, layers: list[str]) -> list[str]:
        """Return the containers that need one of the layers."""
        return sorted(each.parent.name for each in self._layers.glob("mounts/*/parent") if _name_in(each) in layers)

    def remove(self, layers: list[str]) -> None:
        """Remove the result of `upon`. The truncated layer goes last, so the next start continues this."""
        for image in self._images.glob("content/sha256/*"):
            if layers[0] in _chain(image):
                _erase(self._images / "metadata/sha256" / image.name)
                image.unlink()  # with it, a pull would report that the image is up to date
        for layer in reversed(layers):
            folder, aside = self._folder(layer), self._layers / "tmp" / layer
            aside.parent.mkdir(exist_ok=True)
            _erase(aside)
            (self._layers / "sha256" / layer).rename(aside)
            del self._parents[layer]
            _erase(aside)
            if folder:
                for link in self._files.glob("l/*"):
                    if link.readlink().parent.name == folder.name:
                        link.unlink()
                _erase(folder)

    def _folder(self, layer: str) -> Path | None:
        name = _name_in(self._layers / "sha256" / layer / "cache-id")
        return self._files / name if name.isalnum() else None

    def _sizes(self, layer: str) -> Iterator[tuple[str, int]]:
        """Yield the files of the layer's archive. Docker does wait for this list to reach the disk."""
        with suppress(FileNotFoundError), gzip.open(self._layers / "sha256" / layer / "tar-split.json.gz") as lines:
            for entry in (json.loads(line) for line in lines if line.startswith(_FILE)):
                if "name" in entry:  # else it is not UTF-8
                    yield str(Path("diff", entry["name"].lstrip("/"))), entry.get("size", 0)


def _name_in(file: Path) -> str:
    return file.read_text().strip().removeprefix("sha256:") if file.exists() else ""


def _chain(image: Path) -> Iterator[str]:
    """Yield the layers of an image, as the OCI's specification of images derives their names."""
    chain = ""
    for content in json.loads(image.read_bytes())["rootfs"].get("diff_ids") or ():
        chain = f"sha256:{hashlib.sha256(f'{chain} {content}'.encode()).hexdigest()}" if chain else content
        yield chain.removeprefix("sha256:")


def _erase(folder: Path) -> None:
    if folder.exists():
        shutil.rmtree(folder)


def repair(root: Path) -> None:
    """Remove what is truncated. A container may have its owner's only copy of a file, so its layers stay."""
    store = Store(root)
    for layer in store.recent:
        if not (file := store.truncated(layer)):
            continue
        layers, fault = store.upon(layer), f"layer {layer[:12]} has the truncated file {file!r}"
        if containers := " ".join(name[:12] for name in store.containers(layers)):
            print(f"{fault}, but containers use it. To repair it: docker rm {containers}; systemctl restart docker")
        else:
            store.remove(layers)
            print(f"{fault}. Removed it and its images, so that they are pulled or loaded again")


def main() -> int:
    """Return the exit status."""
    try:
        settings = json.loads(SETTINGS.read_bytes().strip() or b"{}") if SETTINGS.exists() else {}
        repair(Path(settings.get("data-root") or "/var/lib/docker"))
    except (OSError, EOFError, ValueError, KeyError) as error:
        print(f"cannot check the layers of images: {error!r}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
