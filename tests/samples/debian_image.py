"""Build an image of Debian from this machine's package sources, so that no test needs a public registry."""

from __future__ import annotations

import tempfile
from functools import cache
from pathlib import Path

from bootstrap.artifacts import apt_sources, debian_system
from bootstrap.base import paths
from utopia.client.machine import docker


def write_context(folder: Path) -> None:
    """Write the Dockerfile and the files that it needs."""
    done = debian_system.write(folder / "debian.tar", paths.CHECKOUT / "packaging/image/debian/packages")
    assert done.ok, done.err
    (folder / "apt").write_text(apt_sources.acquire_options())
    (folder / "Dockerfile").write_text("FROM scratch\nADD debian.tar /\nCOPY apt /etc/apt/apt.conf.d/60-own\n")


@cache
def base() -> str:
    """Build the image, and return its name."""
    with tempfile.TemporaryDirectory() as folder:
        write_context(Path(folder))
        docker.run(["build", "--tag=utopia-test-debian", folder], what="no base image")
    return "utopia-test-debian"
