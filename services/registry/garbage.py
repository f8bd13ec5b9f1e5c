"""Remove images that no release needs, then the layers that no image needs. A timer runs this once a day.

Pushes wait meanwhile; pulls do not.
"""

from __future__ import annotations

import asyncio
import fcntl
import logging
import os
import re
import time
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path

from services.registry.needed import Image, superfluous
from services.registry.pushes import FILE, Lock
from services.registry.settings import Settings
from utopia_lib.http import asynchronous as http
from utopia_lib.messages import release_images
from utopia_lib.messages.manifests import ACCEPTED
from utopia_lib.service import logins
from utopia_lib.service.accounts import accounts, robots
from utopia_lib.service.zookeeper import restore_mark
from utopia_lib.service.zookeeper.connection import ConnectError, Connection
from utopia_lib.service.zookeeper.documents import Documents, UnavailableError

log = logging.getLogger(__name__)
DAY = 24 * 3600
WAIT_SECONDS = 4 * 3600.0  # for a moment without a push
_REPOSITORIES = "docker/registry/v2/repositories"
_WAY_OUT = "`bootstrap recovery` shows the way out"


class GarbageError(Exception):
    """Nothing, or not everything, was removed. The message says why."""


async def collect(settings: Settings) -> None:
    """Remove what no one needs. Raise GarbageError."""
    lock = Lock(f"{settings.folder}/{FILE}")
    if not await lock.take(fcntl.LOCK_EX, 0):
        log.info("waiting for the end of a push")
        await lock.take(fcntl.LOCK_EX, WAIT_SECONDS)
    if not lock.held:
        raise GarbageError(f"there was always a push within {WAIT_SECONDS / 3600:g} h: nothing was removed")
    try:
        choose = await _rule(settings)
        async with http.Client(settings.storage, limits=http.Limits(total=60)) as client:
            images = [await _with_parts(client, image) for image in _images(Path(settings.folder) / _REPOSITORIES)]
            unused = choose(images)
            for image in unused:
                await client.request("DELETE", f"/v2/{image.repository}/manifests/{image.digest}", check=True)
        layers = await _remove_layers(settings)
        log.info("removed %d of %d images and %s layers", len(unused), len(images), layers)
    except (UnavailableError, ConnectError) as error:
        raise GarbageError(f"ZooKeeper does not answer, so nothing was removed: {error}") from error
    except http.RequestError as error:
        raise GarbageError(f"docker-registry: {error}") from error
    finally:
        lock.release()


async def unneeded(settings: Settings, images: list[Image]) -> set[tuple[str, str]]:
    """Return repository and digest of the images that a collection would remove now."""
    try:
        return {(image.repository, image.digest) for image in (await _rule(settings))(images)}
    except (GarbageError, UnavailableError, ConnectError) as error:
        log.warning("all images count as needed: %s", error)
        return set()


async def _rule(settings: Settings) -> Callable[[list[Image]], list[Image]]:
    """Return a function that chooses the images to remove. Raise GarbageError, and the errors of ZooKeeper."""
    mark = await _whole_store(settings)
    deployed = await _deployed(settings)
    if await _whole_store(settings) != mark:
        raise GarbageError("ZooKeeper was restored meanwhile, so nothing was removed")
    lost = (mark.taken, mark.at) if mark else None
    return partial(superfluous, deployed=deployed, before=time.time() - settings.keep_days * DAY, lost=lost)


async def _whole_store(settings: Settings) -> restore_mark.Mark | None:
    """Return the mark of the last restore, if there was one. Raise GarbageError if the store is lost or half loaded."""
    async with _documents(settings) as documents:
        found = await documents.get(restore_mark.NAME, newest=True)
        records = [await documents.names(folder) for folder in (accounts.FOLDER, robots.FOLDER, "apps")]
    mark = restore_mark.of(found.document) if found else None
    if mark and not mark.complete:
        raise GarbageError(f"the restore of ZooKeeper is not complete, so nothing was removed: {_WAY_OUT}")
    offered = {name.rpartition(":")[0] for name in settings.offers}  # all other pushes need an account
    pushed = (each for each in _images(Path(settings.folder) / _REPOSITORIES) if each.repository not in offered)
    if not any(records) and any(pushed):
        raise GarbageError(f"ZooKeeper has lost its data, so nothing was removed: {_WAY_OUT}")
    return mark


async def _deployed(settings: Settings) -> list[str]:
    """Return the images of all recorded releases."""
    async with _documents(settings) as documents:
        images = []
        for app in await documents.names("apps"):
            for release in await documents.names(f"apps/{app}/releases"):
                if found := await documents.get(f"apps/{app}/releases/{release}"):
                    images += [str(found.document["image"]), *release_images.of_trees(found.document)]
        return images


@asynccontextmanager
async def _documents(settings: Settings) -> AsyncIterator[Documents]:
    login = logins.load_first(settings.zookeeper_login_file, "zookeeper_login_file")
    connection = Connection(",".join(settings.zookeeper), login=login, ca_file=settings.zookeeper_ca_file)
    await connection.start()
    try:
        yield Documents(lambda: connection, settings.zookeeper_path)
    finally:
        await connection.stop()


def _images(root: Path) -> Iterator[Image]:
    """Find all images in docker-registry's folder, since its API does not say when they were pushed."""
    for manifests in root.rglob("_manifests"):
        tags: dict[str, set[str]] = {}
        for link in manifests.glob("tags/*/current/link"):
            tags.setdefault(link.read_text(), set()).add(link.parent.parent.name)
        for link in manifests.glob("revisions/sha256/*/link"):
            digest = f"sha256:{link.parent.name}"
            repository = str(manifests.parent.relative_to(root))
            yield Image(repository, digest, link.stat().st_mtime, frozenset(tags.get(digest, ())))


async def _with_parts(client: http.Client, image: Image) -> Image:
    """Add the images that an image for several platforms consists of."""
    path = f"/v2/{image.repository}/manifests/{image.digest}"
    document = (await client.request("GET", path, headers={"Accept": ACCEPTED}, check=True)).json()
    return image._replace(parts=tuple(part["digest"] for part in document.get("manifests", ())))


async def _remove_layers(settings: Settings) -> str:
    """Run the garbage collection of docker-registry, and return the number of removed layers."""
    process = await asyncio.create_subprocess_exec(
        "docker-registry",
        "garbage-collect",
        settings.storage_config,
        env={**os.environ, "REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY": settings.folder},
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    output = (await process.communicate())[0].decode(errors="replace")
    if process.returncode:
        raise GarbageError(f"docker-registry garbage-collect ended with {process.returncode}: {output[-1000:]}")
    found = re.search(r"(\d+) blobs and \d+ manifests eligible", output)
    return found[1] if found else "no"
