"""Usage: database serve | connect [WORD...] | export | import | load | backup | list | use FOLDER | delete FOLDER

For repairs: database disconnect | writable
"""

from __future__ import annotations

import json
import os
import re
import signal
import sys
from pathlib import Path

from . import importing, serving, upgrades
from .engine import Engine, FailedError
from .folders import Folders, delete, version_of
from .health import commands as health
from .health.disk import size
from .mariadb import MariaDB
from .pair.server import Server
from .postgres import Postgres
from .redis import Redis

_ENGINES: dict[str, type[Engine]] = {"postgres": Postgres, "mariadb": MariaDB, "redis": Redis}
_STOPS = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)


def _main(words: list[str]) -> None:
    engine, folders = _engine(), Folders(Path("/data"))
    match words:
        case ["serve"]:
            _serve(engine, folders, os.environ.get("UTOPIA_UPGRADE", ""))
        case ["disconnect" | "writable" as word]:
            health.repair(engine, word)
        case ["connect", *more]:
            client = engine.client()
            os.execvp(client[0], (*client, *more))  # noqa: S606 - no shell is wanted
        case ["export"]:
            engine.export()
        case ["import"]:
            with folders.locked("change"):
                _use(engine, folders, importing.loaded(engine, folders, sys.stdin.buffer)[0])
        case ["load"]:
            with folders.locked("change"):
                folder, found = importing.loaded(engine, folders, sys.stdin.buffer)
            print(json.dumps({"folder": folder.name, "tables": found.tables, "keys": found.keys, "notes": found.notes}))
        case ["can", "load" | "recover" | "folders"]:  # all fail in an image of release 0.4.0, and the last in 0.5.0
            pass
        case ["backup"]:
            with folders.locked("backup"):
                _backup(engine, folders)
        case ["list"]:
            _list(folders)
        case ["use", name]:
            with folders.locked("change"):
                _use(engine, folders, _former(folders, name))
        case ["delete", name]:
            with folders.locked("change"), folders.unfinished() as doomed:
                _former(folders, name).rename(doomed)
        case _:
            raise FailedError(__doc__)


def _serve(engine: Engine, folders: Folders, mark: str) -> None:
    if not isinstance(engine, Server):
        health.watched(lambda: serving.serve(engine, folders, mark), engine, folders)
        return
    # Only members pay for the memory of TLS and HTTP.
    from .pair.member import Member
    from .pair.probe import MemberProbe
    from .pair.store import Access

    access = Access(**json.loads(os.environ["STORE"]), password=os.environ["STORE_PASSWORD"])
    member = Member(engine, folders, access, os.environ["MEMBER"], os.environ["MEMBERS"].split())
    health.watched(lambda: member.serve(mark), engine, folders, MemberProbe(engine.password, member))


def _engine() -> Engine:
    password = os.environ["PASSWORD"]
    if not re.fullmatch(r"[A-Za-z0-9._~-]+", password):
        raise FailedError("the secret PASSWORD is a part of a URL, so it may have only letters, digits and . _ ~ -")
    return (Server if "MEMBERS" in os.environ else _ENGINES[os.environ["ENGINE"]])(
        os.environ["VERSION"],
        int(os.environ["MEMORY"]),
        password,
        further=tuple(os.environ.get("FURTHER", "").split()),
        extensions=tuple(os.environ.get("EXTENSIONS", "").split()),
        sort=os.environ.get("SORT", ""),
        evicts=os.environ.get("EVICT") != "never",
    )


def _use(engine: Engine, folders: Folders, folder: Path) -> None:
    """Switch to a folder, and print the name of the former one."""
    if version_of(folder) != engine.version:
        advice = "only a rollback changes the version, and `utopia releases` shows the release of each"
        raise FailedError(f"{folder.name} is not of version {engine.version}; {advice}")
    former = folders.history()[-1]
    serving.switch(folder)
    print(former.name)


def _backup(engine: Engine, folders: Folders) -> None:
    saved = Folders(folders.root / "backup")
    delete(saved.root)
    saved.root.mkdir()
    try:
        engine.copy(folder := saved.root / folders.history()[-1].name)
        saved.use(folder)
    except (FailedError, OSError):  # half a copy would keep the disk full
        delete(saved.root)
        raise


def _list(folders: Folders) -> None:
    """Print the folders. Programs read that list, so the sizes go to standard error."""
    print(*(f"{each.name} {upgrades.state(folders, each)}\n" for each in folders.kept()), sep="", end="", flush=True)
    for each in sorted(set(folders.kept()) - set(folders.history()[-1:])):
        print(f"`database delete {each.name}` frees {size(each) / 2**20:,.0f} MiB for good", file=sys.stderr)


def _former(folders: Folders, name: str) -> Path:
    folder = folders.root / name
    if folder not in folders.kept() or folder in folders.history()[-1:]:
        raise FailedError(f"{name} is not a former folder; see `database list`")
    return folder


def _stop(number: int, _frame: object) -> None:
    for each in _STOPS:  # a second signal must not interrupt the server's shutdown
        signal.signal(each, signal.SIG_IGN)
    sys.exit(0 if sys.argv[1:] == ["serve"] else 128 + number)


if __name__ == "__main__":
    os.umask(0o077)
    for _number in _STOPS:
        signal.signal(_number, _stop)
    try:
        _main(sys.argv[1:])
    except (FailedError, OSError) as _error:
        sys.exit(f"error: {_error}")
