"""Show the log lines of an application."""

from __future__ import annotations

import argparse

from utopia.client.screen.output import Screen
from utopia_lib.base.command_line import duration
from utopia_lib.base.errors import Exit

HELP = "Show the log lines of all instances, old and new"
_BATCH = 500  # lines of one write


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options. `-f` follows, as in other tools; the file is `--file`."""
    parser.add_argument("-f", "--follow", action="store_true", help="keep showing new lines, across deployments")
    parser.add_argument("--since", type=duration, metavar="1h", help="from this time on; default: the last 100 lines")
    parser.add_argument("--grep", default="", metavar="TEXT", help="show only lines with this text")
    parser.add_argument("--release", type=int, metavar="N", help="show only this release")
    parser.add_argument("--instance", default="", metavar="ID", help="show only this instance, for example 7f3a")
    parser.add_argument("--process", default="", metavar="NAME", help="show only this process, for example worker")


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Print lines of the application to standard output, and all others to standard error."""
    from utopia.cli.shared import context
    from utopia.client.console import log_lines
    from utopia.client.screen import reports
    from utopia_lib.console.client import app_path
    from utopia_lib.console.following import BACK, LOST

    console, app = context.console(args), context.app(args)
    query = {"since": args.since, "grep": args.grep, "release": args.release, "instance": args.instance}
    query |= {"process": args.process} if args.process else {}
    batch = _BATCH if args.since and not (args.follow or args.grep) else 1  # other lines can come slowly
    waiting: list[str] = []
    try:
        for document in log_lines.read(console, app_path(app, "logs"), {**query, "follow": int(args.follow)}):
            is_line = "text" in document and "event" not in document
            if is_line:
                screen.json(document)
                waiting.append(reports.log_line(document))
            if len(waiting) >= batch or not is_line:
                full, waiting = waiting, []
                screen.verbatim(full)
            if document is LOST:
                screen.remark("Connection lost. Reconnecting...")
            elif document is BACK:
                screen.remark("Connected again.")
            elif "note" in document:
                screen.remark(document["note"])
            elif "mark" in document or "event" in document:
                screen.remark(reports.log_event(document))
    finally:
        screen.verbatim(waiting)
    return Exit.OK
