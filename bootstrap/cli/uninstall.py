"""`bootstrap uninstall`: remove the platform from existing hosts, and return their owner's settings."""

from __future__ import annotations

import argparse
from collections.abc import Mapping, Sequence
from contextlib import closing
from typing import TYPE_CHECKING, Any

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.events import amount, brief
from bootstrap.base.report import Report
from bootstrap.cli.shared import guard as shared_guard
from bootstrap.cli.shared import operation

if TYPE_CHECKING:
    from bootstrap.operations.uninstall.context import Leaving
    from bootstrap.topology.plan import Phase

HELP = "Remove the platform from your own hosts; data and backups stay"
_PAGE = "operate/nodes.md#remove-the-platform"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.epilog = f"What goes and what stays: {paths.doc(_PAGE)}."
    operation.add_arguments(parser)
    parser.add_argument(
        "--delete-data", action="store_true", help="also delete the data of applications, databases and your own roles"
    )
    parser.add_argument("--delete-backups", action="store_true", help="also delete the backups in the hosts' folders")
    shared_guard.add_argument(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Run the phases. After a failure or an interruption, the same command continues."""
    from bootstrap.cli.shared import login
    from bootstrap.operations import uninstall
    from bootstrap.operations.run import run_operation
    from bootstrap.operations.uninstall import guard
    from bootstrap.operations.uninstall.context import Leaving
    from bootstrap.topology import config, plan

    made = plan.make(config.load(args.env))
    context = Leaving(made, report.progress, data=args.delete_data, backups=args.delete_backups)
    if not context.nodes:
        raise UsageError(
            f"{made.env} has only machines that we created, and uninstall is for existing hosts",
            next_step=f"bootstrap destroy --env {made.env}    deletes the machines, with all their data",
        )
    phases = uninstall.phases(made, data=args.delete_data, backups=args.delete_backups)
    if args.plan:
        return _show_plan(context, phases, report)
    action = f"removes the platform from {brief(context.nodes)}"
    shared_guard.ask(made.env, production=made.cluster.production, action=action, lines=_effects(args), given=args.yes)
    outcome = run_operation(context, phases, report, guard=lambda: guard.begin(context))
    folder = paths.state_path(made.env)
    for warning in context.warnings:
        report.warning(warning)
    if context.kept:
        _show_places(context.kept, report)
    if rows := [(node, what, why) for node, left in context.left.items() for what, why in left.items()]:
        report.table(["node", "also stays", "why"], rows)
    if not outcome.errors:
        login.forget(made.env)
        report.line(f"Keep {folder}: it has the password of the backups, and the keys for a restore.")
        report.line("Reboot the hosts to reset the kernel's settings.")
    return operation.show(
        outcome,
        report,
        done=f"removed from {amount(len(context.nodes), 'host')}",
        failed="the removal is not complete",
        kept=context.kept,
        left=context.left,
        warnings=context.warnings,
        state_folder=str(folder),
    )


def _effects(args: argparse.Namespace) -> list[str]:
    return [
        "all applications stop; their releases, secrets, images, logs and metrics are deleted",
        "the data of applications, databases and your own roles "
        + ("IS DELETED" if args.delete_data else "stays on the hosts"),
        "the backups in folders of the hosts " + ("ARE DELETED" if args.delete_backups else "stay"),
        "Docker restarts once, with your own containers",
    ]


def _show_plan(context: Leaving, phases: Sequence[Phase], report: Report) -> ExitStatus:
    """Print the phases, and what each host has. This only reads."""
    from bootstrap.operations.uninstall import guard
    from bootstrap.state import state_folder

    env = context.cluster.env
    state_folder.check(context.cluster)
    with closing(context):
        context.connect()
        context.survey()
    for node, found in context.found.items():
        guard.refuse_others(env, node, found)
    hosts = {node: {key: found[key] for key in ("units", "packages", "kept")} for node, found in context.found.items()}
    operation.show_plan(env, phases, report, hosts=hosts, dead=context.dead)
    for node, found in context.found.items():
        packages = f"{amount(len(found['packages']), 'package')} at most: {brief(found['packages'], 12)}"
        counts = f"{amount(len(found['units']), 'unit')} and {packages}" if found["found"] else "nothing of ours"
        report.line(f"{node}: {counts}")
    for node, why in context.dead.items():
        report.warning(f"{node} would be left out: {why}")
    if kept := {node: found["kept"] for node, found in context.found.items() if found["kept"]}:
        _show_places(kept, report)
    return ExitStatus.OK


def _show_places(kept: Mapping[str, Sequence[Mapping[str, Any]]], report: Report) -> None:
    rows = [
        (node, each["kind"], each["path"], _size(each["bytes"]), "IS DELETED" if each["deleted"] else "stays")
        for node, places in kept.items()
        for each in places
    ]
    report.table(["node", "what", "folder", "size", "result"], rows)
    for node, places in kept.items():
        for each in places:
            if names := each.get("applications"):
                report.line(f"{node}: {each['path']} has the data of {', '.join(names)}")


def _size(count: int | None) -> str:
    return "unknown" if count is None else f"{count / 2**20:,.1f} MiB"
