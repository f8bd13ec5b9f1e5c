"""`bootstrap state fetch|send`: get a state folder from the admin node, or give it this one."""

from __future__ import annotations

import argparse
from contextlib import closing, suppress
from typing import TYPE_CHECKING

from bootstrap.base.errors import ExitStatus, PreflightError, UsageError
from bootstrap.base.report import Report
from bootstrap.cli.shared import guard

if TYPE_CHECKING:
    from bootstrap.phases import Context

HELP = "Get the state folder from the admin node, or replace its copy"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the direction and the options."""
    parser.add_argument(
        "what", nargs="?", default="fetch", choices=["fetch", "send"], help="from the admin node, or to it"
    )
    parser.add_argument("--replace", action="store_true", help="fetch also into a folder with other keys")
    guard.add_argument(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Copy the shared files. No service changes."""
    from bootstrap.base import paths
    from bootstrap.phases import Context
    from bootstrap.phases.execute import exclusive
    from bootstrap.state import shared_files, state_folder
    from bootstrap.topology import config, plan

    if args.replace and args.what != "fetch":
        raise UsageError("--replace is an option of fetch", next_step="bootstrap state send")
    cluster = config.load(args.env)
    folder = paths.state_dir(cluster.env)
    with exclusive(folder), closing(Context(plan.make(cluster), report.progress)) as context:
        state_folder.check(cluster)
        if args.what == "fetch":
            _fetch(context, report, replace=args.replace)
        else:
            action = "makes this state folder the true one, with all its passwords"
            guard.confirm(cluster.env, production=cluster.production, action=action, given=args.yes)
            _send(context)
    seen = shared_files.base(cluster.env)
    if report.as_json:
        report.json({"env": cluster.env, "folder": str(folder), "revision": seen.revision, "files": len(seen.sums)})
    report.line(f"{cluster.env}: {folder} has revision {seen.revision}, with {len(seen.sums)} shared files")
    if args.what == "send":
        report.line("No service was changed. `bootstrap cluster` applies files that you have edited.")
    return ExitStatus.OK


def _fetch(context: Context, report: Report, *, replace: bool) -> None:
    from bootstrap.phases import state_copy, upgrade
    from bootstrap.ssh import packet_filter
    from bootstrap.state import shared_files, state_folder

    cluster = context.cluster
    _meet_admin(context)
    true = state_copy.read(context)
    if true is None:
        raise PreflightError(
            "the admin node has no copy of the state folder",
            where=f"node {state_copy.admin_of(cluster)}",
            cause="it is new, or no run of this release has changed the environment yet",
            next_step="an operator who has the folder runs: bootstrap cluster",
        )
    is_new = not shared_files.base(cluster.env).revision and shared_files.CA not in shared_files.read(cluster.env)
    if replace or is_new:
        # What an operator has put into a new folder is meant for the next run.
        supplied = {path: digest for path, digest in true.base.sums.items() if shared_files.is_supplied(path)}
        messages = state_copy.adopt(cluster.env, true, shared_files.Base(sums={} if replace else supplied))
    else:
        messages = state_copy.reconcile(context, true)
    for message in messages[1:] if is_new else messages:  # the first says that the folder was out of date
        report.warning(message)
    state_folder.claim(cluster)
    upgrade.copy_record(context)
    context.hosts.close()
    context.machines = context.driver.machines()  # now with the host keys of all nodes
    context.hosts.write_ssh_config()
    packet_filter.let_in(cluster, context.hosts)


def _meet_admin(context: Context) -> None:
    """Verify the admin node's host key, if it is an existing host. Its copy then has the keys of the others."""
    from bootstrap.drivers.ssh import SshDriver
    from bootstrap.phases import state_copy
    from bootstrap.topology import parts

    hosts = parts.existing(context.cluster)
    names, admin = {node.name for node in hosts.nodes}, state_copy.admin_of(context.cluster)
    if admin in names:
        SshDriver(hosts, names - {admin}).create(context.progress_of("state"))


def _send(context: Context) -> None:
    from bootstrap.phases import custody, state_copy
    from bootstrap.salt import whose_machines
    from bootstrap.state import shared_files

    env, lock = context.cluster.env, custody.lock_of(context)
    if shared_files.CA not in shared_files.read(env):
        raise UsageError("this state folder is empty", next_step="bootstrap state fetch")
    whose_machines.refuse_by_file(context.cluster, context.hosts)  # the folder of another environment
    lock.take()
    try:
        # With all known revisions in its past, the other folders follow the new one.
        history = [*shared_files.base(env).history, *state_copy.stamps(context).values()]
        true = None
        with suppress(PreflightError):  # a damaged copy is a reason to send
            true = state_copy.read(context)
        if true and shared_files.base(env).revision in true.history[:-1]:
            raise PreflightError(
                "this state folder is out of date, and would replace newer secrets; nothing was sent",
                lines=[f"the admin node has revision {true.history[-1]}, from {true.by}"],
                next_step="bootstrap state fetch; then repeat your edit, and send again",
            )
        if true:
            history += true.history
            ours = shared_files.read(env)
            shared_files.set_aside(env, {path: old for path, old in true.files.items() if ours.get(path) != old})
        custody.send(context, lock, tuple(history))
    finally:
        lock.release()
