"""`bootstrap status`: show the state of every role, the problems, and the next command."""

from __future__ import annotations

import argparse
import shutil
import sys
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from bootstrap import __version__
from bootstrap.base import hints
from bootstrap.base.errors import ExitStatus
from bootstrap.base.events import amount
from bootstrap.base.report import Report

if TYPE_CHECKING:
    from bootstrap.health import Health
    from bootstrap.health.status import Status

HELP = "Show what runs, what is wrong, and the next command"
ROWS_PER_ROLE = 8  # more healthy nodes of one role than this become one row
PROBLEMS = 12  # printed problems; --json has all


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options."""
    parser.add_argument("--all", action="store_true", help="show a row for every role of every node")


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Print the state. Return status 14 if there is a problem."""
    from bootstrap.cli.shared import fresh
    from bootstrap.health import overview, status
    from bootstrap.health.older import without_login
    from bootstrap.health.reminders import SET_ASIDE
    from bootstrap.operations import address
    from bootstrap.topology import config

    cluster = config.load(args.env)
    without_login.log_in_or_go_direct(cluster)
    address.follow(cluster)
    fresh.ensure(cluster, report)
    found = status.ask(cluster)
    every = args.all
    if report.as_json:
        report.json(found.as_json())
    elif found.uninstalled and not every:
        report.line(overview.verdict(found))
    elif sys.stdout.isatty() and not every:
        for line in screen(found, *shutil.get_terminal_size(), env=report.env):
            Report().line(line)  # without an environment: the commands are complete, and may span two lines
    else:
        report.table(["role", "node", "state", "detail"], rows(found.found, fold=not every))
        report.line()
        if found.metrics.line:
            report.line(found.metrics.line)
        for notice in found.notices if every else found.brief_notices:
            step = (
                notice.next_step and f"; {'next' if notice.kind != SET_ASIDE else 'to delete it'}: {notice.next_step}"
            )
            report.line(f"{notice.kind}: {notice.text}{step}")
        _release(found, report)
        _problems(found, report)
        report.line(overview.verdict(found))
    return found.exit_status


def screen(found: Status, columns: int, lines: int, *, env: str = "") -> list[str]:
    """Return what a terminal of this size shows."""
    from bootstrap.health import groups, overview
    from bootstrap.health.reminders import SET_ASIDE

    remarks = [line for line in [_release_line(found)] if line]
    steps = next_steps(group.first for group in groups.of(found.problems))
    # Set-aside data may be the only copy, so its deletion is never the step to take next.
    steps = steps or [each.next_step for each in found.brief_notices if each.next_step and each.kind != SET_ASIDE][:1]
    ending = [*(f"next: {step}" for step in steps), overview.verdict(found)]
    return overview.Overview(found, columns, lines, lambda text: hints.with_env(text, env)).lines(remarks, ending)


def rows(found: Sequence[Health], *, fold: bool = True) -> list[tuple[str, str, str, str]]:
    """Return a row per finding. With `fold`, many healthy nodes of one role become one row."""
    table: list[tuple[str, str, str, str]] = []
    for role in dict.fromkeys(entry.role for entry in found):
        entries = [entry for entry in found if entry.role == role]
        well = [entry for entry in entries if entry.node and entry.state in ("ok", "unasked")]
        folded = well if fold and len(well) > ROWS_PER_ROLE else []
        hidden = set(folded)
        table += [
            (role, entry.node or "(all)", entry.state, entry.detail)
            for entry in sorted(entries, key=lambda entry: bool(entry.node))
            if entry not in hidden
        ]
        if folded:
            table.append((role, f"{len(folded)} nodes", folded[0].state, ""))
    return table


def _release(found: Status, report: Report) -> None:
    """Print the release, an unfinished upgrade, and each opening with both choices."""
    import yaml

    if line := _release_line(found):
        report.line(line)
    for opening in found.openings:
        report.line(f"open: {opening.what}")
        for purpose, settings in (("to close it", opening.settings), ("to keep it", opening.keeping)):
            for component, values in settings.items():
                text = yaml.safe_dump(values, default_flow_style=True, width=200).strip()
                report.line(f"    {component}: {text}  # {purpose}")
    if found.openings:
        report.line("Merge your choices into `settings` of cluster.yaml, and run `bootstrap cluster`.")


def _release_line(found: Status) -> str:
    record = found.release
    if record and record.upgrade_from:
        state = "is not complete" if record.previous else "has not begun"
        step = "" if found.is_locked else ": bootstrap cluster"
        return f"warning: the upgrade from {record.upgrade_from} to {__version__} {state}{step}"
    return f"release {record.release}" if record else ""


def _problems(found: Status, report: Report) -> None:
    problems = found.problems
    if not problems or found.uninstalled:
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
