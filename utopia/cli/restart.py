"""Restart an application without downtime."""

from __future__ import annotations

import argparse

from utopia.cli.shared.parser import wait_option, yes_option
from utopia.client.screen.output import Screen

HELP = "Replace the instances, as a deployment does; changed secrets go live"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.add_argument("--process", default="", metavar="NAME", help="restart only this process, for example worker")
    parser.add_argument("--why", default="", metavar="TEXT", help="the reason, for the audit trail and a new release")
    wait_option(parser)
    yes_option(parser)
    text = "with changed secrets, wait until the watch is over; default: only without a terminal"
    parser.add_argument("--verdict", action=argparse.BooleanOptionalAction, help=text)


def run(args: argparse.Namespace, screen: Screen) -> int:
    """Return the result of the change."""
    from utopia.cli.deploy.deployment import Deployment
    from utopia.cli.shared import context

    deployment = Deployment(
        screen=screen,
        console=context.console(args),
        app=context.app(args),
        wait=args.wait,
        verdict=args.verdict,
        yes=args.yes,
    )
    given = {"process": args.process, "why": args.why}
    return deployment.run({"do": "restart", **{name: value for name, value in given.items() if value}})
