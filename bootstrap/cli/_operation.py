"""Print or run an operation: a list of phases that changes an environment which is already set up."""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from contextlib import closing
from dataclasses import replace
from typing import TYPE_CHECKING

from bootstrap.base.errors import ExitStatus, ReleaseError
from bootstrap.base.report import Report

if TYPE_CHECKING:
    from bootstrap.phases import Context
    from bootstrap.phases.execute import Outcome
    from bootstrap.topology.plan import Phase, Plan


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add `--plan`."""
    parser.add_argument("--plan", action="store_true", help="print the phases, and change nothing")


def show_plan(plan: Plan, phases: Sequence[Phase], report: Report, **more: object) -> ExitStatus:
    """Print the phases. `more`: other keys for `--json`."""
    from bootstrap.cli.plan import brief

    if report.as_json:
        listed = [{**phase.as_json(), "summary": phase.summary} for phase in phases]
        report.json({"env": plan.env, "phases": listed, **more})
    rows = [(phase.name, brief(phase.nodes), phase.summary) for phase in phases]
    report.table(["phase", "nodes", "what happens"], rows)
    return ExitStatus.OK


def run(context: Context, phases: Sequence[Phase], report: Report) -> Outcome:
    """Run the phases under the environment's lock. After a failure, the same command completes them."""
    from bootstrap.base import paths
    from bootstrap.cli import _address
    from bootstrap.cli.cluster import LOG
    from bootstrap.phases import custody, pinned, state_copy, upgrade
    from bootstrap.phases.execute import exclusive, execute
    from bootstrap.state import state_folder
    from bootstrap.state.journal import Journal

    plan = context.plan
    _require_this_release(plan)
    folder = paths.state_dir(plan.env)
    with exclusive(folder), closing(context):
        state_folder.check(plan.cluster)
        _address.follow(plan.cluster)
        has_admin = state_copy.admin_of(plan.cluster) not in context.absent  # else a phase replaces it
        if context.changes_nodes and not has_admin:
            pinned.check_without_lock(context)
        with custody.held(context, report.warning, now=has_admin):
            if has_admin:
                upgrade.compare(context)
                if context.changes_nodes:
                    pinned.check(context)
            with report.run(plan.env, len(phases), folder / LOG):
                return execute(replace(plan, phases=tuple(phases)), phases, context, Journal(folder))


def show(outcome: Outcome, report: Report, *, done: str, failed: str, **more: object) -> ExitStatus:
    """Print errors, warnings and the result, which is `done` or `failed`. `more`: other keys for `--json`."""
    from bootstrap.base.board import clock

    if report.as_json:
        report.json({**outcome.as_json(), **more})
        return outcome.status
    for error in outcome.errors:
        report.error(error)
    for phase in outcome.phases:
        for warning in phase.result.warnings:
            report.warning(warning.removeprefix("warning: "))  # findings name their severity
    report.heading(f"{outcome.env}: {failed if outcome.errors else f'{done}, after {clock(outcome.seconds)}'}")
    return outcome.status


def _require_this_release(plan: Plan) -> None:
    from bootstrap.topology import release_record

    record = release_record.read(plan.env)
    if record is None or record.upgrade_from:
        state = "is not set up" if record is None else f"may still run release {record.upgrade_from}"
        raise ReleaseError(f"{plan.env} {state}; nothing was changed", next_step="bootstrap cluster")
