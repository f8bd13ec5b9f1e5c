"""`bootstrap upgrade`: install Debian's updates node by node, and refresh the base image."""

from __future__ import annotations

import argparse
import re

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.base.events import amount
from bootstrap.base.report import Report
from bootstrap.cli.shared import operation

HELP = "Install Debian's updates node by node (not a new release of Utopia)"
NEW_IMAGE = "base/debian has new packages. Applications get them only with a new build: run `utopia deploy` for each"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.epilog = f"For a new release of Utopia, run `bootstrap cluster`: see {paths.doc('operate/upgrade.md')}."
    operation.add_arguments(parser)
    operation.add_nodes(parser, "only these nodes")
    operation.add_downtime(parser)
    parser.add_argument("--at-once", type=_share, default="10%", metavar="N|N%", help="agents per batch (10%%)")
    parser.add_argument("--keep-image", action="store_true", help="do not refresh the image base/debian")


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Run the phases. After a failure or an interruption, the same command continues."""
    from bootstrap.cli.shared import chosen_nodes
    from bootstrap.operations import updates
    from bootstrap.operations.run import run_operation
    from bootstrap.operations.updates.check import Updating
    from bootstrap.topology import config, plan

    made = plan.make(config.load(args.env))
    absent = chosen_nodes.left_out(made.cluster, args.node)
    phases = updates.phases(made, absent=absent, image=not args.keep_image)
    if args.plan:
        return operation.show_plan(made.env, phases, report)
    context = Updating(made, report.progress, absent=absent, accepted=args.accept_downtime, at_once=args.at_once)
    outcome = run_operation(context, phases, report)
    if context.new_image:
        report.line(NEW_IMAGE)
    reboots = sum(bool(each["rebooted"]) for each in context.done.values())
    counts = f"{amount(len(context.done), 'node')} updated, {reboots} rebooted"
    return operation.show(
        outcome,
        report,
        done=f"{counts}, {amount(outcome.changes, 'change')}",
        failed=f"the upgrade is not complete: {counts}",
        updated=context.done,
        new_base_image=context.new_image,
    )


def _share(text: str) -> str:
    if not re.fullmatch(r"[1-9][0-9]{0,3}|([1-9][0-9]?|100)%", text):
        raise argparse.ArgumentTypeError(f"expected a number of agents such as 5, or a share such as 10%, found {text}")
    return text
