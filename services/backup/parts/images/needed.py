"""Find the images of the platform's registry that releases, applications and their jobs name. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from services.backup.parts.zookeeper.nodes import Nodes, parent
from services.scheduler.storage import documents
from services.scheduler.storage.writer import StorageError
from utopia.image_name import ImageName

_RELEASE = re.compile(r"/utopia/apps/[^/]+/releases/[^/]+")
_VERSION = re.compile(r"/marathon/utopia/apps/[^/]+/[^/]+")
_WAS_LIVE = "live"


def of(nodes: Nodes, registry: str) -> dict[ImageName, bool]:
    """Return each image, and whether it must exist. One of a failed release or a former definition may never have."""
    found: dict[ImageName, bool] = {}
    for image, required in _named(nodes):
        name = ImageName.of(image)
        if name.registry == registry:
            key = ImageName(name.path, "" if name.digest else name.tag or "latest", name.digest)
            found[key] = found.get(key, False) or required
    return dict(sorted(found.items()))


def _named(nodes: Nodes) -> Iterator[tuple[str, bool]]:
    for path in nodes:
        if _RELEASE.fullmatch(path):
            release = _document(nodes, path)
            yield str(release.get("image", "")), release.get("result") == _WAS_LIVE
        elif _VERSION.fullmatch(path):  # jobs and runs have the image of their application
            image = (_document(nodes, path).get("container") or {}).get("image") or ""
            yield image, _document(nodes, parent(path)).get("current") == path.rpartition("/")[2]


def _document(nodes: Nodes, path: str) -> dict[str, Any]:
    try:
        document = documents.unpack(nodes[path].data or b"")
    except StorageError:  # its service cannot start anything from it either
        return {}
    return document if isinstance(document, dict) else {}
