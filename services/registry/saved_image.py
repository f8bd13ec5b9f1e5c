"""Store the output of `docker save`. The archive lacks the pushed manifest, so the image gets a new digest."""

from __future__ import annotations

import hashlib
import shutil
import tarfile
import tempfile
from typing import IO, Any

import orjson

from services.registry import offers
from services.registry.ledger import parts_of
from services.registry.pushes import Pushes
from services.registry.settings import Settings
from utopia_lib.http import asynchronous as http

_OCI = "application/vnd.oci.image"
_COMPRESSIONS = {b"\x1f\x8b\x08": "+gzip", b"\x28\xb5\x2f": "+zstd"}  # only Docker's containerd store has these


async def put(settings: Settings, name: str, stream: IO[bytes]) -> None:
    """Store it as REPOSITORY:TAG. Raise OSError or RegistryError."""
    limits = http.Limits(sock_connect=3, sock_read=900)
    async with Pushes(settings.folder, 0).request(), http.Client(settings.storage, limits=limits) as client:
        with tempfile.TemporaryFile(dir=settings.folder) as file:  # the list of layers may come last
            shutil.copyfileobj(stream, file)
            file.seek(0)
            try:
                with tarfile.open(fileobj=file) as archive:
                    await _send(client, *parts_of(name), archive)
            except (tarfile.TarError, LookupError, ValueError) as error:
                raise OSError(f"cannot store {name} from the output of `docker save`: {error}") from error


async def _send(client: http.Client, repository: str, tag: str, archive: tarfile.TarFile) -> None:
    async def stored(path: str, kind: str) -> dict[str, Any]:
        content = offers.member(archive, path)
        compression = _COMPRESSIONS.get(content.read(3), "")
        content.seek(0)
        digest = f"sha256:{hashlib.file_digest(content, 'sha256').hexdigest()}"  # type: ignore[call-overload]
        await offers.put_blob(client, repository, digest, offers.member(archive, path))
        return {"mediaType": f"{_OCI}.{kind}{compression}", "digest": digest, "size": content.tell()}

    (entry,) = orjson.loads(offers.member(archive, "manifest.json").read())
    kind = f"{_OCI}.manifest.v1+json"
    manifest = {
        "schemaVersion": 2,
        "mediaType": kind,
        "config": await stored(entry["Config"], "config.v1+json"),
        "layers": [await stored(path, "layer.v1.tar") for path in entry["Layers"] or ()],
    }
    path = f"/v2/{repository}/manifests/{tag}"
    await client.request("PUT", path, data=orjson.dumps(manifest), headers={"Content-Type": kind}, check=True)
