"""Check in docker-registry's folder whether images can be pulled. Its API would take a request for each layer."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import orjson

from services.registry.needed import split

_REPOSITORY = re.compile(r"[a-z0-9]+(([._]|__|-+|/)[a-z0-9]+)*")
_TAG = re.compile(r"\w[\w.-]{0,127}", re.ASCII)
DIGEST = re.compile(r"sha256:[0-9a-f]{64}")
_LONGEST = 255


def lacking(folder: str, images: Iterable[str]) -> list[str]:
    """Return the images of which a manifest or a layer is missing, or has the wrong size. Their host is ignored."""
    return [image for image in images if not has(folder, *split(image))]


def is_name(repository: str, reference: str) -> bool:
    """Return whether an image can have this repository, and this digest or tag."""
    is_repository = len(repository) <= _LONGEST and _REPOSITORY.fullmatch(repository)
    return bool(is_repository and (_TAG.fullmatch(reference) or DIGEST.fullmatch(reference)))


def contents(manifest: Any) -> tuple[list[str], list[str]]:
    """Return the digests of the images and the blobs that a manifest names. Raise ValueError."""
    try:
        blobs = filter(None, (manifest.get("config"), *(manifest.get("layers") or ())))
        found = [each["digest"] for each in manifest.get("manifests") or ()], [each["digest"] for each in blobs]
        if all(map(DIGEST.fullmatch, (*found[0], *found[1]))):
            return found
    except (AttributeError, LookupError, TypeError) as error:
        raise ValueError("this is not a manifest") from error
    raise ValueError("the manifest has an invalid digest")


def has(folder: str, repository: str, reference: str) -> bool:
    """Return whether the image of a digest or tag is whole."""
    if not is_name(repository, reference):
        return False
    root = Path(folder, "docker/registry/v2")
    own = root / "repositories" / repository
    try:
        if _TAG.fullmatch(reference):
            reference = (own / "_manifests/tags" / reference / "current/link").read_text()
        manifest = orjson.loads(_blob(root, own / "_manifests/revisions", reference).read_bytes())
        blobs = filter(None, (manifest.get("config"), *(manifest.get("layers") or ())))
        sizes = (_blob(root, own / "_layers", each["digest"]).stat().st_size == each.get("size") for each in blobs)
        return all(sizes) and all(has(folder, repository, each["digest"]) for each in manifest.get("manifests") or ())
    except (OSError, ValueError):
        return False


def _blob(root: Path, links: Path, digest: str) -> Path:
    """Return the file of a blob. Raise FileNotFoundError if the repository does not link to it."""
    name = digest.removeprefix("sha256:")
    if not (DIGEST.fullmatch(digest) and (links / "sha256" / name / "link").exists()):
        raise FileNotFoundError(digest)
    return root / "blobs/sha256" / name[:2] / name / "data"
