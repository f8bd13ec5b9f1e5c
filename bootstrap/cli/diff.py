"""`bootstrap diff`: show what `bootstrap cluster` would change and restart on each node."""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import closing
from typing import TYPE_CHECKING

from bootstrap.base.errors import ExitStatus
from bootstrap.base.events import amount
from bootstrap.base.report import Report
from bootstrap.cli.shared import operation
from utopia_lib.model.names import some

if TYPE_CHECKING:
    from bootstrap.operations.diff.changes import Drift

HELP = "Show what `cluster` would change and restart on each node"
NAMED = 8  # nodes in the heading of a group; --json has all
_STATES = {
    "differs": "with differences",
    "new": "new",
    "dead": "dead",
    "unchecked": "not compared",
    "same": "without differences",
    "untouched": "untouched and not compared",
}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    operation.add_nodes(parser, "compare only these nodes; also agent-[1:20] and 'edge-*'")
    parser.add_argument("--all", action="store_true", help="also compare the nodes that a change does not touch")


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Print the differences. Return status 22 if there are any."""
    from bootstrap.cli.shared import chosen_nodes, fresh
    from bootstrap.operations.diff import changes, survey
    from bootstrap.phases import Context, Options
    from bootstrap.state import pinned_values, state_folder
    from bootstrap.topology import config, plan

    cluster = config.load(args.env)
    left_out = chosen_nodes.left_out(cluster, args.node)
    state_folder.check(cluster)
    fresh.ensure(cluster, report)
    for warning in pinned_values.warnings(cluster):
        report.warning(warning)
    options = Options(changes_nodes=False, checks_all=args.all or args.node is not None)
    with closing(Context(plan.make(cluster), report.progress, options)) as context:
        drifts = survey.run(context, [node.name for node in cluster.nodes if node.name not in left_out])
    status, groups = status_of(drifts), changes.groups(drifts)
    if report.as_json:
        document = {"env": cluster.env, "status": int(status), "drift": status is ExitStatus.DRIFT}
        Report().json(document | {"groups": [group.as_json() for group in groups]})
        return status
    for group in groups:
        if group.drift.state != "same":
            report.heading(some(group.nodes, NAMED))
            for line in (*_lines(group.drift), ""):
                Report().line(line)  # without an environment, which would be added to commands in the files
    counts = Counter(drift.state for drift in drifts.values())
    parts = [f"{amount(counts[state], 'node')} {words}" for state, words in _STATES.items() if counts[state]]
    report.heading(f"{cluster.env}: {', '.join(parts)}")
    if counts["untouched"]:
        report.line("to compare all nodes: bootstrap diff --all")
    if counts["unchecked"]:
        report.line("next: correct what kept a node from being compared; then bootstrap diff")
    elif status is ExitStatus.DRIFT:
        report.line("next: bootstrap cluster")
    return status


def status_of(drifts: Mapping[str, Drift]) -> ExitStatus:
    """Return OK only if every node was compared and has no differences."""
    states = {drift.state for drift in drifts.values()}
    if states & {"differs", "new"}:
        return ExitStatus.DRIFT
    if "unchecked" in states:
        return ExitStatus.STATE
    return ExitStatus.UNREACHABLE if "dead" in states else ExitStatus.OK


def _lines(drift: Drift) -> Iterator[str]:
    if drift.state != "differs":
        yield f"  {_STATES[drift.state]}: {drift.detail or 'a run sets up everything'}"
    for change in drift.changes:
        yield f"  {change.kind:8}{change.name}" + (f": {change.detail}" if change.detail else "")
        yield from (f"{'':12}{line}" for line in change.lines)
