"""`bootstrap firewall`: list the ports that must be open."""

from __future__ import annotations

import argparse

from bootstrap.base.errors import ExitStatus
from bootstrap.base.report import Report

HELP = "List the ports that must be open, and for which callers"


def add_arguments(_parser: argparse.ArgumentParser) -> None:
    """Add no options."""


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Print the list. Connect to nothing."""
    from bootstrap.topology import config, firewall

    cluster = config.load(args.env)
    found = (*firewall.of(cluster), *firewall.protocols(cluster))
    report.table(
        ["to nodes with role", "port", "what", "from"],
        [(rule.role, f"{rule.ports}/{rule.protocol}", rule.what, ", ".join(rule.callers)) for rule in found],
    )
    if firewall.is_ssh_only(cluster):
        report.line("This computer needs only SSH. At other ports, `operator` means the setting firewall.operators.")
    if report.as_json:
        report.json({"env": cluster.env, "rules": [rule.as_json(cluster) for rule in found]})
    return ExitStatus.OK
