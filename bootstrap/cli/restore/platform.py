"""The part of `bootstrap restore` for backups at a destination: its questions and its output."""

from __future__ import annotations

import argparse
from dataclasses import asdict, fields

from bootstrap.backups.source import Contents
from bootstrap.base.errors import ExitStatus
from bootstrap.base.report import Report
from bootstrap.cli import recovery
from bootstrap.cli.backup import platform
from bootstrap.cli.cluster import show_next_steps
from bootstrap.cli.shared import fresh, guard, login, operation
from bootstrap.operations.restore import parts
from bootstrap.operations.restore.proposal import Proposal, verdict
from bootstrap.operations.restore.request import Options, Request
from bootstrap.operations.restore.whole import Whole
from bootstrap.operations.restore.zookeeper import ZooKeeper
from bootstrap.phases.execute import Outcome
from bootstrap.state import shared_files, state_folder
from bootstrap.topology import config, plan
from utopia_lib.base.sizes import byte_size
from utopia_lib.model.names import some


def by_admin(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Restore a part that the admin node reads from its own destination."""
    cluster = config.load(args.env)
    if args.part == "zookeeper":
        return _offer(ZooKeeper(plan.make(cluster), args.name, report), args, report)
    fresh.ensure(cluster, report)
    if args.part == "roles":
        return _offer(parts.Roles(plan.make(cluster), args.name, args.only, report), args, report)
    return _offer(parts.Loaded(plan.make(cluster), args.name, args.part, report), args, report)


def from_here(args: argparse.Namespace, report: Report) -> ExitStatus:
    """List or restore what this computer reads from the destination."""
    request = Request(
        Options(**{each.name: getattr(args, each.name) for each in fields(Options) if hasattr(args, each.name)}), report
    )
    guard.confirm(request.env, production=False, action="", given=args.yes)
    if args.list:
        return _list(request)
    if args.part in ("topology", "state"):
        return _files(request, args, report)
    restore = parts.Admin(request, args.accept_data_loss) if args.part else Whole(request)
    return _offer(restore, args, report, backup=restore.backup, effects=restore.effects)


def _offer(restore: Proposal, args: argparse.Namespace, report: Report, **of_plan: object) -> ExitStatus:
    """Print the plan, or ask and run. `of_plan`: other keys for `--plan --json`."""
    env, lines = restore.cluster.env, restore.effects
    if args.plan:
        phases = restore.phases()
        report.line("\n".join([*lines, ""]))
        return operation.show_plan(env, phases, report, **of_plan)
    restore.check()
    guard.ask(env, production=restore.cluster.production, action=restore.action, lines=lines, given=args.yes)
    if args.yes:  # else the question has shown them
        report.line("\n".join(lines))
    outcome = restore.run()
    if isinstance(restore, ZooKeeper):
        status = _show(restore, outcome, report, recovery=restore.found and asdict(restore.found))
        if restore.found:
            recovery.show_decisions(restore.found, report)
        return status
    status = _show(restore, outcome, report, effects=lines)
    if isinstance(restore, Whole) and not outcome.errors:
        made = plan.make(restore.cluster)
        if made.pillar["console"] and (why := login.ensure(made.cluster)):
            report.warning(f"`utopia` could not log in: {why}")
        show_next_steps(made, report)
        if made.pillar["console"]:
            report.line(f"\n`utopia status --all -e {env}` lists the restored applications.")
        for line in restore.newer:
            report.warning(line)
    return status


def _show(restore: Proposal, outcome: Outcome, report: Report, **more: object) -> ExitStatus:
    status, but = outcome.status, ""
    if not outcome.errors:
        status, but = verdict(outcome, restore.lacks)
        more |= {"status": int(status), "lacks": list(restore.lacks)}
        for line in restore.lacks:
            report.warning("".join(each if each.isprintable() else " " for each in line))
    operation.show(outcome, report, done=restore.done + but, failed=restore.failed, backup=restore.backup, **more)
    return status


def _list(request: Request) -> ExitStatus:
    """Print the backups that the destination has of this environment. This needs no node."""
    found, report = request.source.backups(request.env), request.report
    lost = {each.name: streams for each in found if (streams := request.source.lost(each))}
    if report.as_json:
        damage = {name: {"damage": "damaged", "complete": False} for name in lost}
        report.json({"env": request.env, "backups": [each.as_json() | damage.get(each.name, {}) for each in found]})
    rows = [
        (each.name, each.lineage, each.release, byte_size(each.as_json()["bytes"]), "; ".join(map(str, each.missing)))
        for each in found
    ]
    report.table(["name", "lineage", "release", "size", "missing"], rows)
    for name, streams in lost.items():
        report.warning(f"{name} is DAMAGED: it has lost {some(streams)}")
    return platform.judge_newest(found, report, lost)


def _files(request: Request, args: argparse.Namespace, report: Report) -> ExitStatus:
    """Restore files of this computer. That needs no phases."""
    contents = request.own_contents()
    name, lines = contents.manifest.name, (_state if args.part == "state" else _topology)(request, contents, args)
    if report.as_json:
        report.json({"env": request.env, "backup": name, "part": args.part, "written": not args.plan, "effects": lines})
    report.line("\n".join(lines))
    if not args.plan:
        report.heading(f"{request.env}: restored the {args.part} of backup {name}")
    return ExitStatus.OK


def _topology(request: Request, contents: Contents, args: argparse.Namespace) -> list[str]:
    env, (new, old) = request.env, parts.differing_topology(request, contents)
    lines = [*request.describe(contents.manifest), f"writes {some(sorted(new)) or 'nothing'} in {request.path.parent}"]
    lines += [f"sets aside your {some(sorted(old))}"] if old else []
    if not args.plan and old:
        production = request.path.is_file() and guard.is_production_file(request.path)
        guard.ask(env, production=production, action="replaces files of the topology", lines=lines, given=args.yes)
        request.report.warning(f"the former files are in {shared_files.set_aside(env, old)}")
    if not args.plan:
        request.write(new)
    return lines


def _state(request: Request, contents: Contents, args: argparse.Namespace) -> list[str]:
    env, cluster = request.env, request.cluster(contents, contents.release)
    lines = [*request.describe(contents.manifest), request.about_topology(), request.about_state(contents.state)]
    if not args.plan:
        state_folder.check(cluster)
        guard.ask(env, production=cluster.production, action="replaces the state folder", lines=lines, given=args.yes)
        parts.write_state(request, contents)
    return lines
