"""Read the settings of utopia.yaml that shape a container: entry point, user, host name, folders and files."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from itertools import permutations
from pathlib import PurePosixPath

from utopia.model.definition import values
from utopia.model.definition.application import Access, Application, File, OwnUpdate
from utopia.model.definition.items import Item, long_form
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

MOST_FOLDERS, MOST_FILES = 16, 50
LONGEST_FOLDER = 200  # of several: the path becomes the name of a folder on the host
_ACCOUNT = r"(?:[A-Za-z_][A-Za-z0-9_.-]{0,31}|1?[0-9]{1,9})"
USER = rf"{_ACCOUNT}(?::{_ACCOUNT})?"
_FILE = "a file, or `source` with `owner` and `mode`, for example {source: start.sh, mode: 0555}"


def entrypoint(item: Item) -> tuple[str, ...]:
    """Return the words. As in Compose, no shell reads a text, and [] or '' removes the image's ENTRYPOINT."""
    if item.content in ("", []):
        return ()
    given = values.command(item)
    try:
        words = tuple(shlex.split(given)) if isinstance(given, str) else given
    except ValueError as error:
        raise WrongError("a program with its first arguments", why=str(error).lower()) from None
    if len(words) > 1 and not words[0]:
        raise WrongError("a program as its first word")
    return words if any(words) else ()


def user(item: Item) -> str:
    """Return USER or USER:GROUP, as names or numbers."""
    if isinstance(item.content, str) and re.fullmatch(USER, item.content):
        return item.content
    raise WrongError("USER or USER:GROUP, as names in the image or as numbers")


def hostname(item: Item) -> str:
    """Return the name that the container has for itself."""
    given = item.content
    if isinstance(given, str) and len(given) <= 63 and given.isascii() and values.is_host_name(given.lower()):
        return given
    raise WrongError(
        "a host name of at most 63 characters", why="it is the container's own name; requests use `routes`"
    )


def folders(item: Item) -> tuple[str, ...]:
    """Return the folders of `data`."""
    if not isinstance(item.content, list):
        return (values.folder(item),)
    if not 0 < len(item.content) <= MOST_FOLDERS:
        raise WrongError(f"1 to {MOST_FOLDERS} folders")
    found = values.listed(values.folder)(item)
    if any(len(path) > LONGEST_FOLDER or "." in path.split("/") for path in found):
        raise WrongError(f"paths of at most {LONGEST_FOLDER} characters, without /./")
    for inner, outer in permutations(found, 2):
        if PurePosixPath(inner).is_relative_to(outer):
            raise WrongError("folders that are apart", why=f"{outer} contains {inner}, and keeps it already")
    return found


def file(key: str, item: Item) -> File:
    """Return an entry of `files`. The key is the path in the container."""
    if not re.fullmatch(r"(/(?!\.\.?(/|$))[\w.-]{1,255}){1,30}", key, re.ASCII):
        raise WrongError("the file's path in the container before the colon, for example /etc/app.conf: app.conf")
    given = long_form(item, "source").content
    if not isinstance(given, dict) or "source" not in given or given.keys() - {"source", "owner", "mode"}:
        raise WrongError(_FILE)
    source = PurePosixPath(values.text(given["source"]))
    if source.is_absolute() or ".." in source.parts:
        raise WrongError("a path inside the folder of this file", why="a release takes nothing else from your machine")
    return File(str(source), access(given, Access().mode))


def access(given: Mapping[str, Item], usual_mode: str) -> Access:
    """Return `owner` and `mode` of a file. A mode is always octal, as for chmod."""
    mode = given["mode"].content if "mode" in given else usual_mode
    if not isinstance(mode, str) or not re.fullmatch(r"(0o?)?[0-7]{3}", mode):
        raise WrongError("a `mode` of three octal digits, for example 0600")
    return Access(user(given["owner"]) if "owner" in given else "", f"0{mode[-3:]}")


def own_update(part: Section, *, rolls: bool) -> OwnUpdate:
    """Return `update` of a process, which `rolls`, or of a command that runs once."""
    section = part.section("update")
    update = OwnUpdate(
        extra=section.take("extra", values.whole(0, 10_000), None) if rolls else None,
        patience=section.take("patience", values.seconds, None) if rolls else None,
        stop=section.take("stop", values.seconds, None),
    )
    section.close()
    return update


def check(app: Application, top: Section) -> None:
    """Check these settings against the others."""

    def reject(key: str, value: str, needs: str, why: str) -> None:
        top.reject_item(key, Item(app.lines.get(key, 0), value), WrongError(needs, why=why))

    if app.entrypoint == () and not top.has("command"):
        reject("entrypoint", "[]", "`command`, too", "with `entrypoint`, the image's CMD does not apply")
    if app.more_data and app.backup and app.backup.folder:
        reject("backup.folder", app.backup.folder, "one folder in `data`", "a backup would lack the other folders")
    for prefix, part in app.parts.items():
        for name in (name for name in part.config if prefix and app.secrets.get(name) == ""):
            reject(f"{prefix}config.{name}", "...", "a name that is not in `secrets`", "it would have two values")
    if len(app.files) > MOST_FILES:
        top.reject("files", WrongError(f"at most {MOST_FILES} files"))
        return
    for path, each in app.files.items():
        others = [*filter(None, app.secrets.values()), *(other for other in app.files if other != path)]
        clashes = [other for other in (*others, *app.folders) if f"{other}/".startswith(f"{path}/")]
        clashes += [other for other in others if path.startswith(f"{other}/")]
        if clashes:
            reject(f"files.{path}", each.source, "a path of its own", f"another setting has {clashes[0]}")
