"""Read the settings of an image from this machine's engine."""

from __future__ import annotations

from utopia.client.machine import container, docker, image_settings, images
from utopia.init.compose.conversion.images import Image
from utopia.init.compose.reading import attachments

_NO_PROGRAM = 127  # the exit status of `docker run`


def is_here(name: str) -> bool:
    """Return whether this machine has the image. Raise UtopiaError without an engine."""
    return docker.attempt(["image", "inspect", images.local_name(name)]).returncode == 0


def image(name: str) -> Image:
    """Return the settings of an image of this machine. Only its shell is started, without a network."""
    local = images.local_name(name)
    config, options = image_settings.of(local)
    words = ["run", "--rm", "--pull=never", "--network=none", "--entrypoint=/bin/sh", *options]
    shell = docker.attempt([*words, local, "-c", ":"])
    return Image(
        name=name,
        is_known=True,
        ports=tuple(sorted(attachments.ports(list(config.get("ExposedPorts") or ())))),
        volumes=tuple(container.volumes(local)),
        entrypoint=tuple(config.get("Entrypoint") or ()),
        command=tuple(config.get("Cmd") or ()),
        workdir=(config.get("WorkingDir") or "").rstrip("/") or "/",
        has_shell=shell.returncode != _NO_PROGRAM,
    )
