"""Notice that a `data` folder, or one of its parts, has disappeared or was emptied.

The host remembers each part (data/memory.py). The console keeps a copy, and returns it to a reinstalled host.
Nothing starts if a part has disappeared, if it had a database and was emptied, or if the data has moved away.
Another emptied part may be a spool, so its application starts, and the part gets a mark. That is an attribute: it
follows a move, and it is gone when a restore or a mount puts another folder in that place.
"""

from __future__ import annotations

import errno
import os
import sys
import time
from collections.abc import Generator, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from services.agent.data import content, departure
from services.agent.data import memory as data_memory
from services.agent.data import stream as data_stream
from services.agent.data.folders import Folder
from services.agent.data.memory import Memory
from services.agent.executor.task import TaskError
from services.agent.values import Json

_MARK = "user.utopia.lost"
_MAY_BE_EMPTY = "user.utopia.may-be-empty"
_POLL_SECONDS = 0.1


@contextmanager
def watched(folder: Folder) -> Iterator[None]:
    """Enclose the creation of folders for a start. Raise TaskError if the folder is not the application's data."""
    with _remembered(folder) as memory:
        why, before = f"utopia why -a {folder.app}", None
        if host := departure.target(folder):
            raise TaskError(f"The data has moved to {host}, so the application stays down on this host: {why}")
        with _only_logged(folder):
            if _stays_down(folder, memory, _observe(folder, memory)):
                raise TaskError(f"The data folder was lost, so the application stays down: {why}")
            before = _present(folder, memory)
        try:
            yield
        finally:  # a failed start can leave a folder, which the next one uses
            with _only_logged(folder):
                if before is not None and (parts := content.parts(folder)):
                    _start_anew(folder, memory)  # the start may have renamed them
                    if not memory.complete:
                        memory.found = {name: before.get(name, False) for name in parts} | memory.found


def expect(folder: Folder, seconds: float | None, *, database: bool = False) -> None:
    """Prepare a start. A host that knows nothing of the folder waits this long for the console's record.

    Raise TaskError if none comes. `seconds`: None if no console can send one.
    """
    is_unknown = False
    with _only_logged(folder), _remembered(folder) as memory:
        if database:
            _set_kind(folder, memory, database=True)
        is_known = _observe(folder, memory) or memory.found or any(memory.parts.values()) or departure.target(folder)
        is_unknown = not (memory.complete or is_known)
    if seconds is None:
        return
    end = time.monotonic() + seconds
    while is_unknown and not data_memory.read(folder).complete:
        if time.monotonic() >= end:
            raise TaskError(
                "This host has no record of the data folder, and no console has confirmed that it is new, "
                f"so the application stays down: utopia why -a {folder.app}"
            )
        time.sleep(_POLL_SECONDS)


def remind(folder: Folder, had: Sequence[str], *, database: bool) -> None:
    """Take over the console's record: these parts have had data. Raise OSError.

    Only the first one counts. A later one may be older than a removal or a restore.
    """
    with _remembered(folder, must=True) as memory:
        _set_kind(folder, memory, database=database)
        if not memory.complete:
            for name, path in content.parts(folder).items():
                if name in had and memory.found.get(name) is False:
                    _set(path, _MARK)
            # Unless it has data, a folder that this host finds in their place is not the former one.
            memory.inodes |= {name: 0 for name in had if not memory.parts.get(name)}
            memory.parts |= dict.fromkeys(had, True)
            memory.complete, memory.found = True, {}


def report(folder: Folder) -> Json:
    """Return the state of the folder. Raise OSError.

    `lost`: it is not the application's data. `missing`: no mark shows that loss. `down`: nothing starts on it.
    `moved_to`: the host for which the application has left it. `had`: the parts that have had data.
    """
    host, had = departure.target(folder), []
    lost: set[str] = set()
    marked, is_down = bool(_marked(folder)), False
    if not folder.label and (data_memory.exists(folder) or os.path.lexists(folder.path)):
        with _remembered(folder) as memory:
            lost, marked = _observe(folder, memory), bool(_marked(folder))
            had = sorted(name for name, has_data in memory.parts.items() if has_data or marked or name in lost)
            is_down = _stays_down(folder, memory, lost)
    state = {"lost": marked or bool(lost or host), "missing": bool(lost) and not marked, "down": is_down or bool(host)}
    return {**state, "moved_to": host, "had": had}


def leave(folder: Folder, host: str) -> None:
    """Let nothing start on the folder: the data is on this other host now. Raise OSError."""
    with data_memory.locked(folder):
        departure.mark(folder, host)


def is_marked(folder: Folder) -> bool:
    """Return whether the folder is lost or stale, or stands in for a lost one. Raise OSError."""
    return bool(report(folder)["lost"])


def unless_lost(folder: Folder, stream: Generator[bytes, None, None]) -> Generator[bytes, None, None]:
    """Yield the stream of a backup. Its last line becomes an error if the folder is lost by then. Raise OSError."""
    with closing(stream):
        last = next(stream)
        for part in stream:
            yield last
            last = part
    yield data_stream.line({"error": "the folder was lost while it was read"}) if is_marked(folder) else last


def accept(folder: Folder, *, may_be_empty: bool = False) -> bool:
    """Take the folder as it is. Return whether it was lost. Raise OSError.

    `may_be_empty`: the application itself empties the parts that are marked or empty now.
    """
    with _remembered(folder, must=True) as memory:
        lost, marked, host = _observe(folder, memory), _marked(folder), departure.target(folder)
        if memory.database and lost:
            _clear(folder, folder.path)
        elif not memory.database:
            for name, path in content.parts(folder).items():
                if may_be_empty and (path in marked or not content.names(path)):
                    _set(path, _MAY_BE_EMPTY)
                elif name in lost and _is_replaced(memory, name, path) and not content.names(path):
                    _clear(folder, path)
        for path in _marked(folder):
            os.removexattr(path, _MARK, follow_symlinks=False)
        departure.mark(folder, "")
        memory.complete, memory.vital = True, []
        _start_anew(folder, memory)
        return bool(lost or marked or host)


def forget(folder: Folder) -> None:
    """Expect the folder no longer: the platform itself has taken it away."""
    with removing(folder):
        pass


@contextmanager
def removing(folder: Folder) -> Iterator[None]:
    """Enclose the removal of the folder."""
    if folder.label or not (data_memory.exists(folder) or os.path.lexists(folder.path)):
        yield
        return
    with _remembered(folder) as memory:
        yield
        vars(memory).update(vars(Memory(complete=True)))


@contextmanager
def replacing(folder: Folder, restore: str = "", *, undo: bool = False) -> Iterator[None]:
    """Enclose the renames of a move or a restore. `restore`: its time. After its `undo`, a former loss counts again."""
    with _remembered(folder) as memory:
        with _only_logged(folder):
            if restore and not undo and memory.restore != restore:
                _observe(folder, memory)
                memory.restore, memory.replaced = restore, dict(memory.parts)
                memory.replaced_target = departure.target(folder)
                data_memory.write(folder, memory)
        yield
        departure.mark(folder, memory.replaced_target if undo and memory.restore == restore else "")
        with _only_logged(folder):
            if undo:
                memory.parts = dict(memory.replaced) if memory.restore == restore else {}
            else:
                # The former folder of a database may be the emptied one.
                memory.parts, memory.complete = memory.parts if memory.database else {}, True
                memory.inodes, memory.vital = {}, []
            _observe(folder, memory)


def _observe(folder: Folder, memory: Memory) -> set[str]:
    """Remember the present parts, and mark the emptied ones. Return those that are gone or emptied."""
    parts = content.parts(folder)
    lost = memory.parts.keys() - parts.keys()
    for name, path in parts.items():
        has_data = content.has_data(path, database=memory.database)
        if has_data and name in memory.vital:  # an image may bring the empty folders of its database
            has_data = content.has_files([path])
        is_excused = not memory.database and content.has_attribute(path, _MAY_BE_EMPTY)
        if has_data or is_excused or not memory.parts.get(name):
            memory.parts[name], memory.inodes[name] = has_data, path.stat().st_ino
            if not content.has_attribute(path, _MARK):  # the files that were written after a loss are no evidence
                is_vital = not (memory.database or is_excused) and content.has_database(path)
                memory.vital = sorted({*memory.vital, name} if is_vital else {*memory.vital} - {name})
            continue
        lost.add(name)
        if not (memory.database or _is_replaced(memory, name, path)):  # these start as soon as their files are back
            with _only_logged(folder):
                _set(path, _MARK)
    return lost


def _stays_down(folder: Folder, memory: Memory, lost: set[str]) -> bool:
    """Return whether nothing may start on the folder. `lost`: what `_observe` has returned."""
    if memory.database:
        return bool(lost or _marked(folder))
    parts = content.parts(folder)
    if any(name not in parts or name in memory.vital or _is_replaced(memory, name, parts[name]) for name in lost):
        return True
    return any(content.has_attribute(path, _MARK) for name, path in parts.items() if name in memory.vital)


def _is_replaced(memory: Memory, name: str, path: Path) -> bool:
    """Return whether another folder is in the place of a part. No application can do that to its own mount."""
    return memory.inodes.get(name) not in (None, path.stat().st_ino)


def _start_anew(folder: Folder, memory: Memory) -> None:
    """Expect the parts as they are now."""
    memory.parts, memory.inodes = _present(folder, memory), {}
    memory.vital = [name for name in memory.vital if name in memory.parts]
    _observe(folder, memory)


def _present(folder: Folder, memory: Memory) -> dict[str, bool]:
    parts = content.parts(folder)
    return {name: content.has_data(path, database=memory.database) for name, path in parts.items()}


def _set_kind(folder: Folder, memory: Memory, *, database: bool) -> None:
    if database and not memory.database:  # until now, the locks of a failed first start have counted as data
        memory.parts |= {name: False for name, has_files in _present(folder, memory).items() if has_files}
    memory.database = database


def _clear(folder: Folder, path: Path) -> None:
    """Let the next start create this folder. No database starts beside remains, or in a folder of another owner."""
    try:
        if content.names(path):
            path.rename(folder.beside(time.strftime("before-%Y%m%d-%H%M%S", time.gmtime())).path)
        else:
            path.rmdir()
    except OSError as error:
        if error.errno not in (errno.ENOENT, errno.EBUSY, errno.ENOTDIR, errno.ENOTEMPTY):  # gone, or a disk of its own
            raise


def _marked(folder: Folder) -> set[Path]:
    paths = {folder.path.resolve(), *content.parts(folder).values()}
    return {path for path in paths if content.has_attribute(path, _MARK)}


def _set(path: Path, attribute: str) -> None:
    os.setxattr(path, attribute, b"1", follow_symlinks=False)


@contextmanager
def _remembered(folder: Folder, *, must: bool = False) -> Iterator[Memory]:
    """Yield the locked memory, and store it afterwards. `must`: raise OSError if that fails."""
    with ExitStack() as stack:
        with _only_logged(folder, unless=must):
            stack.enter_context(data_memory.locked(folder))
        memory = data_memory.read(folder)
        try:
            yield memory
        finally:
            with _only_logged(folder, unless=must):
                data_memory.write(folder, memory)


@contextmanager
def _only_logged(folder: Folder, *, unless: bool = False) -> Iterator[None]:
    """Keep a failure of this record from preventing a start or a removal."""
    try:
        yield
    except OSError as error:
        if unless:
            raise
        print(f"Failed to record the state of the data folder of {folder.app}: {error}", file=sys.stderr)
