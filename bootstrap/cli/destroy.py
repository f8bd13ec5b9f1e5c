"""`bootstrap destroy`: remove the machines that we created, by their label, and nothing else."""

from __future__ import annotations

import argparse
from collections.abc import Callable

from bootstrap.base.errors import ExitStatus, InvalidTopologyError, UsageError
from bootstrap.base.events import amount
from bootstrap.base.report import Report
from bootstrap.cli.shared import guard

HELP = "Remove the machines and networks that we created for an environment"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options. Keys and secrets stay by default."""
    parser.add_argument("--node", metavar="NODE", help="only this machine; the next `cluster` creates it again")
    parser.add_argument("--state", action="store_true", help="also remove keys, secrets, CA and journal")
    guard.add_argument(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Remove machines. Existing machines (driver ssh) are never touched."""
    import shutil

    from bootstrap.base import paths
    from bootstrap.cli.shared import login
    from bootstrap.operations import ending
    from bootstrap.phases.execute import exclusive
    from bootstrap.ssh import config as ssh_config

    env, remove = _target(args, report)
    folder = paths.state_dir(env)
    with exclusive(folder):
        ssh_config.close_masters(env)
        removed = remove()
        if not args.node:
            shutil.rmtree(ssh_config.control_folder(env), ignore_errors=True)
            ending.forget(env)
            login.forget(env)
        if args.state:
            shutil.rmtree(folder)
    for name in removed:
        report.line(f"removed {name}")
    if report.as_json:
        report.json({"env": env, "removed": list(removed)})
    report.line(f"{env}: {len(removed)} removed")
    return ExitStatus.OK


def _target(args: argparse.Namespace, report: Report) -> tuple[str, Callable[[], tuple[str, ...]]]:
    """Return the environment's name and a function that removes its machines. Also works with invalid files."""
    from bootstrap import drivers
    from bootstrap.drivers import docker, qemu
    from bootstrap.phases import custody
    from bootstrap.state import state_folder
    from bootstrap.topology import config, parts

    try:
        cluster = config.load(args.env)
    except InvalidTopologyError as error:
        path = config.locate(args.env)
        env = path.resolve().parent.name
        state_folder.check_file(env, path)
        _confirm(env, guard.is_production_file(path), args)
        report.line(f"{error.what}: going by the label utopia.env={env} alone")
        return env, lambda: (*qemu.destroy(env, args.node), *docker.destroy(env, args.node))
    state_folder.check(cluster)
    if args.node and args.node not in {node.name for node in cluster.nodes}:
        raise UsageError(f"there is no node '{args.node}'", next_step=f"bootstrap nodes --env {args.env}")
    existing = [node.name for node in parts.existing(cluster).nodes]
    if args.node in existing:
        raise UsageError(
            f"{args.node} is an existing host, and destroy removes only machines that we created",
            next_step=f"bootstrap node remove {args.node}",
        )
    _confirm(cluster.env, cluster.production, args)
    if existing and not args.node:
        hosts = amount(len(existing), "existing host")
        report.warning(f"the platform keeps running on {hosts}; to remove it there: bootstrap uninstall")

    def remove() -> tuple[str, ...]:
        with custody.where_possible(cluster, report.warning):
            return drivers.get(cluster).destroy(args.node)

    return cluster.env, remove


def _confirm(env: str, production: bool, args: argparse.Namespace) -> None:
    what = f"removes the machine of {args.node}" if args.node else "removes its machines"
    state = ", its CA, keys, secrets and journal" if args.state else ""
    guard.confirm(env, production=production, action=f"{what}{state}", given=args.yes)
