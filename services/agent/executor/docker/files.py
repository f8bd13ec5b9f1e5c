"""Give files and secret files their owner and mode, and create their missing parent folders for that owner.

Docker would create those folders for root, so that the application could not write beside the file.
"""

from __future__ import annotations

import base64
import os
import tempfile
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

from services.agent.data import folders, tree
from services.agent.executor.docker import image as docker_image
from services.agent.executor.docker.client import DockerClient
from services.agent.executor.docker.private import Access
from services.agent.executor.docker.run import RunSettings
from services.agent.executor.task import TaskError
from services.agent.values import Json

STORE = ".files-"  # starts the name of a folder in the sandbox
_OF_THE_ENGINE = ("/dev", "/proc", "/sys")


@dataclass(frozen=True, repr=False)
class Placed:
    """`files` and `access` are by path in the container. `volumes`: more for the ContainerInfo."""

    files: dict[str, bytes] = field(default_factory=dict)
    access: dict[str, Access] = field(default_factory=dict)
    volumes: list[Json] = field(default_factory=list)


def place(
    container: Json, docker: DockerClient, settings: RunSettings, setup: Json, root: Path = folders.ROOT
) -> Placed:
    """Create the folders for the files of a ContainerInfo, whose `data` is prepared. Raise TaskError."""
    placed = Placed({path: base64.b64decode(text) for path, text in setup.get("files", {}).items()})
    if not setup.get("access"):
        return placed
    tmpfs = (each.partition(":")[0] for each in docker_image.parameter(container, "tmpfs"))
    # What is mounted where. None: it is not ours to write to.
    mounts: dict[str, Path | None] = dict.fromkeys((*_OF_THE_ENGINE, settings.mapped_directory, *tmpfs))
    for volume in container.get("volumes", []):
        host = Path(volume.get("host_path", ""))
        mounts[volume["container_path"]] = host if host.is_relative_to(root) and volume.get("mode") != "RO" else None
    try:
        # In the sandbox, what the application writes counts for its `disk`, and goes with the task.
        store = Path(tempfile.mkdtemp(prefix=STORE, dir=settings.sandbox))
        with docker_image.opened(docker, container) as image:
            for number, (path, wanted) in enumerate(sorted(setup["access"].items())):
                access = placed.access[path] = Access(*image.ids(wanted["owner"]), int(wanted["mode"], 8) & 0o777)
                parents = [str(each) for each in reversed(PurePosixPath(path).parents)][1:]
                top = next((each for each in reversed(parents) if each in mounts), None)
                if top is None and (top := next((each for each in parents if not image.has(each)), None)):
                    _create(store, (str(number),), access)
                    mounts[top] = store / str(number)
                    placed.volumes.append({"host_path": str(mounts[top]), "container_path": top})
                if top and (above := mounts[top]):
                    _create(above, PurePosixPath(path).parent.relative_to(top).parts, access)
                if path in placed.files and access.mode & 0o111:  # /run, which has the others, is mounted with noexec
                    access.write(program := store / f"{number}.program", placed.files.pop(path))
                    placed.volumes.append({"host_path": str(program), "container_path": path, "mode": "RO"})
    except (OSError, OverflowError) as error:
        raise TaskError(f"Failed to prepare the files of the container: {error}") from error
    return placed


def _create(top: Path, names: tuple[str, ...], access: Access) -> None:
    """Create the missing folders of a path. No link is followed, because applications write here."""
    with ExitStack() as stack:
        handle = stack.enter_context(tree.opened(top, tree.FOLDER))
        for name in names:
            is_new = not os.access(name, os.F_OK, dir_fd=handle, follow_symlinks=False)
            if is_new:
                os.mkdir(name, dir_fd=handle)
            try:
                handle = stack.enter_context(tree.opened(name, tree.FOLDER, handle))
            except NotADirectoryError:  # Docker follows a link inside the container, and reports a file
                return
            if is_new:
                os.fchmod(handle, 0o755)
                os.fchown(handle, access.user, access.group)
