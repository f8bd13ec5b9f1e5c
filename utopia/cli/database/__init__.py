"""Work with the databases that `databases` of utopia.yaml has created."""

from __future__ import annotations

import argparse
import re
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

from utopia.cli.data import backups
from utopia.cli.shared.parser import CommandParser, common, wait_option
from utopia.client.screen import layout
from utopia.client.screen.output import Screen
from utopia_lib.base.command_line import duration
from utopia_lib.base.errors import DeclinedError, Exit, UsageError, UtopiaError

if TYPE_CHECKING:
    from utopia_lib.console.client import Console

HELP = "List, open, back up, restore, export, import, upgrade, move or delete databases"

Json = dict[str, Any]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the actions."""
    known = {
        "list": (_list, "show the databases of the team, or of all your teams"),
        "connect": (_connect, "open psql, mariadb or redis-cli; words after -- are its arguments"),
        "backup": (_backup, "back it up now, while it runs"),
        "backups": (_backup_list, "show its backups, and the times that can be restored"),
        "restore": (_restore, "return to a backup or a time, and keep the former data"),
        "accept": (_accept, "give up lost data, so that the database starts empty"),
        "export": (_export, "write a consistent dump"),
        "import": (_import, "replace the data by a dump, and keep the former data"),
        "upgrade": (_upgrade, "change to a newer version, and keep the old data"),
        "password": (_password, "change the password, and restart all applications that use it"),
        "switch": (_switch, "make its standby the primary"),
        "move": (_move, "stop it, copy its data to another host, and start it there"),
        "remove": (_remove, "delete a database that no application uses, with its data"),
        "build": (_build, "for operators: build an image for all teams"),
    }
    actions = parser.add_subparsers(required=True, metavar="|".join(known), parser_class=CommandParser)
    of = {name: actions.add_parser(name, help=text) for name, (_, text) in known.items()}
    for name, each in of.items():
        common(each, below=True)
        each.set_defaults(action=known[name][0])
    for name in known.keys() - {"list", "remove", "build"}:
        text = "its name, TEAM/NAME or variable; default: the application's only one"
        of[name].add_argument("name", nargs="?", metavar="NAME", help=text)
    of["remove"].add_argument("name", metavar="NAME", help="its name, or TEAM/NAME")
    for name in ("restore", "accept", "import", "upgrade", "password", "switch", "move", "remove"):
        of[name].add_argument("--yes", action="store_true", help="do not ask")
    of["connect"].set_defaults(command=())
    text = "default: the newest; after the loss of the folder or host, the newest saved state"
    of["restore"].add_argument("--backup", default="", metavar="BACKUP", help=text)
    text = "latest: the newest saved state; for PostgreSQL also a time, such as '2026-01-31 14:05:09+01'"
    of["restore"].add_argument("--at", default="", metavar="TIME", help=text)
    of["restore"].add_argument("--into", default="", metavar="NEW", help="create this database, and change no other")
    of["restore"].add_argument("--to", default="", metavar="HOST", help="default: the host that has the data")
    of["restore"].add_argument("--plan", action="store_true", help="only show what would happen")
    wait_option(of["restore"])
    of["export"].add_argument("--to", default="-", metavar="FILE", help="default: standard output")
    text = "a file, or the folder of pg_dump -Fd; default: standard input"
    of["import"].add_argument("--from", dest="source", default="-", metavar="FILE", help=text)
    text = "default: the newest; the present one only installs Debian's updates"
    of["upgrade"].add_argument("--to", default="", metavar="VERSION", help=text)
    of["upgrade"].add_argument("--patience", type=duration, default=3600, metavar="1h", help="undo it after this time")
    wait_option(of["upgrade"])
    of["move"].add_argument("--to", default="", metavar="HOST", help="default: a host with room that is not drained")
    of["move"].add_argument("--plan", action="store_true", help="only show what would happen")
    wait_option(of["move"])
    text = "without a primary: take the copy on this host, although it may lack rows"
    of["switch"].add_argument("--force", default="", metavar="HOST", help=text)
    of["build"].add_argument("image", metavar="ENGINE:VERSION", help="such as postgres:15, or postgres:17-from-15")
    of["build"].add_argument("--mirror", default="", metavar="URL", help="of Debian; URL-security must exist, too")


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Do one action."""
    from utopia.cli.shared import context

    if args.action in (_connect, _export, _import) and sys.platform == "win32":
        raise UsageError(f"`utopia {args.command_name}` needs Linux or macOS", "on Windows, run it in WSL")
    if "yes" in args and not (args.yes or screen.asks or vars(args).get("plan")):
        raise UsageError("there is no terminal to ask; nothing was changed", "run the same command with --yes")
    return int(args.action(args, screen, context.console(args)))


def _list(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.shared import context

    team = context.target(args).team
    found = console.get("/v1/databases", {"team": team})
    screen.json(found)
    rows = [
        (each["app"], each["title"], each["state"], _hosts(each), ", ".join(each["users"]) or "none")
        for each in found["databases"]
    ]
    if not rows:
        none = f"Found no databases of team {team}." if team else "Found no databases."
        screen.line(none + " Add `databases: {DATABASE_URL: postgres}` to utopia.yaml, and deploy.")
        return Exit.OK
    screen.lines(layout.table([("database", "server", "state", "host", "used by"), *rows]))
    for each in found["databases"]:
        if (health := each.get("health")) and (health["text"] or not health["probed"]):
            screen.warn(f"{each['app']}: {health['text'] or 'no commit is tried'}. Next: utopia why -a {each['app']}")
            for step in health.get("next", ()):
                screen.warn(f"{each['app']}: {step}")
    if not found["backups"]:
        screen.warn(f"{found['environment']} has no destination for backups")
    return Exit.OK


def _hosts(row: Json) -> str:
    return str(row.get("health", {}).get("pair", {}).get("text") or row["host"])


def _connect(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import streams

    return streams.connect(args, screen, _serving(args, screen, console))


def _backup(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    _chosen(args, screen, console)
    return backups.take(args, screen)


def _backup_list(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    _chosen(args, screen, console)
    return backups.show(args, screen)


def _restore(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import restore

    return restore.run(args, screen, console, _chosen(args, screen, console))


def _accept(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia_lib.console.client import app_path

    app = _chosen(args, screen, console)["app"]
    if not (args.yes or screen.confirm(f"Let {app} go on without its lost data? Its backups then expire as usual.")):
        raise DeclinedError
    answer = console.post(f"{app_path(app)}/data/accept", {})
    screen.json(answer)
    if answer["accepted"]:
        screen.line(f"{app} goes on without its lost data. Watch it: utopia status -w -a {app}")
    else:
        screen.line(f"{answer['host']} reports no lost data of {app}. Nothing was changed.")
    return Exit.OK


def _export(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import streams

    path = Path(args.to)
    if args.to == "-" and (args.json or sys.stdout.isatty()):
        raise UsageError("a dump needs a file or a pipe", "add --to FILE")
    if args.to != "-" and (not path.parent.is_dir() or (path.exists() and not path.is_file())):
        raise UsageError(f"--to {args.to}: expected a file in a folder that exists", "for a pipe, leave out --to")
    try:
        streams.export(screen, console, _serving(args, screen, console), args.to)
    except BrokenPipeError:
        return Exit.OUTPUT_LOST
    return Exit.OK


def _import(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import importing

    if args.source == "-" and sys.stdin.isatty():
        raise UsageError("there is no dump to import", "add --from FILE")
    row = _running(args, screen, console)
    importing.run(screen, console, row, args.source, asks=not args.yes)
    return Exit.OK


def _upgrade(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import changes

    if not 0 < args.patience <= 86400:
        raise UsageError("--patience: expected 1s to 24h")
    return changes.upgrade(args, screen, console, _running(args, screen, console))


def _password(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import password

    return password.run(screen, console, _running(args, screen, console), asks=not args.yes)


def _switch(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import switch

    return switch.run(args, screen, console, _running(args, screen, console))


def _move(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli import data

    _chosen(args, screen, console)
    args.name = ""
    return data._move(args, screen)


def _remove(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import changes

    return changes.remove(args, screen, console, _chosen(args, screen, console))


def _build(args: argparse.Namespace, screen: Screen, console: Console) -> int:
    from utopia.cli.database import image as database_image
    from utopia_lib.model.databases import server, tags

    known = tags.offered()
    if args.image not in known:
        raise UsageError(f"there is no image {args.image}", f"choose one of: {', '.join(known)}")
    if not re.fullmatch(r"(https?://[^\s@]+)?", args.mirror):
        raise UsageError("--mirror: expected a URL without a login, such as http://mirror.example.com/debian")
    engine, tag = args.image.split(":")
    image = database_image.pushed(screen, console, server.SHARED, engine, tag, mirror=args.mirror.rstrip("/"))
    screen.json({"image": image})
    screen.line(f"New databases and upgrades of all teams use {image.partition('@')[0]}.")
    return Exit.OK


def _chosen(args: argparse.Namespace, screen: Screen, console: Console) -> Json:
    """Return the database that the command is about, and make it the target."""
    from utopia.cli.database import choice
    from utopia.cli.shared import context

    row = choice.only(args, console)
    context.aim(args, screen, row["app"], by_file=not (args.app or "/" in (args.name or "")))
    return row


def _serving(args: argparse.Namespace, screen: Screen, console: Console) -> str:
    """Return the application that has the server. Of a pair, a standby could lack rows."""
    from utopia.cli.database import switch

    row = _running(args, screen, console)
    return switch.awaited(console, row)["app"] if row.get("standby") else str(row["app"])


def _running(args: argparse.Namespace, screen: Screen, console: Console) -> Json:
    row = _chosen(args, screen, console)
    steps = {"removed": "name it in `databases`, and deploy", "stopped": f"utopia scale 1 -a {row['app']}"}
    if row["state"] in steps:
        raise UtopiaError(f"{row['app']} is {row['state']}", Exit.INVALID, next_steps=[steps[row["state"]]])
    return row
