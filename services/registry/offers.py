"""Put images from files into the registry, so that it always has them.

A file is a tar archive with an OCI image layout and one image.
"""

from __future__ import annotations

import asyncio
import logging
import tarfile
from collections.abc import Mapping
from typing import IO

import orjson
from yarl import URL

from services.registry.errors import RegistryError
from services.registry.pushes import Pushes
from utopia_lib.http import asynchronous as http

log = logging.getLogger(__name__)
PAUSE = 2.0  # s between two attempts: docker-registry may start later than we do
_LIMITS = http.Limits(total=300)


async def keep(storage: str, offers: Mapping[str, str], pushes: Pushes) -> None:
    """Put all images into the registry. `offers`: NAME:TAG -> file. Try until each is there, and log new errors."""
    async with http.Client(storage, limits=_LIMITS) as client:
        for image, file in offers.items():
            name, _, tag = image.rpartition(":")
            reason = ""
            while True:
                try:
                    if await put(client, name, tag, file, pushes):
                        log.info("%s is now the image of %s", image, file)
                    break
                except (RegistryError, OSError, tarfile.TarError, KeyError, ValueError) as error:
                    if str(error) != reason:
                        log.warning("%s cannot be offered: %s", image, error)
                    reason = str(error)
                await asyncio.sleep(PAUSE)


async def put(client: http.Client, name: str, tag: str, file: str, pushes: Pushes) -> bool:
    """Put one image into the registry. Return False if the tag had this image already."""
    with tarfile.open(file) as archive:
        (entry,) = orjson.loads(member(archive, "index.json").read())["manifests"]
        place = f"/v2/{name}/manifests/{tag}"
        answer = await client.request("HEAD", place, headers={"Accept": entry["mediaType"]})
        is_tagged = answer.headers.get("Docker-Content-Digest") == entry["digest"]
        manifest = member(archive, _path(entry["digest"])).read()
        document = orjson.loads(manifest)
        async with pushes.request():
            for blob in (document["config"], *document["layers"]):  # a tag does not prove that they exist
                await put_blob(client, name, blob["digest"], member(archive, _path(blob["digest"])))
            if is_tagged:
                return False
            await client.request("PUT", place, data=manifest, headers={"Content-Type": entry["mediaType"]}, check=True)
    return True


async def put_blob(client: http.Client, name: str, digest: str, content: IO[bytes]) -> None:
    """Upload a blob, unless the repository has it."""
    if (await client.request("HEAD", f"/v2/{name}/blobs/{digest}")).status != 200:
        begun = await client.request("POST", f"/v2/{name}/blobs/uploads/", check=True)
        place = URL(begun.headers["Location"]).raw_path_qs
        await client.request("PUT", f"{place}&digest={digest}", data=content, check=True)


def _path(digest: str) -> str:
    return f"blobs/{digest.replace(':', '/')}"


def member(archive: tarfile.TarFile, name: str) -> IO[bytes]:
    """Return a file of an archive. Raise KeyError or ValueError."""
    content = archive.extractfile(name)
    if content is None:
        raise ValueError(f"{name} is not a file")
    return content
