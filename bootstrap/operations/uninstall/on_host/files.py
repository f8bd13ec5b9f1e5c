"""Choose the files and folders to delete."""

import glob
import posixpath

from . import originals, survey
from .deleting import Deleter
from .host import HOME, ORIGINALS, Host, is_below
from .order import Component, Order, Record


def spared(host: Host, order: Order) -> list[str]:
    """Return what no deletion may touch. Data and backups are among it also if they are to go: that is another step."""
    return [*order["spared"], *(path for place in order["kept"] for path in survey.contents(host, place))]


def remove(host: Host, deleter: Deleter, order: Order, record: Record) -> None:
    """Delete our files, except for the copies and records that the later steps need."""
    present = [order["components"][name] for name in record["components"]]
    for folder in order["folders"]:
        if folder["path"] in record["folders"]:
            _unbind(host, folder["path"])
    deleter.read_mounts()
    for folder in order["folders"]:
        if folder["path"] in record["folders"]:
            for path in _inside(host, folder["path"], folder["entries"]):
                deleter.delete_if_newer(path)
                deleter.prune(posixpath.dirname(path), folder["path"])
            if folder["whole"]:
                deleter.delete_if_newer(folder["path"])
                deleter.prune(posixpath.dirname(folder["path"]))
    shared = [path for each in present for pattern in each["paths"] for path in host.find(pattern)]
    shared += [path for each in present for path in _of_ours(host, each)]
    for path in _links_last(host, shared):
        deleter.delete_if_newer(path)
    own = [path for pattern in order["platform"]["paths"] for path in host.find(pattern)]
    own = [path for path in own if path not in order["signs"]]
    for path in _links_last(host, own):
        deleter.delete(path)
    for path in shared:
        deleter.prune(posixpath.dirname(path))


def prune(deleter: Deleter, order: Order, record: Record) -> None:
    """Delete the folders that are empty without our files and packages."""
    present = [order["components"][name] for name in record["components"]]
    listed = [path for each in present for path in (*each["paths"], *each["replaced"], *each["beside"])]
    folders = {*map(posixpath.dirname, (*listed, *order["platform"]["paths"])), *(each["folder"] for each in present)}
    for path in sorted(folders, reverse=True):
        deleter.prune(path)


def remove_kept(host: Host, order: Order, record: Record) -> None:
    """Delete the data and backups that the operator has given up, and their folders if these are empty."""
    places = [each for each in order["kept"] if each["component"] in ("", *record["components"])]
    doomed = [
        path
        for each in places
        if survey.is_doomed(host, each, record)
        for path in (_inside(host, each["path"], each["entries"]) if each["entries"] else [each["path"]])
    ]
    deleter = Deleter(host, [path for path in spared(host, order) if path not in doomed], record["since"])
    archives = {f"{each['path']}/wal" for each in places if each["kind"] == "backups"}
    # The proofs of a repository go last, so that a second run still has them.
    for path in sorted(doomed, key=lambda path: path.endswith(("/config", "/keys", "/snapshots", "/index.latest"))):
        deleter.delete(path, is_own_repository=path in archives)
    for each in places:
        for path in _inside(host, each["path"], each["entries"]) if len(each["entries"]) == 1 else ():
            deleter.prune(path, each["path"])
        if is_below(each["path"], "/var/lib"):  # another folder is the operator's choice
            deleter.prune(each["path"])


def remove_last(host: Host, order: Order, record: Record) -> None:
    """Delete what shows that the platform was here. Copies that could not be put back stay."""
    unused = originals.unused(host, record["since"])
    host.left |= dict.fromkeys(unused, "it is a version of your file that is not in place")
    deleter = Deleter(host, [*spared(host, order), *unused], record["since"])
    for path in (path for path in order["signs"] if path in order["platform"]["paths"]):
        deleter.delete(path)
        deleter.prune(posixpath.dirname(path))
    # With the record and without the copies, a second run would delete the owner's files as ours. So this order.
    for path in (f"{ORIGINALS}/.seen", f"{HOME}/docker-keys", survey.RECORD, HOME):
        deleter.delete(path)


def _of_ours(host: Host, component: Component) -> list[str]:
    """Return our files among those of shared.yaml. A replaced one may be damaged, or may be the owner's again."""
    beside = [path for pattern in component["beside"] for path in (*host.find(pattern), *host.find(f"{pattern}/*"))]
    return [
        *(path for path in component["replaced"] if host.is_marked(path) or host.is_damaged(path)),
        *(
            path
            for path in beside
            if not host.at(path).is_dir()
            and (
                host.is_marked(path) or "utopia" in posixpath.basename(path) or is_below(host.link(path), "/etc/utopia")
            )
        ),
    ]


def _inside(host: Host, folder: str, entries: list[str]) -> list[str]:
    return _links_last(host, [path for entry in entries for path in host.find(f"{glob.escape(folder)}/{entry}")])


def _links_last(host: Host, paths: list[str]) -> list[str]:
    """Return the paths in the order of their deletion. A link to a folder goes only once that folder has gone."""
    return sorted(paths, key=lambda path: bool(host.link(path)))


def _unbind(host: Host, path: str) -> None:
    """Mesos mounts its folder onto itself. Undo only such a mount: it shows the same files as the folder below it."""
    mounts = host.mounts()
    above = max((each for each in mounts if each != path and is_below(path, each)), key=len, default="")
    if above and mounts.get(path) == (
        mounts[above][0],
        posixpath.join(mounts[above][1], posixpath.relpath(path, above)),
    ):
        host.attempt("umount", path)  # if it is busy, the deletion reports the mount
