"""Run the server on the right folder, and switch to another one on request."""

from __future__ import annotations

import os
import select
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from . import upgrades
from .archive import recovery
from .engine import LIVE, Engine, FailedError, ending
from .folders import Folders, version_of

_CONTROL = LIVE / "control"
DONE = "done"


def serve(engine: Engine, folders: Folders, mark: str = "") -> None:
    """Run until a signal comes. Raise FailedError if the server exits."""
    with folders.locked("server"):
        recovery.finish(folders, engine.memory)
        if ((folder := opened(engine, folders, mark)) / "standby.signal").exists():
            raise FailedError(f"{folder.name} is a standby's copy, and may lack rows; deploy `standby: true` again")
        with listening() as control:
            client, result = b"", ""
            while True:
                upgrades.note_use(folders, folders.history()[-1], mark)
                with engine.running(folders.history()[-1], LIVE) as server:
                    if client:
                        answer(control, client, result)
                    name, client = _request(control, server)
                result = switched(engine, folders, folders.root / os.fsdecode(name))


def opened(engine: Engine, folders: Folders, mark: str) -> Path:
    """Put the folder for this version into use, and return it."""
    folder = chosen(engine, folders, mark)
    if not _has_files(folder) and any(map(_has_files, folders.kept())):  # for an older agent: Redis would run
        raise FailedError(f"{folder.name} was emptied; run `utopia database restore`, or see `utopia why`")
    if folders.history()[-1:] != [folder]:
        folders.use(folder)
    return folder


@contextmanager
def listening() -> Iterator[socket.socket]:
    """Yield the socket that gets the requests of `switch`."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as control:
        _CONTROL.unlink(missing_ok=True)
        control.bind(str(_CONTROL))
        yield control


def answer(control: socket.socket, client: bytes, result: str) -> None:
    """Send the result of a switch."""
    with suppress(ConnectionRefusedError):  # it has left
        control.sendto(result.encode(), client)


def switch(folder: Path) -> None:
    """Return when the server runs on this folder. Raise FailedError if it has returned to its former one."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as control:
        control.bind("")  # Linux chooses an address for the answer
        control.sendto(folder.name.encode(), str(_CONTROL))
        if (result := control.recv(1 << 16).decode()) != DONE:
            raise FailedError(result)


def chosen(engine: Engine, folders: Folders, mark: str = "") -> Path:
    """Return the folder for this version. Create it at the first start, and from the data of an older version."""
    history = folders.history()
    if not history:
        return _first(engine, folders)
    last = version_of(history[-1])
    if _numbers(last) < _numbers(engine.version):
        if (known := upgrades.folder_of(folders, mark)) and version_of(known) == engine.version:
            upgrades.note_use(folders, history[-1])  # the program of release 0.4.0 may have run on it
            print(f"Returning to {known.name}. Changes since the rollback stay in {history[-1].name}.", flush=True)
            return known
        print(f"Upgrading from {last} to {engine.version}. The old data stays as {history[-1].name}.", flush=True)
        with folders.unfinished() as new:
            engine.upgrade(history[-1], last, new)
            converted = folders.finish(new, engine.version)
        upgrades.note_copy(folders, history[-1], converted)
        return converted
    own = [each for each in history if version_of(each) == engine.version]
    if not own or not own[-1].is_dir():
        raise FailedError(f"there is no data of version {engine.version}; the last start was on {history[-1].name}")
    if last != engine.version:
        print(f"Returning to {own[-1].name}. Later changes stay in {history[-1].name}.", flush=True)
    return own[-1]


def _first(engine: Engine, folders: Folders) -> Path:
    kept = folders.kept()
    if [version_of(each) for each in kept] == [engine.version]:  # the first start was interrupted
        return kept[0]
    others = {each.name for each in folders.root.iterdir() if each.suffix != ".lock"} - {"unfinished", "lost+found"}
    if others:
        raise FailedError(f"{folders.root} has {min(others)}, but no file `history`; no empty database is created")
    with folders.unfinished() as new:
        engine.create(new)
        return folders.finish(new, engine.version)


def _has_files(folder: Path) -> bool:
    return any(files for _, _, files in os.walk(folder))


def _request(control: socket.socket, server: subprocess.Popen[bytes]) -> tuple[bytes, bytes]:
    while not select.select([control], [], [], 0.5)[0]:
        if server.poll() is not None:
            raise FailedError(f"the server {ending(server.returncode)}")
    return control.recvfrom(256)


def switched(engine: Engine, folders: Folders, folder: Path) -> str:
    """Put a folder into use if a server starts on it. Return DONE, or the error."""
    try:
        with engine.private(folder):
            print(f"Switching to {folder.name}.", flush=True)
    except FailedError as error:
        return str(error)
    folders.use(folder)
    return DONE


def _numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]
