"""Hand out the spool of a PostgreSQL, which archive/spool.py of the database's image describes.

Its files are the team's input: no link is followed, and their number and sizes have limits.
"""

from __future__ import annotations

import itertools
import json
import os
import re
import stat
import time
from collections.abc import Generator, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from services.agent.data import loss
from services.agent.data.folders import Folder
from services.agent.data.stream import line
from services.agent.data.tree import BLOCK, FOLDER, opened
from services.agent.values import Json

ANSWER_SECONDS = 5.0
MOST_BYTES, MOST_ENTRIES = 64 << 20, 128  # of one answer
_LARGEST, _LARGEST_NOTE, _MOST_NAMES = 17 << 20, 1024, 100_000
_ENTRY = re.compile(
    r"(?P<number>[0-9]{12})-(?P<previous>[0-9a-f]{16})-(?P<id>[0-9a-f]{16})-(?P<name>[0-9A-F]{24}|base)"
)
_FILE = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY
_Entries = list[re.Match[str]]


def visit(folder: Folder, after: str, *, is_used: bool, flush: bool) -> Generator[bytes, None, None]:
    """Yield a line with the state and `entries`, then their content. `after`: the id of the last saved entry.

    A folder without a container stays unchanged, because a move or a backup may be reading it.
    """
    with ExitStack() as stack:
        try:
            state, files = _state(stack, folder, after, is_used=is_used, flush=flush)
        except OSError as error:
            state, files = {"error": f"the spool cannot be read: {error}"}, []
        yield line(state)
        for handle, size in files:
            for at in range(0, size, BLOCK):
                yield os.pread(handle, min(BLOCK, size - at), at)


def recovery(folder: Folder) -> Generator[bytes, None, None]:
    """Yield {"name"} of the state that the next start recovers."""
    yield line({"name": str(_note_below(folder.path, "recovery", "plan.json").get("name", ""))})


def _note_below(top: Path, *names: str) -> Json:
    """Return a small JSON file below a folder, or {} if there is none."""
    with suppress(OSError), _inside(top, *names[:-1]) as folder:
        return _note(folder, names[-1])
    return {}


def base(top: Path, inside: list[str]) -> Json:
    """Return {"archive": {"mark", "at"}} if the folder has a copy that WAL can continue."""
    found = _note_below(top, *inside, "archive.json")
    mark, at = found.get("mark"), found.get("at")
    is_valid = isinstance(mark, str) and re.fullmatch(r"([0-9a-f]{16})?", mark) and _is_time(at)
    return {"archive": {"mark": mark, "at": at}} if is_valid else {}


def _state(
    stack: ExitStack, folder: Folder, after: str, *, is_used: bool, flush: bool
) -> tuple[Json, list[tuple[int, int]]]:
    is_lost, spool = loss.is_marked(folder), _spool(stack, folder.path)
    state: Json = {"spool": spool is not None, "lost": is_lost, "entries": []}
    waiting: _Entries = []
    is_known = False
    if spool is not None and not is_lost:
        saved = _divided(spool, after)[0]
        for each in saved if is_used else ():  # now: after the wait, the server may have stopped for a move
            with suppress(FileNotFoundError):
                os.unlink(each[0], dir_fd=spool)
        state["answers"] = is_used and _ask(spool, wait=flush)
        state["spool"] = state["answers"] or not _has_old_program(folder.path)
        answer, head = _note(spool, "answer"), _entry(_note(spool, "head"))
        waiting = _divided(spool, after)[1]
        is_known = any(each and after in each.group("id", "previous") for each in (head, *saved[-1:], *waiting[:1]))
        state |= {"open": bool(head and (is_known or waiting)), "gap": bool(_note(spool, "broken"))}
        if (flushed := _entry(answer)) and _is_time(answer.get("time")):
            state["flushed"] = {"id": flushed["id"], "time": answer["time"]}
    if after and not is_known and (former := _former(stack, folder, after)):
        (spool, waiting), state["more"] = former, True
    files = [] if spool is None else _opened(stack, spool, waiting, state["entries"])
    return {"more": len(files) < len(waiting), **state}, files


def _has_old_program(top: Path) -> bool:
    """Return whether an image of release 0.4.0 has started last, as after a rollback. It leaves its lock empty."""
    try:
        return (top / "server.lock").lstat().st_size == 0
    except FileNotFoundError:
        return False


def _former(stack: ExitStack, folder: Folder, after: str) -> tuple[int, _Entries] | None:
    """Return the last entries of a folder that a restore has set aside, if they continue the saved ones."""
    for path in sorted(folder.path.parent.glob(f"{folder.path.name}@before-*"))[-5:]:
        if (spool := _spool(stack, path)) is not None:
            waiting = _divided(spool, after)[1]
            if waiting and waiting[0]["previous"] == after:
                return spool, waiting
    return None


def _opened(stack: ExitStack, spool: int, waiting: _Entries, described: list[Json]) -> list[tuple[int, int]]:
    """Return handle and size of the first entries that follow each other."""
    files: list[tuple[int, int]] = []
    for each in waiting[:MOST_ENTRIES]:
        if described and (each["previous"] != described[-1]["id"] or sum(size for _, size in files) >= MOST_BYTES):
            break
        status = os.fstat(handle := stack.enter_context(opened(each[0], _FILE, spool)))
        if not stat.S_ISREG(status.st_mode) or status.st_size > _LARGEST:
            raise OSError(f"{each[0]} is no segment")
        facts = {"number": int(each["number"]), "time": status.st_mtime, "bytes": status.st_size}
        described.append({**each.groupdict(), **facts})
        files.append((handle, status.st_size))
    return files


def _divided(spool: int, after: str) -> tuple[_Entries, _Entries]:
    """Return the entries that are saved, and the others."""
    with os.scandir(spool) as found:
        names = sorted(each.name for each in itertools.islice(found, _MOST_NAMES))
    if len(names) == _MOST_NAMES:
        raise OSError(f"it has {_MOST_NAMES} files or more")
    entries = [match for name in names if (match := _ENTRY.fullmatch(name))]
    saved = next((number for number, each in enumerate(entries, 1) if each["id"] == after), 0)
    return entries[:saved], entries[saved:]


def _ask(spool: int, *, wait: bool) -> bool:
    """Have the server finish its segment, and return whether it has. Without `wait`, that is about the last request."""
    with opened("wanted", _FILE | os.O_CREAT, spool) as handle:
        if wait:
            os.utime(handle)
        asked, end = os.fstat(handle).st_mtime_ns, time.monotonic() + ANSWER_SECONDS
    while _note(spool, "answer").get("asked") != asked:
        if not wait or time.monotonic() > end:
            return False
        time.sleep(0.05)
    return True


def _spool(stack: ExitStack, top: Path) -> int | None:
    try:
        return stack.enter_context(_inside(top, "wal"))
    except (FileNotFoundError, NotADirectoryError):
        return None


@contextmanager
def _inside(top: Path, *names: str) -> Iterator[int]:
    with ExitStack() as stack:
        handle = stack.enter_context(opened(top, FOLDER))
        for name in names:
            handle = stack.enter_context(opened(name, FOLDER, handle))
        yield handle


def _note(folder: int, name: str) -> Json:
    with suppress(OSError, ValueError, RecursionError), opened(name, _FILE, folder) as handle:
        if stat.S_ISREG(os.fstat(handle).st_mode):
            found = json.loads(os.read(handle, _LARGEST_NOTE))
            return found if isinstance(found, dict) else {}
    return {}


def _entry(document: Json) -> re.Match[str] | None:
    return _ENTRY.fullmatch(str(document.get("entry")))


def _is_time(value: object) -> bool:
    return isinstance(value, float) and 0 < value < 2**33
