"""Images from files that the registry always has."""

from __future__ import annotations

import asyncio
import importlib.util

import pytest
from harness.waiting import eventually
from registry_lab import AGENT, ROOT

pytestmark = pytest.mark.services


@pytest.fixture(scope="module")
def layout(tmp_path_factory):
    """Write an image with a layer of this content, as the platform's base image is packed."""
    path = ROOT / "packaging" / "image" / "debian" / "build.py"
    spec = importlib.util.spec_from_file_location("debian_image", path)
    build = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(build)
    folder = tmp_path_factory.mktemp("layout")

    def write(content):
        (folder / "system").write_bytes(content)
        target = folder / f"{len(content)}.tar"
        build.pack(target, folder / "layer", build.compress(folder / "system", folder / "layer"))
        return str(target)

    return write


def digest(registry, image):
    async def ask():
        headers = {"Accept": "application/vnd.oci.image.manifest.v1+json"}
        async with registry.client(*AGENT) as client, client.head(f"/v2/{image}", headers=headers) as answer:
            return answer.headers.get("Docker-Content-Digest")

    return asyncio.run(ask())


@pytest.mark.nightly
def test_an_image_is_there_although_the_storage_starts_late(make_registry, layout):
    registry = make_registry(offers={"base/debian:latest": layout(b"1"), "base/gone:1": "/no/such/file"})
    registry.start_front()
    eventually(lambda: "cannot be offered" in registry.log(), 60, registry.log)
    registry.start_storage()
    first = eventually(lambda: digest(registry, "base/debian/manifests/latest"), 60, registry.log)
    eventually(lambda: "/no/such/file" in registry.log(), 60, registry.log)

    registry.stop("front")
    registry.configure(offers={"base/debian:latest": layout(b"22")})
    registry.start_front()
    eventually(lambda: digest(registry, "base/debian/manifests/latest") != first, 60, registry.log)
    assert digest(registry, f"base/debian/manifests/{first}") == first
