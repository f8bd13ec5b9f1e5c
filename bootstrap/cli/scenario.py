"""`bootstrap scenario`: write a Molecule scenario into the operator's folder."""

from __future__ import annotations

import argparse

from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.report import Report

HELP = "Write a Molecule scenario for a role, formula or state of your own"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the name, and the option for Molecule."""
    either = parser.add_mutually_exclusive_group()
    either.add_argument("name", nargs="?", metavar="NAME", help="a state, or a role or formula of the environment")
    either.add_argument("--playbooks", action="store_true", help="only print the folder that scenarios import from")


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Write the files. No environment is changed."""
    from bootstrap.topology import config, own_scenario

    if args.playbooks:
        report.line(str(own_scenario.PLAYBOOKS))
        if report.as_json:
            report.json({"playbooks": str(own_scenario.PLAYBOOKS)})
        return ExitStatus.OK
    cluster = config.load(args.env)
    site, roles = config.own_folders(cluster.path)[0], [role.name for role in cluster.own_roles]
    entries = {name: each for each in cluster.after_roles for name in (each.name, each.component)}
    if args.name in roles:
        files = own_scenario.of_role(site, args.name, cluster.roles, cluster.settings)
    elif args.name in entries:
        files = own_scenario.of_entry(site, entries[args.name], cluster)
    elif not (files := own_scenario.of_unused_state(site, args.name or "", cluster.roles)):
        raise UsageError(
            f"environment {cluster.env} has no own role, formula or state {args.name or 'without a name'}",
            lines=[f"there is: {', '.join([*roles, *(each.component for each in cluster.after_roles)]) or 'none'}"],
            next_step="name one of them or a state in states/, or add the role or formula to cluster.yaml first",
        )
    written = own_scenario.write(files)
    for path in written:
        report.line(f"wrote {path.relative_to(site)}")
    name = config.load(str(written[0])).env.removeprefix("molecule-")  # it may need files that only `cluster` has
    report.line(f"Next: molecule test -s {name}. See {paths.doc('operate/testing.md')}")
    if report.as_json:
        report.json({"scenario": name, "files": [str(path) for path in written]})
    return ExitStatus.OK
