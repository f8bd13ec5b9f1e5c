"""Keep the small files of a repository on the admin node: its config, its keys and our snapshots.

They are encrypted, and nothing can compute them again. A copy also shows that its file should exist.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Collection, Iterable
from dataclasses import replace
from pathlib import Path

from services.backup.damage import files, record
from utopia_lib.backups.restic import Restic
from utopia_lib.base import atomic

FOLDER, _CONFIG, _EARLIER = "copies", "config", "earlier"
_ID = re.compile(r"[0-9a-f]{64}")


def expect_none(records: Path, but: Collection[str]) -> None:
    """Stop expecting snapshots, which another writer may have removed. Their copies still serve a repair."""
    for copy in list(records.glob(f"{FOLDER}/*/snapshots/*")):
        if copy.name not in but:
            (earlier := copy.parent.with_name(_EARLIER)).mkdir(exist_ok=True)
            atomic.put(copy, earlier / copy.name)


class Copies:
    """Those of one repository. Methods that use the destination raise BackupError or OSError."""

    def __init__(self, records: Path, restic: Restic) -> None:
        self._restic, self._folder = restic, records / FOLDER / record.place_of(restic)

    def snapshots(self) -> set[str]:
        """Return the snapshots that the repository should have."""
        return self._ids("snapshots")

    def content(self, path: str) -> bytes | None:
        """Return a copy, unless it is missing or damaged itself."""
        places = (self._folder / path, self._folder / path.replace("snapshots/", f"{_EARLIER}/"))
        content = next((each.read_bytes() for each in places if each.exists()), None)
        return content if content and (path == _CONFIG or files.is_intact(path, content)) else None

    def keep_snapshots(self, starts: Iterable[str]) -> None:
        """Copy snapshots from restic's cache, which drops a file as soon as the destination loses it."""
        if cache := self._restic.cache:
            for start in starts:
                for file in cache.glob(f"*/snapshots/{start[:2]}/{start}*"):
                    try:
                        self._keep(f"snapshots/{file.name}", file.read_bytes())
                    except FileNotFoundError:  # another restic has tidied the cache; the next check copies it
                        continue

    def drop_snapshots(self, snapshots: Iterable[str]) -> None:
        """Stop expecting these snapshots."""
        for each in snapshots:
            (self._folder / "snapshots" / each).unlink(missing_ok=True)
            (self._folder / _EARLIER / each).unlink(missing_ok=True)

    def drop_earlier(self) -> None:
        """Remove the copies from before this term, after a check without findings."""
        for each in self._ids(_EARLIER):
            (self._folder / _EARLIER / each).unlink(missing_ok=True)

    def clear(self) -> None:
        """Forget a former repository."""
        if self._folder.exists():
            shutil.rmtree(self._folder)

    def keep_keys(self) -> None:
        """Copy the config and the keys, if the repository opens and its keys have changed."""
        keys = set(self._restic.run("list", "--no-lock", "--quiet", "keys")[0].decode().split())
        if keys == self._ids("keys") and self.content(_CONFIG):
            return
        for path, content in self._remote().items():
            if path == _CONFIG or files.is_intact(path, content):
                self._keep(path, content)
        for removed in self._ids("keys") - keys:
            (self._folder / "keys" / removed).unlink(missing_ok=True)

    def broken_keys(self) -> dict[str, bool]:
        """Return the config and the keys that are damaged, and whether each still exists."""
        if not (config := self.content(_CONFIG)):
            return {}
        remote, known = self._remote(), {f"keys/{each}" for each in self._ids("keys")}
        intact = {path for path, content in remote.items() if files.is_intact(path, content)}
        if intact and not intact & known and remote.get(_CONFIG) != config:  # it may be another repository
            return {}
        if not remote and not self._is_mounted():
            return {}
        broken = {*remote, _CONFIG} - intact - ({_CONFIG} if remote.get(_CONFIG) == config else set())
        if not intact:  # otherwise, an operator has removed a password, which must not return
            broken |= known
        return {path: path in remote for path in sorted(broken)}

    def _is_mounted(self) -> bool:
        """Return whether the storage of an empty repository is present. Only the main repository can show that."""
        access = self._restic.access
        if record.place_of(self._restic) == record.MAIN:
            return bool(files.of(access).names("index"))
        return _CONFIG in files.of(replace(access, destination=access.destination.removesuffix("/wal"))).names("")

    def _remote(self) -> dict[str, bytes]:
        remote = files.of(self._restic.access)
        paths = [f"keys/{each}" for each in remote.names("keys") if _ID.fullmatch(each)]
        paths += [_CONFIG] if _CONFIG in remote.names("") else []
        return dict(zip(paths, remote.read(paths), strict=True))

    def _ids(self, folder: str) -> set[str]:
        return {each.name for each in self._folder.glob(f"{folder}/*") if _ID.fullmatch(each.name)}

    def _keep(self, path: str, content: bytes) -> None:
        (self._folder / path).parent.mkdir(parents=True, exist_ok=True)
        atomic.write(self._folder / path, content)
