"""Save the images that releases and applications need from the platform's registry, and push them back.

All are one stream, because each stream costs a start of restic. Images of other registries are not saved.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from http import HTTPStatus
from typing import Any

from services.backup.parts import Contents, Say, Source, Stored
from services.backup.parts.images import needed, records
from services.backup.parts.images.pulling import ABSENT, NOT_THERE, LackingError, Puller, blobs_of, digest_of, has
from services.backup.parts.images.records import BLOB, MANIFEST, MOUNT, Record
from services.backup.parts.server import Server
from services.backup.parts.zookeeper import session
from services.backup.settings import Registry, Settings
from utopia_lib.backups.errors import PartError
from utopia_lib.backups.manifest import Missing
from utopia_lib.model.image_name import ImageName

PART = "images"
_INCOMPLETE = "the registry does not have all that releases need"


def save(settings: Settings, say: Say) -> Iterator[Source | Missing]:
    """Yield the stream, and then each image that should be in the registry, but is not.

    Only a complete stream has the key "". Otherwise the whole part counts as a gap, so that the backup also keeps the
    streams of the one before: they may have the last copies. Of those that lack the same images, it keeps one.
    """
    with session.opened(session.section(settings)) as client:
        nodes = session.read(client)
    registry, own = _registry(settings), _section(settings).name
    former = needed.former_names(nodes, own, partial(has, registry))
    wanted = needed.of(nodes, own, former)
    lacking = {name: NOT_THERE for name, required in wanted.items() if required and not has(registry, name)}
    if lacking:
        yield Missing(PART, "", _INCOMPLETE)
    elif wanted:
        yield _source("", Puller(registry), wanted, lacking, say, former=former)
    if lacking:
        key = hashlib.sha256("\n".join(map(str, lacking)).encode()).hexdigest()[:8]
        yield _source(f"partial-{key}", Puller(registry), wanted, lacking, say, former=former)
        yield from (Missing(PART, str(name), reason) for name, reason in sorted(lacking.items()))


def _source(
    key: str,
    puller: Puller,
    wanted: Mapping[ImageName, bool],
    lacking: dict[ImageName, str],
    say: Say,
    *,
    former: set[str],
) -> Source:
    """Return a stream, which adds to `lacking`. Without a key, it fails if it cannot be complete."""
    facts, contents = {"images": 0}, Contents(registries=former)

    def blocks() -> Iterator[bytes]:
        yield records.START
        for number, (name, required) in enumerate(wanted.items(), 1):
            say(f"{name} ({number} of {len(wanted)})")
            try:
                yield from puller.image(name)
                facts["images"] += 1
                contents.images.add(str(name))
            except LackingError as error:
                if required:
                    lacking[name] = str(error)
                    if not key:
                        raise PartError(_INCOMPLETE) from None

    return Source(key, blocks(), facts, contents)


def load(settings: Settings, stored: Sequence[Stored], say: Say) -> dict[str, Any]:
    """Push what the registry lacks. A tag that exists stays, because it may name a newer image."""
    registry, manifests = _registry(settings), 0
    for record, content in _records(stored):
        if record.kind == MANIFEST:
            say(f"{record.repository}@{record.digest}")
            _put_manifest(registry, record, b"".join(content))
            manifests += 1
        elif not _has_blob(registry, record.repository, record.digest):
            _put_blob(registry, record, content)
    return {"manifests": manifests}


def compare(settings: Settings, stored: Sequence[Stored], say: Say) -> list[str]:
    """Return the images, layers and tags that the registry lacks."""
    registry, found, manifests = _registry(settings), [], 0
    for record, content in _records(stored):
        if record.kind != MANIFEST:
            continue
        manifests += 1
        name = ImageName(record.repository, digest=record.digest)
        if not digest_of(registry, record.repository, record.digest):
            found.append(f"{name} is missing")
            continue
        layers = (blob for blob in blobs_of(b"".join(content)) if not _has_blob(registry, record.repository, blob))
        found += [f"{name} lacks the layer {blob}" for blob in layers]
        absent = (tag for tag in record.tags if not digest_of(registry, record.repository, tag))
        found += [f"{record.repository}:{tag} is missing" for tag in absent]
    say(f"compared {manifests} manifests")
    return found


def names(stored: Sequence[Stored]) -> set[str]:
    """Return the images in the streams, by digest and by each tag."""
    manifests = [record for record, _ in _records(stored) if record.kind == MANIFEST]
    tagged = {f"{each.repository}:{tag}" for each in manifests for tag in each.tags}
    return tagged | {f"{each.repository}@{each.digest}" for each in manifests}


def _section(settings: Settings) -> Registry:
    if settings.registry is None:
        raise PartError("this environment has no registry", "give a node the role registry")
    return settings.registry


def _registry(settings: Settings) -> Server:
    section = _section(settings)
    return Server("the registry", [section.url, *section.others], section.login_file, section.ca_file)


def _records(stored: Sequence[Stored]) -> Iterator[tuple[Record, Iterator[bytes]]]:
    for each in stored:
        with each.open() as stream:
            yield from records.read(stream)


def _has_blob(registry: Server, repository: str, digest: str) -> bool:
    with registry.request("HEAD", f"/v2/{repository}/blobs/{digest}", also=ABSENT) as answer:
        return answer.status not in ABSENT


def _put_blob(registry: Server, record: Record, content: Iterator[bytes]) -> None:
    mount = f"?mount={record.digest}&from={record.source}" if record.kind == MOUNT else ""
    with registry.request("POST", f"/v2/{record.repository}/blobs/uploads/{mount}") as answer:
        place = answer.headers["Location"]
    if record.kind == BLOB:
        # A layer that was damaged when it was saved is refused. No manifest of the stream needs it; if one did, that
        # would be refused, too.
        size, refused = {"Content-Length": str(record.size)}, (HTTPStatus.BAD_REQUEST,)
        with registry.request("PUT", f"{place}&digest={record.digest}", content, size, also=refused):
            pass


def _put_manifest(registry: Server, record: Record, content: bytes) -> None:
    for reference in (record.digest, *record.tags):
        if not digest_of(registry, record.repository, reference):
            path = f"/v2/{record.repository}/manifests/{reference}"
            with registry.request("PUT", path, content, {"Content-Type": record.media_type}):
                pass
