"""Find out what the platform has put on this host. The topology is no proof: preflight may have refused the host."""

import json
import posixpath
import re
from typing import cast

from . import apt_history
from .host import HOME, ORIGINALS, UNITS, Host
from .order import Component, Folder, Kept, Order, Record

RECORD = f"{HOME}/uninstall.json"
_UNIT = re.compile(r"# managed by (?:Salt - edit salt/([\w-]+)/|bootstrap - edit bootstrap/)", re.IGNORECASE)
_SIZE_SECONDS = 20
_DATA = "/var/lib/utopia-data"


def look(host: Host, order: Order) -> Record | None:
    """Return what the host has, with what an interrupted removal has recorded. None: it has nothing of ours."""
    signs = [path for path in order["signs"] if host.exists(path)]
    if not signs:
        return None
    before = _recorded(host)
    places = [path if host.at(path).is_dir() else posixpath.dirname(path) for path in signs]
    since = before["since"] if before else min(host.born(path) or host.at(path).stat().st_mtime for path in places)
    marked = _marked_units(host, order)
    components = {name for name, each in order["components"].items() if _is_there(host, each, marked)}
    components |= set(before["components"] if before else ()) & order["components"].keys()
    present = [order["components"][name] for name in components]
    units = {*marked, *(unit for each in present for unit in _other_units(host, each, since))}
    files = [*(f"{UNITS}/{unit}" for unit in marked), *(path for each in present for path in each["replaced"])]
    texts = "\n".join(host.text(path) for path in files if host.is_marked(path))
    packages, displaced = apt_history.ours(apt_history.read(host), set(order["packages"]), since)
    return Record(
        since=since,
        components=sorted(components),
        units=sorted(units.union(before["units"] if before else ())),
        folders=sorted(
            {each["path"] for each in order["folders"] if _is_named(each, texts)}.union(
                before["folders"] if before else ()
            )
        ),
        packages=sorted(packages.union(before["packages"] if before else ())),
        displaced=sorted(displaced.union(before["displaced"] if before else ())),
        held=before["held"] if before else {},
        containers=before["containers"] if before else None,
    )


def keep(host: Host, record: Record) -> None:
    """Write the record."""
    if _recorded(host) != record:
        host.at(HOME).mkdir(parents=True, exist_ok=True)
        host.write(RECORD, json.dumps(record))


def contents(host: Host, place: Kept) -> list[str]:
    """Return the paths of the data or backups in a place."""
    folder = host.at(place["path"])
    if not folder.is_dir():
        return []
    if not place["entries"]:
        return [place["path"]] if any(folder.iterdir()) else []
    found = (each for pattern in place["entries"] for each in sorted(folder.glob(pattern)))
    return [f"{place['path']}/{each.name}" for each in found if not each.is_dir() or any(each.iterdir())]


def is_doomed(host: Host, place: Kept, record: Record | None) -> bool:
    """Return whether the operator has given up a place that is provably ours."""
    proofs = (("config", "keys", "snapshots"), ("index.latest",))  # the entries of a repository have names like `data`
    needed = [name for names in proofs if set(names) <= set(place["entries"]) for name in names]
    is_ours = not place["component"] or bool(record and place["component"] in record["components"])
    return place["delete"] and is_ours and all(host.exists(f"{place['path']}/{name}") for name in needed)


def kept(host: Host, order: Order, record: Record | None) -> list[dict[str, object]]:
    """Return the data and backups that exist. `bytes` is None if counting takes too long."""
    found: list[dict[str, object]] = []
    for place in order["kept"]:
        if paths := contents(host, place):
            words = ("du", "--summarize", "--total", "--block-size=1", "--dereference-args")
            total = host.attempt(*words, *(str(host.at(path)) for path in paths), seconds=_SIZE_SECONDS).stdout
            size = int(total.splitlines()[-1].split()[0]) if total else None
            path = paths[0] if len(place["entries"]) == 1 else place["path"]
            found.append(
                {"path": path, "kind": place["kind"], "bytes": size, "deleted": is_doomed(host, place, record)}
            )
            if path == _DATA:
                found[-1]["applications"] = _applications(host)
    return found


def _applications(host: Host) -> list[str]:
    """Return TEAM/NAME of the applications and databases that have a folder, also one that was set aside."""
    names = {f"{each.parent.name}/{each.name.partition('@')[0]}" for each in host.at(_DATA).glob("*/*/")}
    return sorted(name for name in names if re.fullmatch(r"[a-z0-9-]+/[a-z0-9-]+", name))


def _recorded(host: Host) -> Record | None:
    try:
        found = json.loads(host.text(RECORD))
    except ValueError:  # there is none yet
        return None
    return cast(Record, found) if isinstance(found, dict) and found.keys() == Record.__annotations__.keys() else None


def _marked_units(host: Host, order: Order) -> set[str]:
    """Return the units that our own files wrote. Those of the operator's states may have a similar first line."""
    found = {path: _UNIT.match(host.text(path)) for path in host.find(f"{UNITS}/*.*") if not host.link(path)}
    return {
        posixpath.basename(path)
        for path, mark in found.items()
        if mark and (mark[1] is None or mark[1] in order["components"])
    }


def _is_there(host: Host, component: Component, marked: set[str]) -> bool:
    return (
        any(map(host.exists, [*component["signs"], *(f"{UNITS}/{unit}" for unit in component["own_units"])]))
        or not marked.isdisjoint(component["written_units"])
        or any(map(host.is_marked, component["replaced"]))
        # States have begun with it, so it has passed preflight.
        or bool(component["folder"] and component["folder"] in host.text(f"{ORIGINALS}/.seen").split("\n"))
    )


def _other_units(host: Host, component: Component, since: float) -> list[str]:
    """Return the units without our first line: those of packages, damaged ones, and those that we have masked."""
    found = [*component["started_units"], *(unit for unit in component["own_units"] if host.exists(f"{UNITS}/{unit}"))]
    for unit in component["shared_units"]:
        path = f"{UNITS}/{unit}"
        is_void = host.is_damaged(path) if unit in component["written_units"] else host.link(path) == "/dev/null"
        if is_void and not 0 < host.born(path) < since:
            found.append(unit)
    return found


def _is_named(folder: Folder, texts: str) -> bool:
    """Return whether our services here use the folder. The setting may have changed since the last run."""
    entries = "".join(rf"|/{re.escape(entry)}(?![\w.-])" for entry in folder["entries"])
    return bool(re.search(rf"(?<![\w./-]){re.escape(folder['path'])}(/?(?![\w./-]){entries})", texts))
