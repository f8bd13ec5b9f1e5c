"""`bootstrap status`: show the state of every role, the problems, and the next command."""

from __future__ import annotations

import argparse
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from bootstrap import __version__
from bootstrap.base.errors import ExitStatus
from bootstrap.base.events import amount
from bootstrap.base.report import Report

if TYPE_CHECKING:
    from bootstrap.health import Health
    from bootstrap.health.status import Status

HELP = "Show what runs, what is wrong, and the next command"
ROWS_PER_ROLE = 8  # more healthy nodes of one role than this become one row
PROBLEMS = 12  # printed problems; --json has all


def add_arguments(_parser: argparse.ArgumentParser) -> None:
    """Add no options."""


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Print the state. Return status 14 if there is a problem."""
    from bootstrap.cli import _address
    from bootstrap.health import status
    from bootstrap.topology import config

    cluster = config.load(args.env)
    _address.follow(cluster)
    found = status.ask(cluster)
    if report.as_json:
        report.json(found.as_json())
    else:
        report.table(["role", "node", "state", "detail"], rows(found.found))
        report.line()
        if found.metrics.line:
            report.line(found.metrics.line)
        _release(found, report)
        _verdict(found, report)
    return found.exit_status


def rows(found: Sequence[Health]) -> list[tuple[str, str, str, str]]:
    """Return a row per finding. Many healthy nodes of one role become one row."""
    table: list[tuple[str, str, str, str]] = []
    for role in dict.fromkeys(entry.role for entry in found):
        entries = [entry for entry in found if entry.role == role]
        well = [entry for entry in entries if entry.node and entry.state in ("ok", "unasked")]
        folded = well if len(well) > ROWS_PER_ROLE else []
        table += [
            (role, entry.node or "(all)", entry.state, entry.detail)
            for entry in sorted(entries, key=lambda entry: bool(entry.node))
            if entry not in folded
        ]
        if folded:
            table.append((role, f"{len(folded)} nodes", folded[0].state, ""))
    return table


def _release(found: Status, report: Report) -> None:
    """Print the release, an unfinished upgrade, and each opening with the settings that close it."""
    import yaml

    record = found.release
    if record and record.upgrade_from:
        state = "is not complete" if record.previous else "has not begun"
        report.line(f"warning: the upgrade from {record.upgrade_from} to {__version__} {state}: bootstrap cluster")
    elif record:
        report.line(f"release {record.release}")
    for opening in found.openings:
        report.line(f"warning: {opening.what}. These settings close it:")
        for component, values in opening.settings.items():
            report.line(f"    {component}: {yaml.safe_dump(values, default_flow_style=True, width=200).strip()}")
    if found.openings:
        report.line("Merge the settings into `settings` of cluster.yaml when nothing depends on the opening.")


def _verdict(found: Status, report: Report) -> None:
    problems = found.problems
    if not problems:
        report.line(f"{found.env}: healthy ({found.seconds:.1f} s)")
        return
    report.heading(f"{found.env}: {amount(len(problems), 'problem')}")
    for entry in problems[:PROBLEMS]:
        report.line(f"  {entry.node or entry.role}: {entry.detail} ({entry.role})")
    if len(problems) > PROBLEMS:
        report.line(f"  and {len(problems) - PROBLEMS} more: --json has all")
    for step in next_steps(problems):
        report.line(f"next: {step}")


def next_steps(problems: Iterable[Health]) -> list[str]:
    """Return at most three commands, those for causes first."""
    return list(dict.fromkeys(entry.next_step for entry in problems if entry.next_step))[:3]
