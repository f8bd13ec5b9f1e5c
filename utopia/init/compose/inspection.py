"""Read the settings of an image from this machine's engine."""

from __future__ import annotations

from utopia.client.machine import container, docker, image_settings, images
from utopia.init.compose.conversion.images import SHELL, Image
from utopia.init.compose.project import Json
from utopia.init.compose.reading import attachments

_NO_PROGRAM = 127  # the exit status of `docker run`
_TIMES = {"interval": "Interval", "timeout": "Timeout", "start_period": "StartPeriod"}  # in nanoseconds


def is_here(name: str) -> bool:
    """Return whether this machine has the image. Raise UtopiaError without an engine."""
    return docker.attempt(["image", "inspect", images.local_name(name)]).returncode == 0


def image(name: str, *, only_for_check: bool = False) -> Image:
    """Return the settings of an image of this machine. Only its shell is started, without a network.

    `only_for_check`: assume a shell, unless the image has a HEALTHCHECK.
    """
    local = images.local_name(name)
    config, options = image_settings.of(local)
    words = ["run", "--rm", "--pull=never", "--network=none", "--entrypoint=/bin/sh", *options]
    check = _check(config.get("Healthcheck") or {})
    is_assumed = only_for_check and not check
    return Image(
        name=name,
        is_known=True,
        ports=tuple(sorted(attachments.ports(list(config.get("ExposedPorts") or ())))),
        volumes=tuple(container.volumes(local)),
        entrypoint=tuple(config.get("Entrypoint") or ()),
        command=tuple(config.get("Cmd") or ()),
        workdir=(config.get("WorkingDir") or "").rstrip("/") or "/",
        has_shell=is_assumed or docker.attempt([*words, local, "-c", ":"]).returncode != _NO_PROGRAM,
        check=check,
        variables=dict(each.partition("=")[::2] for each in config.get("Env") or ()),
        shell=tuple(config.get("Shell") or SHELL),
    )


def _check(given: Json) -> Json:
    found = {key: (given.get(name) or 0) / 1e9 for key, name in _TIMES.items()}
    found |= {"test": tuple(given.get("Test") or ()), "retries": given.get("Retries")}
    return {key: value for key, value in found.items() if value}
