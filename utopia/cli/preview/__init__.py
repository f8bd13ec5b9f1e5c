"""Deploy a branch next to the application, list such previews, or end one."""

from __future__ import annotations

import argparse
import time
from pathlib import Path
from typing import TYPE_CHECKING, Any

from utopia.cli.shared.parser import all_option, image_options, wait_option, yes_option
from utopia.client.screen import layout
from utopia.client.screen.output import Screen
from utopia_lib.base.command_line import duration
from utopia_lib.base.errors import Exit, UsageError, UtopiaError

if TYPE_CHECKING:
    from utopia_lib.console.client import Console

HELP = "Deploy a copy with its own address and data, for some days"

Json = dict[str, Any]

_END_SECONDS = 300


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.add_argument("name", nargs="?", default="", metavar="NAME", help="any text, such as a branch or pr-12")
    other = parser.add_mutually_exclusive_group()
    other.add_argument("--list", action="store_true", help="show the previews of the team, or of all your teams")
    other.add_argument("--end", action="store_true", help="delete the preview now, with all its data")
    text = "delete it after this time; at most 30d"
    parser.add_argument("--for", dest="life", type=duration, metavar="7d", help=text)
    parser.add_argument("--team", default="", metavar="NAME", help="for --list and --end; default: that of the files")
    all_option(parser)
    image_options(parser)
    parser.add_argument("--why", default="", metavar="TEXT", help="the reason, for `utopia releases`")
    wait_option(parser)
    yes_option(parser)
    parser.add_argument("--timeout", type=duration, default=0, metavar="10m", help="stop watching after this time")
    text = "wait until the watch after the deployment is over; default: only without a terminal"
    parser.add_argument("--verdict", action=argparse.BooleanOptionalAction, help=text)
    parser.add_argument("--no-rollback", action="store_true", help="keep failing instances, to inspect them")


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Deploy, list or end."""
    from utopia.cli.preview import deploy
    from utopia.cli.shared import context
    from utopia_lib.model.definition.previews import name_of

    name = name_of(args.name) if args.name.strip() else ""
    if not (name or args.list):
        raise UsageError(
            "the preview needs a NAME; nothing was changed", "utopia preview pr-12", "utopia preview --list"
        )
    if args.team and not (args.list or args.end):
        raise UsageError("--team is only for --list and --end; nothing was changed", "set `team` in utopia.yaml")
    if args.end:
        context.agree(args, f"--team {args.team}", team=args.team)
        context.agree(args, name, preview=name)
    console = context.console(args)
    if args.end:
        return _end(screen, console, _teams(args) or [context.team(args)], name, args.timeout or _END_SECONDS)
    teams = _teams(args) if args.list else deploy.deploy(args, screen, name)
    _show(screen, _listed(console, teams, name), teams)
    return Exit.OK


def _teams(args: argparse.Namespace) -> list[str]:
    from utopia.cli.sets import reading
    from utopia.cli.shared import context

    if args.all and not args.team:
        return sorted({context.team(each) for each in reading.files(args)})
    return [context.team(args)] if args.team or args.app or Path(args.file).exists() else context.teams_of_set(args)


def _listed(console: Console, teams: list[str], name: str) -> list[Json]:
    answers = (console.get("/v1/previews", {"team": team, "preview": name}) for team in teams or [""])
    return [row for answer in answers for row in answer["previews"]]


def _show(screen: Screen, found: list[Json], teams: list[str]) -> None:
    from utopia_lib.model.rules.of_company import moment

    screen.json({"previews": found})
    if not found:
        whose = f" of team {', '.join(teams)}" if teams else ""
        screen.line(f"Found no previews{whose}. `utopia preview NAME` deploys one.")
    for each in found:
        rest = each["problem"] if each["state"] == "ending" else f"ends {moment(each['until'])}"
        facts = ", ".join(filter(None, (f"by {each['by']}", each["state"], rest)))
        screen.gap()
        screen.line(f"Preview {each['name']} of team {each['team']}: {facts}")
        if rows := [(app["app"], app["state"], app["url"]) for app in each["apps"]]:
            screen.lines(layout.indented(layout.table(rows)))


def _end(screen: Screen, console: Console, teams: list[str], name: str, seconds: float) -> int:
    """Wait until nothing is left. A missing preview is no error: it may expire before its pull request is closed."""
    ending = [team for team in teams if console.delete(f"/v1/previews/{team}/{name}")["existed"]]
    deadline = time.monotonic() + seconds
    while ending and (left := [each for each in _listed(console, ending, name) if each["state"] == "ending"]):
        if time.monotonic() > deadline:
            what = f"the preview {name} is not deleted yet; the platform continues"
            raise UtopiaError(what, Exit.CONTINUES, cause=left[0]["problem"], next_steps=["utopia preview --list"])
        time.sleep(1)
    screen.json({"preview": name, "deleted": bool(ending)})
    missing = f"Team {' or '.join(teams)} has no preview {name}."
    screen.line(f"Deleted the preview {name} with all its data." if ending else missing)
    return Exit.OK
