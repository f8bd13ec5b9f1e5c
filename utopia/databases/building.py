"""Build the image of a database on this machine, from Debian's packages."""

from __future__ import annotations

import time
from pathlib import Path

from utopia.databases import _tags
from utopia.definition import Build
from utopia.machine import docker, images
from utopia.machine.images import Registry

_CONTEXT = Path(__file__).with_name("image")


def base(registry: Registry, show: docker.Show) -> str:
    """Pull and return the image to start from. Without an environment, it is Debian's public one."""
    name = f"{registry.address}/base/debian" if registry.address else "docker.io/library/debian:bookworm-slim"
    images.pull(name, registry, show)
    return name


def build(engine: str, tag: str, start: str, show: docker.Show, mirror: str = "") -> str:
    """Return the id of the image with the versions in `tag`. `start`: the result of `base`."""
    packages = _tags.packages(engine, tag)
    arguments = {"BASE": start, "PACKAGES": " ".join(packages), "MIRROR": mirror, "DAY": time.strftime("%Y-%m-%d")}
    image = images.build(_CONTEXT, settings=Build(args=arguments), show=show)
    docker.run(["tag", image, local_name(engine, tag)], what="the image gets no name")
    return image


def local_name(engine: str, tag: str) -> str:
    """Return the name of the newest such image on this machine."""
    return f"utopia-database-{engine}:{tag}"
