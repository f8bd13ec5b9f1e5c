"""Fill the store of the admin node. This program runs there, as root: see `build_kit`.

It prints lines of JSON: {"progress": [NAME, TEXT]}, and after a failure {"error": ...}.
"""

from __future__ import annotations

import json
import os
import shutil
import sys
import threading
import time
from collections.abc import Collection, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from bootstrap.artifacts import apt_sources, base_image, build_tools, debian_system, wheelhouse
from bootstrap.artifacts.store import Store
from bootstrap.base import engine, paths
from bootstrap.base.errors import OperatorError
from bootstrap.base.events import READY
from bootstrap.base.parallel import Steps
from bootstrap.topology.catalogue import Entry, Source

_WHY = "the files for the nodes are built with it"
_UNUSED_SECONDS = 7 * 86400  # a younger file may belong to an upgrade that another operator prepares
_SERVICE_WHEELS = "service-wheels"
_printing = threading.Lock()


def main(order: Mapping[str, Any]) -> int:
    """Carry out an order of `AdminStore`, and return the exit status."""
    store = Store(entries={row["name"]: _entry(row) for row in order["entries"]})
    served = {path.name for path in Path(order["served"]).glob("*")}
    if served:
        _give_way()
    for scheme, proxy in apt_sources.proxies().items():  # mmdebstrap does not read apt's configuration
        os.environ[f"{scheme}_proxy"] = proxy
    try:
        _install({"update-ca-certificates": "ca-certificates"})
        with build_tools.removed_afterwards(order["packages"], _progress, lambda text: _print({"warning": text})):
            if order["refresh"]:
                base_image.refresh(store, _progress)
            (_fill_in_turn if served else _fill)(store, order["names"])
    except OperatorError as error:
        _print({"error": error.as_json()})
        return error.status
    _prune(store, served)
    return 0


def _give_way() -> None:
    """Protect the services of a running node: builds get one processor, and die first if memory runs out."""
    os.sched_setaffinity(0, [max(os.sched_getaffinity(0))])
    Path("/proc/self/oom_score_adj").write_text("1000", encoding="ascii")


def _fill_in_turn(store: Store, names: list[str]) -> None:
    """Run one build or download at a time. Together they take twice the memory."""
    _install(store.programs(names))
    wheelhouse.ensure(_progress)
    inputs_first = reversed([entry.name for entry in store.missing(names)])
    for name in dict.fromkeys([*inputs_first, *names]):
        store.ensure([name], _progress)


def _fill(store: Store, names: list[str]) -> None:
    """Start each build as soon as it has its tools. Those for images come first: they are small, and images slow."""
    waiting = {name: store.programs([name]) for name in names if name != _SERVICE_WHEELS}
    everything = store.programs(names)
    of_images = {program: package for program, package in everything.items() if program in debian_system.PROGRAMS}
    with Steps() as steps:
        steps.start(partial(_fetch_wheels, store, names))
        for programs in ({}, of_images, everything):
            _install(programs)
            ready = [name for name, needed in waiting.items() if needed.keys() <= programs.keys()]
            steps.start(partial(store.ensure, ready, _progress))
            waiting = {name: needed for name, needed in waiting.items() if name not in ready}


def _fetch_wheels(store: Store, names: list[str]) -> None:
    """Fetch Salt's wheels first, because the services share most of theirs with it."""
    wheelhouse.ensure(_progress)
    if _SERVICE_WHEELS in names:
        store.ensure([_SERVICE_WHEELS], _progress)


def _install(programs: Mapping[str, str]) -> None:
    """Show the installation like an artifact, so that its line disappears while the builds go on."""
    if engine.missing_packages(programs):
        engine.install(programs, lambda _name, text: _progress("tools", text), why=_WHY)
        _progress("tools", READY)


def _prune(store: Store, served: Collection[str]) -> None:
    """Delete old files that neither this release nor the running one uses."""
    used = {*served, wheelhouse.key(), *(store.checksum(name) for name in store.entries)}
    for path in [*store.folder.glob("sha256/*"), *paths.cache_dir().glob("wheelhouse/*")]:
        if path.name not in used and time.time() - path.stat().st_mtime > _UNUSED_SECONDS:
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()


def _entry(row: Mapping[str, Any]) -> Entry:
    sources = tuple(Source(each["kind"], each["value"], tuple(each["inputs"])) for each in row["sources"])
    return Entry(**{**row, "sources": sources})


def _progress(name: str, text: str) -> None:
    _print({"progress": [name, text]})


def _print(message: Mapping[str, object]) -> None:
    with _printing:
        sys.stdout.write(f"{json.dumps(message)}\n")
        sys.stdout.flush()


if __name__ == "__main__":
    sys.exit(main(json.load(sys.stdin)))
