"""Remove an application."""

from __future__ import annotations

import argparse
from typing import Any

from utopia.cli._parser import all_option, wait_option
from utopia.errors import UsageError
from utopia.screen.output import Screen

HELP = "Stop an application for good, and free its host names"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.add_argument("--yes", action="store_true", help="do not ask")
    wait_option(parser)
    all_option(parser)


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Return the result of the removal."""
    from utopia.cli import _context, _set_remove
    from utopia.cli._deployment import Deployment

    is_set = getattr(args, "all", False)
    if not (args.yes or screen.asks):
        raise UsageError("there is no terminal to ask; nothing was changed", f"utopia remove{' --all' * is_set} --yes")
    if is_set:
        return _set_remove.remove(args, screen)
    target = _context.target(args, needed=True)
    app, request = target.app, {"do": "remove"} | ({"file": _context.text(args)} if target.project else {})

    def agree(plan: dict[str, Any]) -> bool:
        if args.yes:
            return True
        return screen.confirm_name("Remove it?", app) if plan["production"] else screen.confirm("Remove it?")

    deployment = Deployment(screen=screen, console=_context.console(args), app=app, wait=args.wait)
    return deployment.run(request, agree=agree)
