"""`bootstrap restore`: restore the whole platform, a part of it, or log indices."""

from __future__ import annotations

import argparse
from typing import TYPE_CHECKING

from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.report import Report
from bootstrap.cli.shared import guard, operation
from bootstrap.operations import LATEST

if TYPE_CHECKING:
    from bootstrap.backups import Restored

HELP = "Restore the platform or a part of it from a backup, or missing log indices"
_BY_ADMIN = ("zookeeper", "images", "logs", "roles")  # parts that the admin node reads from its own destination
_OF_DESTINATION = {
    "source": "--from",
    "password_file": "--password-file",
    "login_file": "--login-file",
    "host_key": "--host-key",
    "ca": "--ca",
    "region": "--region",
    "bucket_lookup": "--bucket-lookup",
    "via": "--via",
}
_OF_INDEX = {"index": "--index", "overwrite": "--overwrite", "only": "--only"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options. Without one, the command uses the newest backup."""
    parser.add_argument("name", nargs="?", default=LATEST, metavar="NAME", help=f"a backup ({LATEST}: the newest)")
    parser.add_argument("--list", action="store_true", help="list all backups, restore nothing")
    parser.add_argument(
        "--part", choices=["topology", "state", "admin", *_BY_ADMIN], help="only this; the rest of the platform stays"
    )
    text = "with NAME: give each database its newest saved state, as a restore without NAME does"
    parser.add_argument("--newest", action="store_true", help=text)
    operation.add_arguments(parser)
    operation.add_data_loss(parser)
    place = parser.add_argument_group("the destination, if the topology or the state folder is lost")
    place.add_argument("--from", dest="source", metavar="DESTINATION", help="a folder, sftp:... or s3:...")
    place.add_argument("--password-file", metavar="FILE", help="has the password of the backups")
    place.add_argument("--login-file", metavar="FILE", help="has the private key for SFTP, or ACCESS_KEY:SECRET_KEY")
    place.add_argument("--host-key", metavar="KEY", help="the SFTP server's public key, if ssh does not know it")
    place.add_argument("--ca", metavar="FILE", help="the CA of the S3 server, if the system does not trust it")
    place.add_argument("--region", metavar="NAME", help="the region of the S3 bucket, if its server does not report it")
    place.add_argument("--bucket-lookup", metavar="STYLE", help="dns for BUCKET.HOST, or path for HOST/BUCKET")
    place.add_argument("--via", metavar="HOST", help="run restic on this node or USER@HOST, not on this computer")
    index = parser.add_argument_group("snapshots of the log index")
    index.add_argument(
        "--index", action="append", default=[], metavar="PATTERN", help="only these indices (applogs-2026-01-*)"
    )
    index.add_argument(
        "--overwrite", action="store_true", help="replace existing indices; lines after the backup are lost"
    )
    index.add_argument(
        "--only", action="append", default=[], metavar="ROLE", help="only this role; with --part roles, also ROLE/NODE"
    )
    guard.add_argument(parser)


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Restore what the options and the environment's destination mean."""
    if args.accept_data_loss and args.part != "admin":
        raise UsageError("only --part admin gives up a machine", next_step="leave out --accept-data-loss")
    of_destination = _given(args, _OF_DESTINATION)
    newest = _given(args, {"newest": "--newest"})
    of_platform = [*of_destination, *_given(args, {"part": "--part", "plan": "--plan"}), *newest]
    of_index = [each for each in _given(args, _OF_INDEX) if (args.part, each) != ("roles", "--only")]
    _refuse_together(of_index, of_platform, "the snapshots of the log index are no part of a backup at a destination")
    if of_index or not (of_platform or _has_destination(args.env)):
        return _log_index(args, report)
    from bootstrap.cli.restore import platform

    _refuse_together(_given(args, {"list": "--list"}), _given(args, {"part": "--part", "plan": "--plan"}), "")
    _refuse_together(newest, _given(args, {"part": "--part", "list": "--list"}), "only a whole restore loads databases")
    if args.part in _BY_ADMIN:
        _refuse_together([f"--part {args.part}"], of_destination, "the admin node reads from its own destination")
        return platform.by_admin(args, report)
    return platform.from_here(args, report)


def _given(args: argparse.Namespace, options: dict[str, str]) -> list[str]:
    return [option for name, option in options.items() if getattr(args, name, None)]


def _refuse_together(first: list[str], second: list[str], cause: str) -> None:
    if first and second:
        raise UsageError(f"{first[0]} cannot be used with {second[0]}", cause=cause, next_step="leave out one of them")


def _has_destination(env: str) -> bool:
    from bootstrap.topology import backup, config, release_record

    # A state folder that has outlived its machines may object to the new ones.
    cluster = config.check(env, anew=release_record.Record()).cluster or config.load(env)
    return bool(cluster.with_role(backup.ROLE))


def _log_index(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Restore and wait until the data can be read. Return status 18 if that fails or would overwrite data."""
    from bootstrap.cli.backup import chosen, log_of, newest, show_all
    from bootstrap.phases import custody

    view, keepers = chosen(args)
    if args.list:
        return show_all(view, keepers, report)
    if args.overwrite:
        action = "replaces log indices by those of a backup"
        guard.confirm(view.cluster.env, production=view.cluster.production, action=action, given=args.yes)
    done = []
    with custody.where_possible(view.cluster, report.warning):
        for role, keeper in keepers.items():
            whole = [backup for backup in keeper.listing(view) if backup.whole] if args.name == LATEST else []
            name = newest(role, whole, view) if args.name == LATEST else args.name
            done.append(keeper.restore(view, name, args.index, log_of(report, role), overwrite=args.overwrite))
    if report.as_json:
        report.json({"env": view.cluster.env, "restored": [restored.as_json() for restored in done]})
    for restored in done:
        _show(restored, report)
    return ExitStatus.OK


def _show(restored: Restored, report: Report) -> None:
    overwritten = set(restored.overwritten)
    rows: list[tuple[str, object, str]] = [
        (index, lines, "overwritten" if index in overwritten else "restored") for index, lines in restored.lines.items()
    ]
    rows += [(index, "", "there, left as it is") for index in restored.left]
    report.table(["index", "lines", "what was done"], rows)
    if restored.doomed:
        report.line(
            f"too old to be kept: {', '.join(restored.doomed)}; the next look of retention deletes them again, unless "
            "settings.elasticsearch-retention.days is raised first"
        )
    count = len(restored.lines)
    report.line(
        f"{restored.role}: {count} indices with {sum(restored.lines.values())} lines from {restored.name} "
        f"({restored.seconds:.1f} s)"
    )
