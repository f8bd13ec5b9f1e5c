"""Read the options that operations share, and print their phases and results."""

from __future__ import annotations

import argparse
import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

from bootstrap.base.errors import ExitStatus
from bootstrap.base.events import brief
from bootstrap.base.report import Report

if TYPE_CHECKING:
    from bootstrap.phases.execute import Outcome
    from bootstrap.topology.plan import Phase

_NAME = re.compile(r"/?[a-z0-9][a-z0-9.-]*(/[a-z0-9][a-z0-9.-]*)*")
_LONGEST = 255


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add `--plan`."""
    parser.add_argument("--plan", action="store_true", help="print the phases, and change nothing")


def add_names(parser: argparse._ActionsContainer, option: str, kind: str, text: str) -> None:
    """Add an option that takes a list with commas, and may be repeated."""
    parser.add_argument(option, action="extend", type=_names, default=[], metavar=f"{kind}[,{kind}]", help=text)


def add_nodes(parser: argparse.ArgumentParser, text: str) -> None:
    """Add `--node`. Without it, the value is None."""
    parser.add_argument("--node", action="extend", type=_names, metavar="NODE[,NODE]", help=text)


def add_downtime(parser: argparse.ArgumentParser) -> None:
    """Add `--accept-downtime`."""
    _add_accepted(
        parser,
        "--accept-downtime",
        "applications (TEAM/NAME) that may stop if they cannot move, and roles with a single member; "
        "mesos-agent means all applications",
    )


def add_data_loss(parser: argparse.ArgumentParser) -> None:
    """Add `--accept-data-loss`."""
    _add_accepted(parser, "--accept-data-loss", "whose last copy of data may leave: TEAM/NAME, or a role")


def _add_accepted(parser: argparse.ArgumentParser, option: str, text: str) -> None:
    parser.add_argument(
        option, type=_applications_or_roles, action="extend", default=[], metavar="NAME[,NAME]", help=text
    )


def _applications_or_roles(text: str) -> list[str]:
    names = text.split(",")
    if wrong := [name[:40] for name in names if len(name) > _LONGEST or not _NAME.fullmatch(name)]:
        raise argparse.ArgumentTypeError(f"not an application (TEAM/NAME) or a role: {', '.join(map(repr, wrong))}")
    return names


def _names(text: str) -> list[str]:
    return [name for name in text.split(",") if name]


def show_plan(env: str, phases: Sequence[Phase], report: Report, **more: object) -> ExitStatus:
    """Print the phases. `more`: other keys for `--json`."""
    if report.as_json:
        listed = [{**phase.as_json(), "summary": phase.summary} for phase in phases]
        report.json({"env": env, "phases": listed, **more})
    rows = [(phase.name, brief(phase.nodes), phase.summary) for phase in phases]
    report.table(["phase", "nodes", "what happens"], rows)
    return ExitStatus.OK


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
