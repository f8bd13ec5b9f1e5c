"""Give a new `data` folder the owner, mode and content that its path has in the last instance, or else in the image.

Docker does that for volumes, but not for folders of the host. So the new folder is first the volume of a container
that never starts. No program of the image runs. Unlike a volume, the folder then goes to the container's user if that
user could not write to it.
"""

from __future__ import annotations

import fcntl
import json
import os
import stat
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from services.agent.data import folders as data_folders
from services.agent.data import hold, layout, loss
from services.agent.data.folders import Folder
from services.agent.engine import mounted
from services.agent.executor.docker import image as docker_image
from services.agent.executor.docker import predecessor, trees
from services.agent.executor.docker.client import DockerClient
from services.agent.executor.task import TaskError
from services.agent.values import Json, plain_variables
from utopia_lib.model.definition import labels

STARTS = Path("/run/utopia-data-starts")  # a lock for each folder. It has the inode of a folder that we have divided
_SERVICE = Path("/etc/utopia-data/config.json")  # without the data service, no console can send its record
_RECORD_SECONDS = 120.0  # enough for another console to take the lead. Schedulers give a start 300 s


def is_database(task: Json) -> bool:
    """Return whether a TaskInfo is of one of the platform's databases."""
    return any(label["key"] == labels.DATABASE for label in (task.get("labels") or {}).get("labels", ()))


def is_written(container: Json, root: Path = data_folders.ROOT) -> bool:
    """Return whether a ContainerInfo can write to a `data` folder."""
    return any(_folder(volume, root) and volume.get("mode") != "RO" for volume in container.get("volumes", []))


def announce(task: Json, root: Path = data_folders.ROOT) -> None:
    """Let the host learn whether the folder of a TaskInfo has had data, before `prepare` creates an empty one.

    Raise TaskError if it cannot.
    """
    app = plain_variables(task.get("command") or {}).get("MARATHON_APP_ID")
    for volume in task["container"].get("volumes", []):
        if folder := _folder(volume, root):
            # The consoles have records only of applications that write to their own folder.
            is_own = app in (None, f"/{folder.app}") and volume["host_path"] == str(folder.path)
            waits = is_own and volume.get("mode") != "RO" and _has_consoles()
            loss.expect(folder, _RECORD_SECONDS if waits else None, database=is_database(task))


def _has_consoles() -> bool:
    return _SERVICE.exists() and bool(json.loads(_SERVICE.read_bytes())["consoles"])


@contextmanager
def turn(container: Json, root: Path = data_folders.ROOT) -> Iterator[None]:
    """Keep other tasks from dividing the folders, from `prepare` until the container has started. Raise TaskError."""
    folders = {folder for volume in container.get("volumes", []) if (folder := _folder(volume, root))}
    with ExitStack() as stack:
        try:
            for folder in sorted(folders, key=lambda each: each.app):
                fcntl.flock(lock := stack.enter_context(_lock(folder).open("a")), fcntl.LOCK_EX)
                if not layout.is_divided(folder):  # a new folder may have the inode of a removed one
                    lock.truncate(0)
        except OSError as error:
            raise TaskError(f"Failed to lock the data folder: {error}") from error
        yield


def prepare(container: Json, docker: DockerClient, root: Path = data_folders.ROOT, setup: Json | None = None) -> Json:
    """Create the missing `data` folders of a ContainerInfo. Return it with a volume for each. Raise TaskError."""
    volumes = []
    for volume in container.get("volumes", []):
        folder = _folder(volume, root)
        try:
            volumes += _volumes(folder, volume, container, docker, setup or {}) if folder else [volume]
        except OSError as error:
            paths = ", ".join((setup or {}).get("folders") or [volume["container_path"]])
            raise TaskError(f"Failed to create the data folder {paths}: {error}") from error
    return {**container, "volumes": volumes}


def _folder(volume: Json, root: Path) -> Folder | None:
    """Return the `data` folder that a volume names, if it names one."""
    host = Path(volume.get("host_path", ""))
    return data_folders.named(root, str(host.relative_to(root))) if host.is_relative_to(root) else None


def _volumes(folder: Folder, volume: Json, container: Json, docker: DockerClient, setup: Json) -> list[Json]:
    if hold.holder(folder):
        raise TaskError("The data folder is being moved to another host, so nothing may start on it")
    layout.resume(folder)
    with loss.watched(folder):
        return _created(folder, volume, container, docker, setup)


def _created(folder: Folder, volume: Json, container: Json, docker: DockerClient, setup: Json) -> list[Json]:
    inside = volume["container_path"]
    paths, original = (setup["folders"], setup.get("original", inside)) if setup.get("folders") else ([inside], inside)
    if layout.is_divided(folder):
        _check_closed(folder, docker)
    elif paths == [original]:
        folder.create(partial(_copy, docker, container, setup, inside, folder=folder))
        return [volume]
    else:
        layout.divide(folder)
        _lock(folder).write_text(str(folder.path.stat().st_ino))
    if original.startswith("/"):  # not a path in the sandbox
        layout.align(folder, paths, original)
    copy = partial(_copy, docker, container, setup, folder=folder)
    parts = {path: layout.part(folder, path, original, partial(copy, path)) for path in paths}
    return [{**volume, "container_path": path, "host_path": str(host)} for path, host in parts.items()]


def _check_closed(folder: Folder, docker: DockerClient) -> None:
    """Raise OSError if a container has the whole folder. One from before our division has only a subfolder now."""
    lock = _lock(folder)
    if lock.exists() and lock.read_text() == str(folder.path.stat().st_ino):
        return
    if folder.path.resolve() in mounted(docker.socket_path):
        raise OSError(f"the name {layout.MARK} belongs to the platform; remove this file from the folder")


def _lock(folder: Folder) -> Path:
    STARTS.mkdir(mode=0o700, exist_ok=True)
    return STARTS / folder.app.replace("/", ":")


def _copy(docker: DockerClient, container: Json, setup: Json, inside: str, target: Path, *, folder: Folder) -> None:
    if not inside.startswith("/"):  # a path in the sandbox
        return
    is_inherited = predecessor.fill(docker, folder.app, inside, target, Path(f"{_lock(folder)}:copy"))
    if not is_inherited and trees.fill(docker, container, setup, inside, target):
        return
    filling = () if is_inherited else (docker_image.filling(inside, target),)
    with docker_image.opened(docker, container, *filling) as image:
        if image.has_default_user:
            return
        ids, status = image.ids(), target.stat()
        # With `user`, the image has prepared the folder for another user.
        if (docker_image.parameter(container, "user") and not is_inherited) or not _may_write(status, *ids):
            os.chown(target, *ids)
            target.chmod(stat.S_IMODE(status.st_mode) | stat.S_IRWXU)
            for parent, folders, files in os.walk(target):
                for name in (*folders, *files):
                    os.lchown(Path(parent, name), *ids)


def _may_write(folder: os.stat_result, user: int, group: int) -> bool:
    shift = 6 if folder.st_uid == user else 3 if folder.st_gid == group else 0
    return user == 0 or folder.st_mode >> shift & 0o3 == 0o3
