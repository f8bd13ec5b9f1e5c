"""`bootstrap rotate`: replace passwords, certificates, the CA and keys while everything runs."""

from __future__ import annotations

import argparse
import time
from dataclasses import asdict
from typing import TYPE_CHECKING

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.events import amount
from bootstrap.base.report import Report
from bootstrap.cli.shared import operation

if TYPE_CHECKING:
    from bootstrap.phases.execute import Outcome
    from bootstrap.topology.plan import Plan

HELP = "Replace passwords, certificates, the CA or keys while everything runs"
_DAY = 24 * 3600


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add what to rotate, and how far."""
    parser.add_argument(
        "what", nargs="*", metavar="NAME", help="a name of --list, or passwords, certificates, ca, keys or all"
    )
    parser.add_argument("--list", action="store_true", help="print what can be rotated, and its age")
    parser.add_argument(
        "--until",
        choices=["offer", "switch"],
        default="",
        help="pause after this stage, to hand out the new CA (offer) or new passwords (switch)",
    )
    operation.add_arguments(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Run the phases of the rotation. After a failure or a pause, the same command completes it."""
    from bootstrap.topology import config, plan

    if args.list == bool(args.what) or (args.list and (args.until or args.plan)):
        raise UsageError(
            "name what to rotate, or use --list alone", next_step="bootstrap rotate --list; bootstrap rotate all --plan"
        )
    made = plan.make(config.load(args.env))
    if args.list:
        return _list(made, report)
    from bootstrap.operations.rotation import steps
    from bootstrap.operations.run import run_operation
    from bootstrap.phases import Context
    from bootstrap.state import rotation

    record = rotation.read(made.env)
    names = steps.names_of(made, args.what, record)
    phases = steps.phases(made, args.what, record, args.until)
    if args.plan:
        return operation.show_plan(made.env, phases, report)
    outcome = run_operation(Context(made, report.progress), phases, report)
    return _show(made, args, names, outcome, report)


def _show(made: Plan, args: argparse.Namespace, names: tuple[str, ...], outcome: Outcome, report: Report) -> ExitStatus:
    from bootstrap.cli.shared import login
    from bootstrap.state import rotation, secrets_key
    from bootstrap.topology import backup

    stage, folder, words = rotation.read(made.env).stage, paths.state_path(made.env), " ".join(args.what)
    replaced = secrets_key.NAME in names and not outcome.errors and not args.until
    key = secrets_key.read(made.env).id if replaced else None
    done = f"paused in the stage {stage}" if args.until else f"replaced {words}"
    if names == (secrets_key.NAME,):
        done = f"the new key {key} protects {', '.join(note for each in outcome.phases for note in each.result.notes)}"
    failed = "the rotation is not complete"
    status = operation.show(outcome, report, done=done, failed=failed, key=key, names=names, stage=stage or None)
    if outcome.errors or names == (rotation.WIREGUARD_KEYS,):  # these keys are in no backup
        return status
    logged_out = made.pillar["console"] and {rotation.CA, login.PASSWORD} & set(names)
    if logged_out and (problem := login.ensure(made.cluster)):
        report.warning(f"`utopia` could not log in: {problem}. The next `bootstrap cluster` tries again.")
    if rotation.CA in names:
        report.line(f"Developers and other clients need the new {folder / 'ca' / 'ca.crt'}.")
    if args.until:
        report.line(f"Old values still work. To complete the rotation: `bootstrap rotate {words}`")
    elif made.cluster.with_role(backup.ROLE):
        report.line("Run `bootstrap backup` now: older backups have values that no longer work.")
    else:
        report.line(f"Back up {folder} now: older copies have values that no longer work.")
    return status


def _list(made: Plan, report: Report) -> ExitStatus:
    from bootstrap.operations.rotation import inventory
    from bootstrap.state import rotation

    items, record = list(inventory.of(made)), rotation.read(made.env)
    if report.as_json:
        report.json({"env": made.env, "stage": record.stage or None, "items": [asdict(item) for item in items]})
    rows = [
        (
            item.name,
            item.group,
            "missing" if item.since is None else amount(max(0, int((time.time() - item.since) // _DAY)), "day"),
            time.strftime("expires %Y-%m-%d", time.gmtime(item.expires)) if item.expires else item.note,
        )
        for item in items
    ]
    report.table(["name", "group", "age", "expiry, or effect of the switch"], rows)
    if record.stage:
        report.line(
            f"A rotation is in the stage {record.stage}. To complete it: `bootstrap rotate {' '.join(record.asked)}`"
        )
    return ExitStatus.OK
