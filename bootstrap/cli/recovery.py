"""`bootstrap recovery`: repair a damaged store, or decide on what a loss of ZooKeeper's data has left."""

from __future__ import annotations

import argparse
from dataclasses import asdict, replace
from typing import TYPE_CHECKING

from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.events import amount
from bootstrap.base.report import Report
from bootstrap.cli.shared import guard, operation

if TYPE_CHECKING:
    from bootstrap.health.recovery import Recovery
    from bootstrap.operations.recovery.steps import Order
    from bootstrap.topology.plan import Plan

HELP = "Repair a damaged store, or show a loss of ZooKeeper's data and the tasks that are newer than a backup"
STORES = ("zookeeper", "mesos-master", "elasticsearch", "prometheus", "registry")  # topology.stores loads slowly


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options. Without one, the command changes nothing."""
    what = parser.add_mutually_exclusive_group()
    what.add_argument(
        "--end-newer", nargs="*", action="extend", metavar="APP", help="end the newer tasks; with TEAM/NAME only those"
    )
    what.add_argument("--anew", action="store_true", help="give the lost data up, and go on without a backup")
    what.add_argument("--store", choices=STORES, help="read all files of this store, and repair it; a loss needs a yes")
    operation.add_arguments(parser)
    guard.add_argument(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Show the state, or change it after a question. Showing returns UNHEALTHY while someone must act."""
    from bootstrap.health import marathon
    from bootstrap.operations.recovery.steps import Order
    from bootstrap.phases.live import scheduler
    from bootstrap.state.secrets import Secrets
    from bootstrap.topology import config, plan

    made = plan.make(config.load(args.env))
    if getattr(args, "store", None):
        return _repair(args, made, report)
    if not scheduler.can_drain(made.cluster):
        cause = "only the provider utopia-scheduler of the role marathon compares its store with Mesos"
        raise UsageError(
            f"{made.env} cannot detect that ZooKeeper has lost its data", cause=cause, next_step="bootstrap status"
        )
    if marathon.SECRET not in Secrets(made.env).names():
        raise UsageError(f"{made.env} is not set up", next_step="bootstrap cluster")
    order = Order(made, report.progress)
    found = scheduler.read(order)
    if args.anew or args.end_newer is not None:
        return _decide(args, order, found, report)
    if report.as_json:
        report.json({"env": made.env, **asdict(found)})
    report.heading(f"{made.env}: {found.fact or 'ZooKeeper has its data, and knows every task'}")
    if found.is_lost:
        report.line("With a backup: `bootstrap restore --part zookeeper`")
        report.line("Without one: `bootstrap recovery --anew`")
    show_decisions(found, report)
    return ExitStatus.UNHEALTHY if found.fact else ExitStatus.OK


def show_decisions(found: Recovery, report: Report) -> None:
    """Print what a restore has left to people."""
    if found.newer:
        rows = [(task.app, "yes" if task.defined else "no", task.kind, task.host, task.id) for task in found.newer]
        report.table(["application", "in the backup", "kind", "host", "newer task"], rows)
        report.line("These tasks keep running. To keep an application, deploy it again: that replaces them one by one.")
        report.line("To end them: `bootstrap recovery --end-newer`")
    if found.interrupted:
        report.line(f"Deploy these again, because their deployment was not resumed: {', '.join(found.interrupted)}")
    if found.unreadable_secrets:
        report.line(f"No key opens these secrets, so set them again: {', '.join(found.unreadable_secrets)}")


def _repair(args: argparse.Namespace, made: Plan, report: Report) -> ExitStatus:
    from bootstrap.operations.stores import conducting
    from bootstrap.phases.execute import Outcome

    env, production = made.env, made.cluster.production
    guard.confirm(env, production=False, action="", given=args.yes)  # a wrong name also stops what loses nothing
    total = Outcome(env, 0.0, (), ())
    facts: dict[str, list[str]] = {"damage": [], "losses": []}
    for turn in conducting.turns(made, args.store, report):
        damage, way = [line for line in turn.damage if line not in facts["damage"]], turn.way
        facts = {"damage": [*facts["damage"], *damage], "losses": [*facts["losses"], *way.losses]}
        for line in (*damage, *(way.losses if args.plan or args.yes else ())):
            report.line(line)
        if args.plan:
            return operation.show_plan(env, way.phases, report, **facts)
        if way.losses:
            guard.ask(env, production=production, action=way.action, lines=way.losses, given=args.yes)
        last = turn.run()
        total = replace(last, seconds=total.seconds + last.seconds, phases=(*total.phases, *last.phases))
        if total.errors:
            break
    done = f"the store of {args.store} is intact"
    if total.phases:
        done += ", with the stated loss" if facts["losses"] else ", and nothing was lost"
    return operation.show(total, report, done=done, failed=f"the store of {args.store} is not repaired", **facts)


def _decide(args: argparse.Namespace, order: Order, found: Recovery, report: Report) -> ExitStatus:
    from bootstrap.operations.recovery import plans
    from bootstrap.operations.run import run_operation
    from bootstrap.phases.live import scheduler

    if args.anew:
        lines, phases = order.effects_of_anew(found), plans.anew(order.plan)
        action, done = "gives the data of ZooKeeper up", "started anew; `bootstrap cluster` deploys the sample again"
    else:
        lines, phases = order.choose_tasks(found, args.end_newer), plans.end(order.plan)
        count = amount(len(order.tasks), "newer task")
        action, done = f"ends {count}", f"ended {count}"
    if args.plan:
        return operation.show_plan(order.plan.env, phases, report)
    if lines:
        guard.ask(order.cluster.env, production=order.cluster.production, action=action, lines=lines, given=args.yes)
    outcome = run_operation(order, phases, report)
    left = None if outcome.errors else scheduler.read(order)
    status = operation.show(outcome, report, done=done, failed="not complete", recovery=left and asdict(left))
    if left:
        show_decisions(left, report)
    return status
