"""`bootstrap nodes`: list the machines and the addresses of the services."""

from __future__ import annotations

import argparse
from collections.abc import Mapping
from typing import TYPE_CHECKING

from bootstrap.base.errors import ExitStatus
from bootstrap.base.report import Report

if TYPE_CHECKING:
    from pathlib import Path

    from bootstrap.topology.model import Cluster, Page, Role
    from bootstrap.topology.plan import Plan

HELP = "List nodes, addresses, roles, and the addresses of the services"


def add_arguments(_parser: argparse.ArgumentParser) -> None:
    """Add no options."""


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Print the lists. Connect to nothing."""
    from bootstrap.topology import config, firewall, parts, plan

    made = plan.make(config.load(args.env))
    report.table(["node", "address", "roles"], [row[:3] for row in node_rows(made.cluster, {})])
    report.line()
    report.table(["what", "where", "login"], url_rows(made))
    if parts.existing(made.cluster).nodes or firewall.is_ssh_only(made.cluster):
        report.line()
        report.line("To open the services' pages on this computer, through SSH: bootstrap tunnel")
    if report.as_json:
        nodes = [{"name": n.name, "address": str(n.address), "roles": list(n.roles)} for n in made.cluster.nodes]
        urls = [{"what": what, "where": where, "login": login} for what, where, login in url_rows(made)]
        report.json({"env": made.env, "nodes": nodes, "urls": urls})
    return ExitStatus.OK


def node_rows(cluster: Cluster, changes: Mapping[str, int]) -> list[tuple[str, str, str, int]]:
    """Return a row per node: name, address, roles, changes."""
    return [
        (node.name, str(node.address), ", ".join(node.roles) or "base only", changes.get(node.name, 0))
        for node in cluster.nodes
    ]


def url_rows(plan: Plan) -> list[tuple[str, str, str]]:
    """Return the web pages and APIs with their addresses and the files with their logins."""
    from bootstrap.base import paths
    from bootstrap.smoke import sample

    secrets = paths.state_dir(plan.env) / "secrets"
    rows = []
    for role in plan.cluster.roles.values():
        for node in plan.cluster.with_role(role.name):
            rows += [
                (f"{role.name} ({node.name})", page.url(str(node.address)), _login(page, role, secrets))
                for page in role.pages
            ]
    hello = sample.url(plan.cluster) if any(phase.kind == "smoke" for phase in plan.phases) else ""
    return [*rows, ("the sample application", hello, "none")] if hello else rows


def _login(page: Page, role: Role, secrets: Path) -> str:
    """Return the login for a page, or "" if the provider has none."""
    return page.login(secrets) if page.secret in role.secrets else "none"
