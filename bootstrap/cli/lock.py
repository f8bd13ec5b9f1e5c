"""`bootstrap lock`: show who holds the environment's lock, or break it."""

from __future__ import annotations

import argparse
from contextlib import closing
from dataclasses import asdict

from bootstrap.base.errors import ExitStatus
from bootstrap.base.report import Report
from bootstrap.cli.shared import guard

HELP = "Show which run holds the environment, or stop that run"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.add_argument("--break", dest="breaks", action="store_true", help="free the lock; its holder stops")
    guard.add_argument(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Return status 15 if the lock is held afterwards."""
    from bootstrap.phases import Context, state_copy
    from bootstrap.ssh.lock import Holder
    from bootstrap.state import state_folder
    from bootstrap.topology import config, plan

    cluster = config.load(args.env)
    state_folder.check(cluster)
    with closing(Context(plan.make(cluster), report.progress)) as context:
        line = state_copy.on_admin(context, state_copy.PLACES.show())
        holder = Holder.parse(line) if line else None
        if holder and args.breaks:
            guard.confirm(cluster.env, production=cluster.production, action=f"stops {holder}", given=args.yes)
            state_copy.on_admin(context, state_copy.PLACES.break_(), Holder.this_run().line())
    held = holder is not None and not args.breaks
    if report.as_json:
        facts = {key: value for key, value in asdict(holder).items() if key != "token"} if holder else None
        report.json({"env": cluster.env, "held": held, "holder": facts})
    if holder is None:
        report.line(f"{cluster.env}: the lock is free")
    else:
        report.line(f"{cluster.env}: {'held by' if held else 'the lock is free; it was held by'} {holder}")
    return ExitStatus.BUSY if held else ExitStatus.OK
