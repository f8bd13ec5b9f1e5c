"""Compare what a backup has with what its live releases need. Pure.

The needs come from the backup's own copy of ZooKeeper, never from the settings or from the part that saves them.
So a part that finds nothing to save, or is turned off, leaves a gap.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator, Mapping, Sequence

from services.backup import live
from services.backup.parts import Contents
from services.backup.parts.images import needed
from services.scheduler.definitions import stored
from services.scheduler.definitions.command import RELEASE_LABEL
from services.scheduler.secrets import keys, revisions
from services.scheduler.secrets.store import Entry
from utopia_lib.backups.manifest import Missing
from utopia_lib.backups.nodes import Nodes
from utopia_lib.messages import secret_keys
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels, trees
from utopia_lib.model.image_name import ImageName
from utopia_lib.model.names import data_folder

_AUTHORITY = ("ca/ca.crt", "ca/ca.key")  # signs the certificates of routes and of the registry
_KEYS = "secrets/secrets-key"


def gaps(saved: Contents, registry: str, known: Sequence[Missing] = ()) -> list[Missing]:
    """Return what is missing beyond the `known` gaps. `registry`: the name that agents pull from, or ""."""
    if not saved.nodes:
        return []
    files, releases = _state_files(saved.state), live.releases(saved.nodes)
    ring = _ring(files.get(_KEYS, b""))
    found = [Missing("state", name, "the state folder's copy lacks it") for name in _AUTHORITY if not files.get(name)]
    found += _images(saved, registry)
    for app, definition in live.definitions(saved.nodes):
        records = releases.get(app.partition(".")[0], {})
        found += _records(app, definition, records)
        found += _secrets(saved.nodes, definition, ring)
        if app not in saved.folders:
            found += _data(app, definition, records)
    named = {(gap.part, gap.key) for gap in known}
    new = {(gap.part, gap.key): gap for gap in found if named.isdisjoint({(gap.part, gap.key), (gap.part, "")})}
    return list(new.values())


def folders(nodes: Nodes) -> dict[str, str]:
    """Return the host of each application that needs its folder."""
    releases = live.releases(nodes)
    found = (gap for app, each in live.definitions(nodes) for gap in _data(app, each, releases.get(app, {})))
    return {gap.key: gap.facts["host"] for gap in found}


def elsewhere(saved: Contents, registry: str) -> tuple[str, ...]:
    """Return the images of live releases that a restore must pull from other registries."""
    releases, own = live.releases(saved.nodes), {registry, *saved.registries, *needed.registries(saved.nodes)} - {""}
    images = (image for app, image in live.images(saved.nodes).items() if app in releases)
    return tuple(sorted({image for image in images if ImageName.of(image).registry not in own}))


def _images(saved: Contents, registry: str) -> Iterator[Missing]:
    former = {*saved.registries, *needed.registries(saved.nodes)} - {registry}
    of_trees = ((app, image) for app, each in live.definitions(saved.nodes) for image in trees.of_definition(each))
    for app, image in (*live.images(saved.nodes).items(), *of_trees):
        name = ImageName.of(image)
        key = str(needed.in_registry(name))
        if name.registry in former:
            now = f"the registry is {registry} now" if registry else "no node has the role registry"
            way = "undo that change, or deploy it again"
            yield Missing("images", key, f"{app} pulls it from {name.registry}, but {now}: {way}")
        elif registry and name.registry == registry and key not in saved.images:
            yield Missing("images", key, f"{app} needs it, but it was not saved")


def _records(app: str, definition: live.Json, records: Mapping[int, live.Json]) -> Iterator[Missing]:
    """Yield a lost definition or record. They contain the config and the files of a release."""
    number = str((definition.get("labels") or {}).get(RELEASE_LABEL, ""))
    if not definition:
        yield Missing("releases", app, "its definition is missing or damaged in ZooKeeper: deploy it again")
    elif number and "." not in app and not any(str(own) == number and each for own, each in records.items()):
        yield Missing("releases", app, "ZooKeeper lacks the record of its live release: deploy it again")


def _secrets(nodes: Nodes, definition: live.Json, ring: Mapping[str, bytes]) -> Iterator[Missing]:
    """Yield the secrets of which the release's own revision cannot be decrypted. No value leaves this function."""
    if not definition.get("secrets"):
        return
    app = stored.decode(definition)
    named = revisions.named(app)
    for source in app.secrets.values():
        owner, _, name = source.rpartition("/")
        entries = _entries(live.document(nodes, f"/marathon/secrets/{owner[1:].replace('/', '_')}"))
        place = revisions.place(entries, name, named.get(source))
        if (entry := entries.get(place)) is None:
            yield Missing("secrets", source[1:], "ZooKeeper does not have its value: set it again")
        elif entry.key not in ring:
            yield Missing("secrets", source[1:], f"the state folder's copy lacks its key {entry.key}")
        elif keys.decrypt(ring[entry.key], entry.encrypted, f"{owner}/{place}") is None:
            yield Missing("secrets", source[1:], "it is damaged in ZooKeeper: set it again")


def _entries(document: live.Json) -> dict[str, Entry]:
    try:
        return {name: Entry(**fields) for name, fields in document.items()}
    except TypeError:  # no scheduler can read them either
        return {}


def _data(app: str, definition: live.Json, records: Mapping[int, live.Json]) -> Iterator[Missing]:
    """Yield the folder of an application that has run with it. A folder that its team has deleted is no gap."""
    marks = definition.get("labels") or {}
    if labels.PREVIEW in marks or (labels.STANDBY in marks and pair.is_twin(app)):  # that is saved as its database
        return
    volumes = (definition.get("container") or {}).get("volumes") or ()
    if not any(f"{each.get('host_path')}/".startswith(f"{data_folder(app)}/") for each in volumes):
        return
    removed = max((record.get("data_removed", 0) for record in records.values()), default=0)
    for _, record in sorted(records.items(), reverse=True):
        if max(record.get("at", 0), record.get("adjusted", 0)) < removed:
            continue
        application = (record.get("spec") or {}).get("application") or {}
        has_run = record.get("result") == live.WAS_LIVE and (application.get("instances") or record.get("adjusted"))
        if has_run and application.get("data") and (host := record.get("host")):
            yield Missing("data", app, f"it has run with a folder on {host}, but none was found", {"host": host})
            return


def _state_files(content: bytes) -> dict[str, bytes]:
    """Return the files in the copy of the state folder. A damaged copy has none."""
    try:
        return {path: base64.b64decode(text) for path, text in json.loads(content.partition(b"\n")[2])["files"].items()}
    except (ValueError, TypeError, KeyError, AttributeError):
        return {}


def _ring(content: bytes) -> dict[str, bytes]:
    """Return the keys that a restored scheduler gets, by id. A damaged file has none."""
    lines = (line.strip().removeprefix("next ") for line in content.decode(errors="replace").splitlines())
    try:
        found = secret_keys.parse("\n".join(line for line in lines if not line.startswith("retired ")))
    except ValueError:
        return {}
    return {secret_keys.key_id(key): secret_keys.storage_key(key) for key in found}
