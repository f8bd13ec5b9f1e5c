"""Keep the data folders of one agent as lists of rows, by the rules of services/agent/data/."""

import itertools
import time

HOLD_SECONDS = 300
_inodes = itertools.count(1)


class RefusedError(Exception):
    """The agent reports this text."""


class Folder:
    """`users`: the containers that have it."""

    def __init__(self, rows=()):
        self.rows, self.inode, self.users = list(rows), next(_inodes), []


class Disk:
    """`folders`: by TEAM/NAME, and former ones by TEAM/NAME@LABEL. `observers` get host, name and deleted folder."""

    def __init__(self, host):
        self.host, self.folders, self.observers = host, {}, []
        self._copies, self._holds = {}, {}
        self.left = {}  # the host to which each application's data has gone

    def mount(self, container):
        folder = self.folders.setdefault(container.app, Folder())
        folder.users.append(container)
        return folder

    def is_used(self, app):
        return app in self.folders and bool(self.folders[app].users)

    def delete(self, name):
        folder = self.folders.pop(name)
        for observer in self.observers:
            observer(self.host, name, folder)

    def holder(self, app):
        move, since = self._holds.get(app, ("", 0))
        return move if time.time() - since < HOLD_SECONDS else ""

    def hold(self, app, move):
        had, self._holds[app] = self.holder(app) == move, (move, time.time())
        return {"renewed": had, "in_use": self.is_used(app)}

    def release(self, app, move):
        if self.holder(app) == move:
            del self._holds[app]

    def read(self, name, move):
        _require("@" in name or (self.holder(name) == move and not self.is_used(name)), "a container may be writing")
        _require(name in self.folders, "no such folder")
        return self.folders[name]

    def receive(self, app, copy, rows, *, replaces):
        _require(replaces or app not in self.folders, f"this host has data of {app} already")
        return self._copies.setdefault(app, {}).setdefault(copy, Folder(rows))

    def copy(self, app, copy):
        _require(copy in self._copies.get(app, ()), "the copy is gone")
        return self._copies[app][copy]

    def discard(self, app):
        self._copies.pop(app, None)

    def accept(self, app, copy, inode):
        if not self._has(app, inode):
            _require(app not in self.folders, f"this host has data of {app} already")
            self.folders[app] = self.copy(app, copy)
        self.left.pop(app, None)
        self.discard(app)

    def swap(self, app, copy, inode, moment):
        if not self._has(app, inode):
            self.copy(app, copy)
            self._set_aside(app, f"before-{moment}")
        self.accept(app, copy, inode)
        return self._kept(app, f"before-{moment}")

    def undo(self, app, inode, moment):
        before = f"{app}@before-{moment}"
        if before in self.folders or self._has(app, inode):
            self._set_aside(app, f"failed-{moment}")
            if before in self.folders:
                self.folders[app] = self.folders.pop(before)
        return self._kept(app, f"failed-{moment}")

    def _has(self, app, inode):
        return app in self.folders and self.folders[app].inode == inode

    def _set_aside(self, app, label):
        _require(self.holder(app) and not self.is_used(app), "a container may be writing")
        if app in self.folders:
            _require(f"{app}@{label}" not in self.folders, f"{app}@{label} exists already")
            self.folders[f"{app}@{label}"] = self.folders.pop(app)

    def _kept(self, app, label):
        return {"kept": label if f"{app}@{label}" in self.folders else ""}


def _require(condition, text):
    if not condition:
        raise RefusedError(text)
