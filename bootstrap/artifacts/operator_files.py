"""Check the files that the operator must supply, such as Marathon's archive. Nothing is downloaded."""

from __future__ import annotations

import os
import urllib.parse
from collections.abc import Iterator
from pathlib import Path

from bootstrap.artifacts.fetching import MIRROR_VARIABLE
from bootstrap.artifacts.store import Store
from bootstrap.base import paths
from bootstrap.preflight.finding import ERROR, WARNING, HostFinding
from bootstrap.topology import catalogue
from bootstrap.topology.catalogue import Entry, Source
from bootstrap.topology.model import Cluster

RULE = "given-files"


def given_files(cluster: Cluster) -> Iterator[HostFinding]:
    """Report each needed file that has no checksum, or is neither in the store nor at any of its sources."""
    entries = catalogue.chosen(catalogue.load(), cluster.versions)
    for name in sorted(
        {name for role in cluster.roles.values() if cluster.with_role(role.name) for name in role.artifacts}
    ):
        if found := lack(entries[name], Store(entries=entries)):
            needed = "" if entries[name].sha256 else "`version`, `sha256` and "
            yield HostFinding(
                WARNING if entries[name].sha256 else ERROR,  # the admin node may have it from an earlier run
                "",
                f"that the artifact {name} {found}",
                f"{entries[name].file} and its SHA-256",
                "a chosen provider needs it, and only you can supply it",
                f"give artifacts.{name} {needed}`sources: [{{path: READABLE_FILE}}]` in your artifacts.yaml: "
                f"see {paths.doc('operate/providers.md#files-to-supply')}",
                RULE,
            )


def lack(entry: Entry, store: Store) -> str:
    """Return why this computer cannot get the file, or ""."""
    if entry.sha256 == "":
        return "has no checksum"
    faults = [_fault(source) for source in entry.sources]
    return f"is not on this computer ({'; '.join(faults)})" if all(faults) and not store.find(entry.name) else ""


def _fault(source: Source) -> str:
    url = source.value
    if source.kind == "mirror":
        if not (mirror := os.environ.get(MIRROR_VARIABLE)):
            return f"{MIRROR_VARIABLE} is not set"
        url = f"{mirror.rstrip('/')}/{url}"
    if not url.startswith("file:"):
        return ""
    path = Path(urllib.parse.unquote(urllib.parse.urlsplit(url).path))
    return "" if os.access(path, os.R_OK) else f"cannot read {path}"
