"""Read the settings of an image from this machine's engine."""

from __future__ import annotations

from utopia.compose.conversion.images import Image
from utopia.compose.reading import attachments
from utopia.machine import container, docker

_NO_PROGRAM = 127  # the exit status of `docker run`


def is_here(name: str) -> bool:
    """Return whether this machine has the image. Raise UtopiaError without an engine."""
    return docker.attempt(["image", "inspect", name]).returncode == 0


def image(name: str) -> Image:
    """Return the settings of an image of this machine. Only its shell is started, without a network."""
    config = docker.inspect("image", name, what=f"there is no image {name} on this machine").get("Config") or {}
    shell = docker.attempt(["run", "--rm", "--pull=never", "--network=none", "--entrypoint=/bin/sh", name, "-c", ":"])
    return Image(
        name=name,
        is_known=True,
        ports=tuple(sorted(attachments.ports(list(config.get("ExposedPorts") or ())))),
        volumes=tuple(container.volumes(name)),
        entrypoint=tuple(config.get("Entrypoint") or ()),
        command=tuple(config.get("Cmd") or ()),
        workdir=(config.get("WorkingDir") or "").rstrip("/") or "/",
        has_shell=shell.returncode != _NO_PROGRAM,
    )
