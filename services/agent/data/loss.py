"""Notice that a `data` folder, or one of its parts, has disappeared or was emptied.

The host remembers each part (data/memory.py). The console keeps a copy, and returns it to a reinstalled host.
A database does not start without its data. Other applications write new files, so their folder gets a mark. That is an
attribute: it follows a move, and it is gone when a restore or a mount puts another folder in that place.
"""

from __future__ import annotations

import errno
import os
import sys
import time
from collections.abc import Generator, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from services.agent.data import content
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
    """Enclose the creation of folders for a start, and mark those that replace lost ones.

    Raise TaskError if a database has lost its data.
    """
    with _remembered(folder) as memory:
        lost: set[str] = set()
        before, is_new = None, not os.path.lexists(folder.path)
        with _only_logged(folder):
            lost, before = _observe(folder, memory), _present(folder, memory)
            if memory.database and (lost or _marked(folder)):
                raise TaskError(f"The database's data folder was lost, so it stays down: utopia why -a {folder.app}")
        try:
            yield
        finally:  # a failed start can leave a folder, which the next one uses
            with _only_logged(folder):
                if before is not None and (parts := content.parts(folder)):
                    for name in lost:
                        _set(folder.path if is_new else parts.get(name, folder.path), _MARK)
                    memory.parts = _present(folder, memory)  # the start may have renamed them
                    if not memory.complete:
                        memory.found = {name: before.get(name, False) for name in parts} | memory.found


def expect_database(folder: Folder, seconds: float) -> None:
    """Prepare the start of a database. A host that knows nothing of it waits this long for the console's record."""
    end, is_unknown = time.monotonic() + seconds, False
    with _only_logged(folder), _remembered(folder, must=True) as memory:
        _set_kind(folder, memory, database=True)
        is_unknown = not (_observe(folder, memory) or any(memory.parts.values()))
    while is_unknown and time.monotonic() < end and not data_memory.read(folder).complete:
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
            memory.parts |= dict.fromkeys(had, True)
            memory.complete, memory.found = True, {}


def report(folder: Folder) -> Json:
    """Return `lost`, `missing` (no mark shows that loss), and the parts that have `had` data. Raise OSError."""
    if folder.label or not (data_memory.exists(folder) or os.path.lexists(folder.path)):
        return {"lost": bool(_marked(folder)), "missing": False, "had": []}
    with _remembered(folder) as memory:
        lost, marked = _observe(folder, memory), bool(_marked(folder))
        had = sorted(name for name, has_data in memory.parts.items() if has_data or marked or name in lost)
        return {"lost": marked or bool(lost), "missing": bool(lost) and not marked, "had": had}


def is_marked(folder: Folder) -> bool:
    """Return whether the folder is lost, or stands in for a lost one. Raise OSError."""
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
        lost, marked = _observe(folder, memory), _marked(folder)
        if memory.database and lost:
            _clear(folder)
        elif may_be_empty and not memory.database:
            for path in content.parts(folder).values():
                if path in marked or not content.names(path):
                    _set(path, _MAY_BE_EMPTY)
        for path in _marked(folder):
            os.removexattr(path, _MARK, follow_symlinks=False)
        memory.parts, memory.complete = _present(folder, memory), True
        return bool(lost or marked)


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
                data_memory.write(folder, memory)
        yield
        with _only_logged(folder):
            if undo:
                memory.parts = dict(memory.replaced) if memory.restore == restore else {}
            else:
                # The former folder of a database may be the emptied one.
                memory.parts, memory.complete = memory.parts if memory.database else {}, True
            _observe(folder, memory)


def _observe(folder: Folder, memory: Memory) -> set[str]:
    """Remember the present parts, and mark the emptied ones. Return those that are gone or emptied."""
    parts = content.parts(folder)
    lost = memory.parts.keys() - parts.keys()
    for name, path in parts.items():
        has_data = content.has_data(path, database=memory.database)
        is_excused = not memory.database and content.has_attribute(path, _MAY_BE_EMPTY)
        if has_data or is_excused or not memory.parts.get(name):
            memory.parts[name] = has_data
            continue
        lost.add(name)
        if not memory.database:  # which starts again as soon as its files are back
            with _only_logged(folder):
                _set(path, _MARK)
    return lost


def _present(folder: Folder, memory: Memory) -> dict[str, bool]:
    parts = content.parts(folder)
    return {name: content.has_data(path, database=memory.database) for name, path in parts.items()}


def _set_kind(folder: Folder, memory: Memory, *, database: bool) -> None:
    if database and not memory.database:  # until now, the locks of a failed first start have counted as data
        memory.parts |= {name: False for name, has_files in _present(folder, memory).items() if has_files}
    memory.database = database


def _clear(folder: Folder) -> None:
    """Make room for a new database. Its program creates none beside remains, or in a folder of another owner."""
    try:
        if content.names(folder.path):
            folder.path.rename(folder.beside(time.strftime("before-%Y%m%d-%H%M%S", time.gmtime())).path)
        else:
            folder.path.rmdir()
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
