"""`bootstrap node`: drain, resume, reboot, remove or replace nodes while everything runs."""

from __future__ import annotations

import argparse
from contextlib import closing
from dataclasses import replace

from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.events import brief
from bootstrap.base.report import Report
from bootstrap.cli.shared import guard, operation

HELP = "Drain, resume, reboot, remove or replace nodes"
_DONE = {"drain": "drained", "resume": "resumed", "reboot": "rebooted", "remove": "removed", "replace": "replaced"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the action, the nodes and what the operator accepts."""
    parser.add_argument(
        "action",
        choices=list(_DONE),
        help="drain: move the instances of agents elsewhere; resume: let them get tasks again; reboot: one after "
        "another; remove: take out of the platform and of cluster.yaml; replace: set up a new machine under the name",
    )
    parser.add_argument("nodes", nargs="+", metavar="NODE", help="a name, or a range such as 'agent-[1:5]'")
    text = "with replace: the name or address of the new machine, which is written into cluster.yaml"
    parser.add_argument("--address", default="", metavar="HOST", help=text)
    text = "with replace: the fingerprint of the new machine, so that no one has to confirm it"
    parser.add_argument("--host-key", default="", metavar="SHA256:...", help=text)
    operation.add_arguments(parser)
    operation.add_downtime(parser)
    operation.add_data_loss(parser)
    guard.add_argument(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Run the phases of the action. After a failure, the same command completes it."""
    from bootstrap.cli.shared import chosen_nodes, fresh
    from bootstrap.operations import new_hosts
    from bootstrap.operations.node import new_machine, start
    from bootstrap.operations.node.order import DESTRUCTIVE, Operation
    from bootstrap.phases import Context
    from bootstrap.phases.live import last_copies
    from bootstrap.topology import config

    cluster = config.load(args.env)
    if not args.plan:
        fresh.ensure(cluster, report)  # another operator may have begun this
    destroys = args.action in DESTRUCTIVE
    if args.accept_data_loss and not destroys:
        raise UsageError(f"{args.action} loses no data", next_step="leave out --accept-data-loss")
    if (args.address or args.host_key) and args.action != "replace":
        raise UsageError(f"{args.action} needs no new machine", next_step="leave out --address and --host-key")
    nodes = chosen_nodes.named(args.nodes, start.candidates(cluster, args.action), "these nodes are not known")
    cluster, edit = new_machine.prepare(cluster, nodes, args.address, args.host_key)
    order = start.order(cluster, args.action, nodes, accepted=args.accept_downtime, lost=args.accept_data_loss)
    context = Operation(order, report.progress)
    phases = start.remaining(context)
    if args.plan:
        return operation.show_plan(cluster.env, phases, report)
    action = f"{args.action}s {brief(nodes)}, with the data there"
    guard.confirm(cluster.env, production=cluster.production and destroys, action=action, given=args.yes)
    if args.action == "replace":
        if edit:
            edit.write()
            report.warning(f"{edit.path} now has the new machine: commit it")
        order = replace(order, after=new_hosts.record(cluster, report, replaced=nodes))
        context = Operation(order, report.progress)
        phases = start.remaining(context)
    outcome = start.run(context, phases, report)
    done = f"{_DONE[args.action]} {brief(nodes)}"
    finished = not outcome.skipped and not any(phase.error for phase in outcome.phases)
    if finished and context.order.lost:
        with closing(Context(context.plan, report.progress)) as after:
            for line in last_copies.afterwards(after, context.order.lost):
                report.warning(line)
    failed = f"{done}, but other nodes are dead" if finished else f"not {done}"
    return operation.show(outcome, report, done=done, failed=failed, action=args.action, nodes=list(nodes))
