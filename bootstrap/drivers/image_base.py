"""Provide the image that machine images start from.

It is the file system of the artifact `base-image`, which the registry needs anyway. So Debian is installed only once.
If operators supply that artifact themselves, it may have anything in it, and a plain Debian is built instead.
"""

from __future__ import annotations

import hashlib

from bootstrap.artifacts import base_image
from bootstrap.artifacts.store import Store
from bootstrap.base import file_lock, paths
from bootstrap.base.process import Progress
from bootstrap.drivers import image
from bootstrap.drivers.docker_cli import docker, inspect

_IMPORT_SECONDS = 1200.0


def reference() -> str:
    """Return the name of the image, whether it exists or not. A refresh of the artifact does not change it."""
    inputs, plain = Store().made_from(base_image.NAME), image.base_key()
    key = hashlib.sha256(f"{inputs} {plain}".encode()).hexdigest()[:16] if inputs else plain
    return f"{image.BASE_REPOSITORY}:{key}"


def ensure(progress: Progress) -> str:
    """Return the name of the image. Build it if it is missing."""
    store, name = Store(), reference()
    if not store.made_from(base_image.NAME):
        return image.base_reference(progress)
    with file_lock.exclusive(paths.cache_dir() / "image" / f"{name.replace(':', '-')}.lock"):
        if not inspect("image", [name]):
            artifact = store.ensure([base_image.NAME], progress)[base_image.NAME]
            with base_image.layer(artifact.path) as content:
                label = f"--change=LABEL {image.IMAGE_LABEL}={name}"
                docker("import", label, "-", name, stdin=content.read(), timeout=_IMPORT_SECONDS)
    return name
