"""`bootstrap ssh NODE [-- command]`: start OpenSSH with the environment's key, host keys and addresses."""

from __future__ import annotations

import argparse
import sys

from bootstrap.base.errors import ExitStatus
from bootstrap.base.report import Report

HELP = "Open a shell on a node, or run one command there"
# Messages and alerts suggest these without sudo, which a host with a login for root often lacks.
_FOR_ROOT = ("journalctl", "systemctl", "docker", "du", "cat", "rm")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the node and the command."""
    parser.add_argument("node", metavar="NODE")
    parser.add_argument("remote", nargs="*", metavar="COMMAND", help="after --; as with ssh, a shell there reads it")


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Replace this process by ssh. Its exit status is that of the command."""
    import os

    from bootstrap.base import temporary
    from bootstrap.base.errors import UsageError
    from bootstrap.salt import whose_machines
    from bootstrap.ssh import config as ssh_config
    from bootstrap.topology import config

    cluster = config.load(args.env)
    names = [node.name for node in cluster.nodes]
    if args.node not in names:
        raise UsageError(f"there is no node '{args.node}' in '{cluster.env}'", next_step=f"one of: {', '.join(names)}")
    whose_machines.refuse(cluster)
    path = ssh_config.path_of(cluster.env)
    if not path.exists():
        raise UsageError(
            f"environment '{cluster.env}' has no machines yet", next_step=f"bootstrap cluster --env {args.env}"
        )
    program, user = " ".join(args.remote).partition(" ")[0], ssh_config.user_of(cluster.env, args.node)
    if program in _FOR_ROOT and user not in ("root", "") and sys.stderr.isatty():
        report.warning(f"you log in as {user}: if {program} shows too little or is refused, put sudo before it")
    ssh_config.control_folder(cluster.env)  # someone may have removed it
    temporary.end()
    os.execvp("ssh", ["ssh", "-F", str(path), args.node, "--", *args.remote])  # noqa: S606
