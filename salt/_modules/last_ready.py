"""Keep a copy of the files with which a service was last ready, and put them back.

Only configuration goes back. A program never does, because the newer one may have migrated its data.
The copies contain secrets, so only root can open their folder.
"""

import base64
import contextlib
import grp
import json
import os
import pwd
import re
import stat
import time
from pathlib import Path

FOLDER = Path("/var/lib/utopia/last-ready")
# Files that show a program's version, and artifacts.
_PROGRAM = re.compile(r"/var/lib/dpkg/.*|/opt/.*|/var/lib/utopia/.*-release|/var/cache/utopia/artifacts/.*|.*/\.whole")
_CA = "/etc/utopia/ca.crt"  # phase salt writes it for all services, so no service takes it back
_RUNTIME = "/run/"  # other units write these files, and would not know an earlier content
_START = re.compile(rb"^ExecStart=(?:(/opt/\S+)|(?:.*\\\n)*.* -cp (\S+))", re.MULTILINE)


def watch(name, files, probe):
    """Record which files and which readiness probe belong to service `name`."""
    own = [path for path in files if path != _CA and not path.startswith(_RUNTIME) and not _PROGRAM.fullmatch(path)]
    keys = [f"{path.removesuffix('.crt')}.key" for path in own if path.endswith(".crt")]  # they only work as a pair
    wanted = {"files": sorted({*own, *keys}), "probe": probe}
    if watched(name) != wanted:
        _save(f"{name}.watched", wanted)


def watched(name):
    """Return {"files": [...], "probe": name} of service `name`, or {} if it is not restarted in rolls."""
    return _load(f"{name}.watched")


def exists(name):
    """Return whether there is a copy for service `name`."""
    return bool(_load(f"{name}.files"))


def outdated(name):
    """Return whether service `name` runs with the files on disk, and the copy has others."""
    files = watched(name).get("files")
    if any(map(os.path.isdir, files or ())):  # the state that writes this file reports that
        return False
    return bool(files) and _load(f"{name}.files") != _read_all(files) and not _unread(name, files)


def keep(name):
    """Copy the files of service `name`, if its process has read them. Call this when it is ready."""
    if outdated(name):
        _save(f"{name}.files", _read_all(watched(name)["files"]))


def differing(name):
    """Return the files of service `name` that differ from the copy."""
    copy = {path: kept for path, kept in _load(f"{name}.files").items() if not Path(path).is_dir()}
    return [path for path, kept in copy.items() if _content(kept) != _content(_read(path))]


def in_use(name, files):
    """Return whether service `name` is stopped, or was started with one of these files as they are now."""
    started = started_at(name)
    return any(found["written"] / 1e9 <= started for found in _read_all(files).values() if found)


def restore(name, accepts):
    """Put back the files of the copy, with their owners, modes and times. Return their paths.

    If `accepts()` is false afterwards, a newer program cannot use them. Then undo that, and return None.
    """
    kept = _load(f"{name}.files")
    now = {path: found for path, found in _read_all(differing(name)).items() if _same_program(kept[path], found)}
    for path in now:
        _write(path, kept[path])
    if not now or accepts():
        return sorted(now)
    for path, found in now.items():
        _write(path, found)
    return None


def started_at(name, unit=None):
    """Return when the main process of service `name` started, as Unix time, or infinity if it does not run."""
    unit = unit or __salt__["units.show"](name)
    starting = unit["ActiveState"] == "activating" and unit["MainPID"] != "0"  # it may have read its files already
    if not starting and unit["ActiveState"] not in ("active", "reloading", "deactivating"):
        return float("inf")
    return time.time() - time.monotonic() + int(unit["ExecMainStartTimestampMonotonic"]) / 1e6


def _unread(name, files):
    """Return whether service `name` is stopped, or one of the files is newer than its process."""
    started = started_at(name)
    times = [found["written"] / 1e9 for found in _read_all(files).values() if found]
    return started > time.time() or any(started < written <= time.time() for written in times)


def _same_program(*units):
    """Return false for units that start different programs: the paths of Elasticsearch and of jars have versions."""
    return len({tuple(_START.findall(base64.b64decode(unit["content"]))) for unit in units if unit}) <= 1


def _content(found):
    return found and {key: value for key, value in found.items() if key != "written"}


def _read_all(files):
    return {path: _read(path) for path in files}


def _read(path):
    """Return a file with its attributes, or None. Owners are names, because the ids of some users change."""
    try:
        found, content = Path(path).stat(), Path(path).read_bytes()
    except (FileNotFoundError, IsADirectoryError, NotADirectoryError):
        return None
    return {
        "content": base64.b64encode(content).decode(),
        "mode": stat.S_IMODE(found.st_mode),
        "user": _name(pwd.getpwuid, found.st_uid),
        "group": _name(grp.getgrgid, found.st_gid),
        "written": found.st_mtime_ns,
    }


def _name(lookup, number):
    try:
        return lookup(number)[0]
    except KeyError:
        return number


def _number(lookup, name):
    return name if isinstance(name, int) else lookup(name)[2]


def _write(path, kept):
    if kept is None:
        Path(path).unlink(missing_ok=True)
        return
    with _replacing(Path(path), base64.b64decode(kept["content"])) as new:
        os.chown(new, _number(pwd.getpwnam, kept["user"]), _number(grp.getgrnam, kept["group"]))
        os.fchmod(new, kept["mode"])
        os.utime(new, ns=(kept["written"], kept["written"]))  # a newer time would ask for a restart


@contextlib.contextmanager
def _replacing(path, content):
    """Yield the descriptor of a private file, which then replaces `path`. Services own some folders: follow no link."""
    new = path.with_name(f".{path.name}.utopia-new")
    new.unlink(missing_ok=True)
    with os.fdopen(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        file.write(content)
        file.flush()
        yield file.fileno()
        os.fsync(file.fileno())
    new.replace(path)


def _save(file, values):
    FOLDER.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    FOLDER.mkdir(mode=0o700, exist_ok=True)
    with _replacing(FOLDER / file, json.dumps(values).encode()) as new:
        os.fchmod(new, 0o600)


def _load(file):
    try:
        return json.loads((FOLDER / file).read_bytes())
    except (FileNotFoundError, ValueError):  # a damaged copy is made again when the service is ready
        return {}
