"""Put images from files into the registry, so that it always has them.

A file is a tar archive with an OCI image layout and one image.
"""

from __future__ import annotations

import asyncio
import logging
import tarfile
from collections.abc import Mapping

import aiohttp
import orjson

from services.registry.errors import RegistryError
from services.registry.pushes import Pushes

log = logging.getLogger(__name__)
PAUSE = 2.0  # s between two attempts: docker-registry may start later than we do
_SECONDS = aiohttp.ClientTimeout(total=300)


async def keep(storage: str, offers: Mapping[str, str], pushes: Pushes) -> None:
    """Put all images into the registry. `offers`: NAME:TAG -> file. Try until each is there, and log new errors."""
    async with aiohttp.ClientSession(storage, timeout=_SECONDS) as client:
        for image, file in offers.items():
            name, _, tag = image.rpartition(":")
            reason = ""
            while True:
                try:
                    if await put(client, name, tag, file, pushes):
                        log.info("%s is now the image of %s", image, file)
                    break
                except (RegistryError, aiohttp.ClientError, OSError, tarfile.TarError, KeyError, ValueError) as error:
                    if str(error) != reason:
                        log.warning("%s cannot be offered: %s", image, error)
                    reason = str(error)
                await asyncio.sleep(PAUSE)


async def put(client: aiohttp.ClientSession, name: str, tag: str, file: str, pushes: Pushes) -> bool:
    """Put one image into the registry. Return False if the tag had this image already."""
    with tarfile.open(file) as archive:
        (entry,) = orjson.loads(_read(archive, "index.json"))["manifests"]
        place = f"/v2/{name}/manifests/{tag}"
        async with client.head(place, headers={"Accept": entry["mediaType"]}) as answer:
            is_tagged = answer.headers.get("Docker-Content-Digest") == entry["digest"]
        manifest = _read(archive, _path(entry["digest"]))
        document = orjson.loads(manifest)
        async with pushes.request():
            for blob in (document["config"], *document["layers"]):
                await _put_blob(client, name, blob["digest"], archive)  # a tag does not prove that it exists
            if is_tagged:
                return False
            async with client.put(place, data=manifest, headers={"Content-Type": entry["mediaType"]}) as answer:
                answer.raise_for_status()
    return True


async def _put_blob(client: aiohttp.ClientSession, name: str, digest: str, archive: tarfile.TarFile) -> None:
    async with client.head(f"/v2/{name}/blobs/{digest}") as answer:
        if answer.status == 200:
            return
    async with client.post(f"/v2/{name}/blobs/uploads/") as answer:
        answer.raise_for_status()
        place = answer.headers["Location"]
    content = archive.extractfile(_path(digest))
    async with client.put(f"{place}&digest={digest}", data=content) as answer:
        answer.raise_for_status()


def _path(digest: str) -> str:
    return f"blobs/{digest.replace(':', '/')}"


def _read(archive: tarfile.TarFile, name: str) -> bytes:
    content = archive.extractfile(name)
    if content is None:
        raise ValueError(f"{name} is not a file")
    return content.read()
