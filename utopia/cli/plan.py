"""Show what a deployment would change."""

from __future__ import annotations

import argparse
import shlex

from utopia.cli._parser import all_option, from_option, image_options
from utopia.errors import Exit
from utopia.screen.output import Screen

HELP = "Show what `deploy` would change, and whether it fits. Change nothing"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    image_options(parser)
    from_option(parser)
    parser.add_argument("--overwrite", action="store_true", help="undo changes that were made outside `utopia`")
    parser.add_argument("--out", metavar="PLAN", help="save the plan for `utopia deploy --plan PLAN`")
    all_option(parser)


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Return NO_CAPACITY if it does not fit."""
    from utopia.cli import _context, _from_environment, _missing_keys, _plan_file, _request
    from utopia.cli._deployment import Deployment, check_capacity

    _from_environment.check(args)
    if getattr(args, "all", False):
        from utopia.cli import _set_deploy

        return _set_deploy.plan(args, screen)
    console = _context.console(args)
    text = _context.text(args)
    keys = _missing_keys.find(screen, console, text, args.file)
    request, app = _request.deploy(args, screen, console, text, _missing_keys.names(keys))
    deployment = Deployment(screen=screen, console=console, app=app.id)
    plan = deployment.plan(request)
    _missing_keys.announce(screen, keys)
    if plan["running"]:
        screen.line(f"{plan['running']['by']} is deploying release {plan['running']['release']}.")
    elif not plan["changed"]:
        screen.lines(["", "Nothing to change."])
    check_capacity(plan)
    if args.out:
        image = plan.get("image") or request.get("image", "")  # the tag may move until the plan is deployed
        _plan_file.write(args.out, app.id, {**request, "image": image, "base": plan["base"]})
        screen.lines(["", f"next: utopia deploy --plan {shlex.quote(args.out)}"])
    return Exit.OK
