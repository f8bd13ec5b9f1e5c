"""Read `backup` of utopia.yaml: the command that prepares a backup of `data`."""

from __future__ import annotations

from utopia.model.definition import values
from utopia.model.definition.application import BackupCommand
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

MOST_SECONDS = 3600  # the platform's backup is complete only when each command has ended
_DEFAULTS = BackupCommand()


def backup(top: Section, data: str) -> BackupCommand | None:
    """Return `backup`, if the file has it. `data`: the application's folder."""
    section = top.section("backup", short="command")
    if not top.has("backup"):
        return None
    found = BackupCommand(
        command=section.take_required("command", values.command, "./dump"),
        timeout=section.take("timeout", _timeout, _DEFAULTS.timeout),
        folder=section.take("folder", lambda item: _inside(item, data), ""),
    )
    section.close()
    if not top.has("data"):
        top.reject("backup", WrongError("`data`, too", why="a backup keeps only the files in that folder"))
    return found


def _timeout(item: Item) -> int:
    seconds = values.seconds(item)
    if seconds > MOST_SECONDS:
        raise WrongError("at most 1h", why="the backup of the platform waits for the command")
    return seconds


def _inside(item: Item, data: str) -> str:
    try:
        folder = values.folder(item)
    except WrongError:
        folder = ""
    if not folder or "." in folder.removeprefix(data).split("/") or (data and not folder.startswith(f"{data}/")):
        raise WrongError("the full path of a folder inside `data`" + (f", for example {data}/backup" if data else ""))
    return folder
