"""Delete paths: never through a link, never into a mount, and never what must stay. All deletions of files are here."""

import os
import posixpath
from collections.abc import Collection
from functools import cached_property

from .host import Host, is_below

_ALWAYS_THERE = ("/etc/systemd/system", "/var/cache", "/var/lib", "/var/log", "/var/tmp")  # noqa: S108


class Deleter:
    """`spared`: paths that stay with all their content. `since`: when the platform came to the host."""

    def __init__(self, host: Host, spared: Collection[str], since: float) -> None:
        self._host, self._since = host, since
        self.read_mounts()
        real = [os.path.realpath(host.at(path)).removeprefix(host.root) for path in spared]
        self._spared = {path for path in (*spared, *real) if host.exists(path)}

    def read_mounts(self) -> None:
        """Read the mounts again."""
        self._mounts = set(self._host.mounts())

    def delete(self, path: str, *, is_own_repository: bool = False) -> None:
        """Delete a file, a link, or a folder with its content. Note in `host.left` what stays."""
        host = self._host
        if not host.exists(path) or path in self._spared:
            return
        if why := self._behind_link(path):
            host.left[path] = why
        elif host.link(path) and host.at(path).is_dir():
            host.left[path] = f"it is a link to {host.link(path)}"
        else:
            self._spared.update(() if is_own_repository else self._repositories(path))
            self._descend(path)

    def delete_if_newer(self, path: str) -> None:
        """Delete a path whose name others use too, unless it was there before the platform."""
        if self.is_older(path) and not self._host.is_marked(path):
            if not self._is_empty(path):
                self._host.left[path] = "it is older than the platform"
        else:
            self.delete(path)

    def prune(self, path: str, top: str = "/") -> None:
        """Delete a folder and its parents below `top`, as far as they are empty and were created for us."""
        while path.count("/") > 1 and path != top and path not in _ALWAYS_THERE and not is_below(path, "/usr"):
            if self._host.exists(path):
                if not self._is_empty(path) or self._behind_link(path) or path in {*self._mounts, *self._packaged}:
                    return
                if self.is_older(path):
                    return
                self._host.at(path).rmdir()
                self._host.changes += 1
            path = posixpath.dirname(path)

    def is_older(self, path: str) -> bool:
        """Return whether a path is known to be older than the platform."""
        return self._host.exists(path) and 0 < self._host.born(path) < self._since

    def holds(self, path: str) -> bool:
        """Return whether another program's `rm -r` of this path would delete something that must stay."""
        if not self._host.exists(path):
            return False
        inside = any(is_below(each, path) for each in (*self._spared, *self._mounts))
        return inside or self.is_older(path) or bool(self._behind_link(f"{path}/."))

    def _descend(self, path: str) -> None:
        host = self._host
        if path in self._spared:
            return
        if path in self._mounts:
            host.left[path] = "it is a mount"
        elif not host.link(path) and any(is_below(each, path) for each in (*self._spared, *self._mounts)):
            for entry in sorted(host.at(path).iterdir()):
                self._descend(f"{path}/{entry.name}")
        else:  # Python's rmtree fails in very deep trees
            host.run("rm", "--recursive", "--force", "--one-file-system", "--", str(host.at(path)))
            host.changes += 1

    def _behind_link(self, path: str) -> str:
        while (path := posixpath.dirname(path)) != "/":
            if self._host.link(path):
                return f"it is behind the link {path}"
        return ""

    def _is_empty(self, path: str) -> bool:
        return self._host.at(path).is_dir() and not self._host.link(path) and not any(self._host.at(path).iterdir())

    def _repositories(self, path: str) -> list[str]:
        """Return restic's repositories in a folder. An earlier topology may have had its backups there."""
        folder = self._host.at(path)
        keys = [each for pattern in ("keys", "*/keys", "*/*/keys") for each in folder.glob(pattern)]
        found = [each.parent for each in keys if all(each.with_name(name).exists() for name in ("config", "snapshots"))]
        places = [str(each).removeprefix(self._host.root) for each in found]
        self._host.left |= {place: "it has backups" for place in places if place not in self._spared}
        return places

    @cached_property
    def _packaged(self) -> set[str]:
        return {
            path for file in self._host.find("/var/lib/dpkg/info/*.list") for path in self._host.text(file).split("\n")
        }
