"""`bootstrap cluster`: make the platform, or bring it back to what the files say."""

from __future__ import annotations

import argparse
import os
import shlex
import shutil
import sys
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from bootstrap import __version__
from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.events import amount
from bootstrap.base.report import Report
from bootstrap.cli.shared import operation
from bootstrap.operations import LOG
from utopia_lib.model.names import some

if TYPE_CHECKING:
    from bootstrap.phases import Options
    from bootstrap.phases.execute import Outcome
    from bootstrap.topology.config import Checked
    from bootstrap.topology.model import Cluster
    from bootstrap.topology.plan import Phase, Plan

HELP = "Set up the platform, or repair what differs from the files"
_KEEP_A_COPY = "the password of the backups: keep a copy somewhere else, or no one can restore them"
_WIDEST = 48  # a longer command gets a line of its own


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options. `bootstrap plan` lists the phases."""
    phases = parser.add_mutually_exclusive_group()
    operation.add_names(phases, "--only", "PHASE", "run only these phases")
    phases.add_argument("--from", dest="start", default="", metavar="PHASE", help="start with this phase")
    operation.add_names(parser, "--skip", "PHASE", "run all phases but these")
    operation.add_nodes(parser, "change and check only these nodes; also agent-[1:20] and 'edge-*'")
    parser.add_argument("--all", action="store_true", help="also check the nodes that a change does not touch")
    operation.add_names(
        parser,
        "--restart-anyway",
        "SERVICE",
        "restart these services even if their cluster is not healthy (elasticsearch, zookeeper, mesos-master)",
    )
    operation.add_downtime(parser)
    operation.add_names(
        parser,
        "--accept-switch",
        "ROLE",
        "let these roles change their provider, with the effects that a run without this option lists",
    )
    operation.add_names(
        parser,
        "--accept-change",
        "SETTING",
        "change these pinned settings, although the data that depends on them does not move",
    )
    operation.add_names(parser, "--accept-harm", "APP", "go on with an upgrade, although these applications are worse")


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Execute the plan that `bootstrap plan` prints."""
    from bootstrap.contracts import verification

    has_checks = "verify" in (args.only or ["verify"]) and "verify" not in args.skip
    with verification.prepared() if has_checks else nullcontext():
        return _run(args, report)


def _run(args: argparse.Namespace, report: Report) -> ExitStatus:
    from bootstrap.cli.shared import chosen_nodes, first_backup, supplies
    from bootstrap.cli.shared import login as shared_login
    from bootstrap.cli.verify import known
    from bootstrap.operations import new_hosts
    from bootstrap.phases import Options, pinned, switch
    from bootstrap.phases.execute import select
    from bootstrap.topology import config, plan
    from bootstrap.topology.pinned.changes import NAMES

    checked = config.check(args.env)
    if checked.cluster is None:
        raise config.InvalidFilesError(args.env, checked.findings)
    made = plan.make(checked.cluster)
    phases = select(made, only=args.only, start=args.start, skip=args.skip)
    known("service", args.restart_anyway, services(made.cluster), f"bootstrap plan --env {args.env}")
    known("role", args.accept_switch, list(switch.ROLES), "bootstrap cluster --help")
    known("pinned setting", args.accept_change, NAMES, f"read {paths.doc(pinned.PAGE)}")
    left_out = chosen_nodes.left_out(made.cluster, args.node)
    _refuse_no_work(args, phases, left_out)
    supplies.require(made, phases, checked.warnings, left_out)
    if any(phase.kind == "machines" for phase in phases):
        cluster = new_hosts.record(made.cluster, report, skip=left_out)
        made = made if cluster is made.cluster else plan.make(cluster)
        phases = select(made, only=args.only, start=args.start, skip=args.skip)
    options = Options(
        left_out=left_out,
        checks_all=args.all,
        restart_anyway=args.restart_anyway,
        accept_downtime=args.accept_downtime,
        accept_switch=args.accept_switch,
        accept_change=args.accept_change,
    )
    _announce(args, checked, report)
    if made.cluster.upgrade_from:
        from bootstrap.operations.updates.judgement import release

        phases, options = release.judged(made, phases, options, args.accept_harm)
    outcome = _execute(made, options, phases, report)
    login = ""
    if made.pillar["console"] and _is_complete(outcome) and not left_out:
        login = shared_login.ensure(made.cluster)
    if _is_complete(outcome) and not left_out and (why := first_backup.ensure(made, report)):
        report.warning(f"there is no whole backup yet: {why}. `bootstrap status` shows the next step.")
    if report.as_json:
        report.json(outcome.as_json())
    else:
        show(made, outcome, report, limited=bool(left_out))
    if login:
        report.warning(f"`utopia` could not log in: {login}. The next run tries again.")
    return outcome.status


def _execute(made: Plan, options: Options, phases: tuple[Phase, ...], report: Report) -> Outcome:
    from bootstrap.operations.run import run_operation
    from bootstrap.phases import Context
    from bootstrap.state import placement, state_folder

    cluster, is_ours = made.cluster, state_folder.belongs_to(made.cluster)
    for role in placement.unlisted(cluster) if is_ours else ():
        report.warning(f"nodes still run {role}: to stop it, keep it in the top-level `roles` for one run")
    if not is_ours or not (placement.due(cluster, options.accept_change) or placement.surplus(cluster, only_own=True)):
        context = Context(made, report.progress, replace(options, may_spare=True))
        return run_operation(context, phases, report, sets_up=True)
    from bootstrap.cli.shared import fresh
    from bootstrap.operations.growth import start

    fresh.ensure(cluster, report)  # another operator may have moved the roles, and the lock with them
    return start.run(Context(made, report.progress, options), phases, report)


def _refuse_no_work(args: argparse.Namespace, phases: tuple[Phase, ...], left_out: frozenset[str]) -> None:
    """Raise UsageError if the options exclude each other. An obsolete phase stays valid, with a warning."""
    from bootstrap.topology.older.names import PHASES

    if not phases and PHASES.keys().isdisjoint({*args.only, args.start}):
        raise UsageError("--skip leaves no phase to run; nothing was done", next_step="bootstrap plan")
    if phases and all(phase.kind == "role" and left_out.issuperset(phase.nodes) for phase in phases):
        listed = ", ".join(phase.name for phase in phases)
        raise UsageError(f"no chosen node takes part in {listed}; nothing was done", next_step="bootstrap plan")


def _announce(args: argparse.Namespace, checked: Checked, report: Report) -> None:
    """Print what has no effect, what makes this run slow, and whether it is an upgrade."""
    from bootstrap.drivers import emulation
    from bootstrap.topology.older import changes
    from bootstrap.topology.older.names import PHASES

    for warning in checked.warnings:
        report.warning(str(warning))
    for name in sorted({*args.only, *args.skip, args.start} & PHASES.keys()):
        report.warning(f"the phase {name} does nothing; remove it from the command")
    if checked.cluster and (slow := emulation.warning(checked.cluster)):
        report.warning(slow)
    if checked.cluster and checked.cluster.upgrade_from:
        report.line(f"{checked.env}: upgrading from release {checked.cluster.upgrade_from} to {__version__}")
        for line in changes.lines(checked.cluster):
            report.line(line)


def _is_complete(outcome: Outcome) -> bool:
    return not outcome.errors and not outcome.skipped


def show(plan: Plan, outcome: Outcome, report: Report, *, limited: bool = False) -> None:
    """Print warnings and errors, the result, the log, and what to open next."""
    from bootstrap.base.board import clock

    for error in outcome.errors:
        report.error(error)
    for phase in outcome.phases:
        for warning in phase.result.warnings:
            report.line(f"{phase.name}: {warning}")
    verdict = "done on the chosen nodes" if limited else "done for this change" if outcome.untouched else "done"
    if any(phase.error for phase in outcome.phases):
        verdict = "failed"
    elif outcome.dead:
        verdict = f"done without {amount(len(outcome.dead), 'dead node')}"
    checks = [phase.result.notes[0] for phase in outcome.phases if phase.name == "verify" and phase.result.notes]
    result = ", ".join([verdict, *checks, f"{amount(outcome.changes, 'change')} in {clock(outcome.seconds)}"])
    report.heading(f"{plan.env}: {result}")
    if outcome.untouched:
        others = some(outcome.untouched)
        report.line(f"not compared with the files: {others}. For all states and all checks: bootstrap cluster --all")
    report.line(f"log: {paths.state_dir(plan.env) / LOG}")
    ran = {phase.name for phase in outcome.phases}
    unapplied = [phase.name for phase in plan.phases if phase.kind == "role" and phase.name not in ran]
    if unapplied and not outcome.errors and any(phase.name == "salt" and phase.changes for phase in outcome.phases):
        report.warning(f"the admin node has new files, which these phases have not applied: {', '.join(unapplied)}")
    if openings := plan.cluster.openings:
        report.warning(f"{amount(len(openings), 'opening')} to close or to keep: see `bootstrap status --all`")
    if _is_complete(outcome) and not limited:
        show_next_steps(plan, report)


def show_next_steps(plan: Plan, report: Report) -> None:
    """Print what to open and to run when the platform is complete."""
    report.line()
    rows = next_steps(plan)
    short = [what for what, _ in rows if len(what) <= _WIDEST and not what.startswith("curl ")]
    width = max(map(len, short), default=0)
    for what, why in rows:
        report.line(f"  {what:{width}}  {why}" if what in short else f"  {what}\n  {'':{width}}  {why}")


def next_steps(plan: Plan) -> list[tuple[str, str]]:
    """Return what to open and to run next, and what for."""
    from bootstrap.cli.shared import login as shared_login
    from bootstrap.topology import backup, config, edge_address

    common = edge_address.given(plan.cluster.settings)
    name = config.env_option(plan.cluster)
    env = "" if name == "local" else f" --env {name}"
    edges = () if _is_local(plan.cluster) else shared_login.addresses(plan.cluster)
    host = edges[0] if edges and not common and len(plan.cluster.nodes) == 1 else ""
    bootstrap, password = _program("bootstrap"), paths.state_path(plan.env) / "secrets" / backup.PASSWORD
    return [
        *([(common, f"the address of all edges: point *.{plan.cluster.domain} at it in your DNS")] if common else []),
        *([(host, f"the host: for browsers, point *.{plan.cluster.domain} at it in your DNS")] if host else []),
        *_sample(plan, edges),
        (f"{bootstrap} status{env}", "what runs, and what needs attention"),
        (f"{bootstrap} nodes{env}", "addresses and logins of all services"),
        *([(str(password), _KEEP_A_COPY)] if backup.is_own(plan.cluster) else []),
        *_for_developers(plan, edges),
    ]


def _sample(plan: Plan, edges: tuple[str, ...]) -> list[tuple[str, str]]:
    """Return the ways to the sample application: `init --host` may have chosen a domain that no DNS has."""
    from bootstrap.smoke import sample
    from bootstrap.topology import sites
    from utopia_lib.console.without_dns import curl

    if not any(phase.kind == "smoke" for phase in plan.phases):
        return []
    rows = [(url, "the sample application")] if (url := sample.url(plan.cluster)) else []
    if edges:
        url = f"{sites.url(plan.cluster, sample.HELLO.strip('/'), scheme='http')}/"
        rows.append((curl(url, edges[0]), "reaches the sample application without DNS"))
    return rows


def _is_local(cluster: Cluster) -> bool:
    return cluster.lab and cluster.driver != "ssh"


def _for_developers(plan: Plan, edges: tuple[str, ...]) -> list[tuple[str, str]]:
    """Return the dashboard and the first command of a developer. Without a saved login, that is the login."""
    from bootstrap.cli.shared import login as shared_login

    if not plan.pillar["console"]:
        return []
    utopia, url = _program("utopia", anywhere=True), plan.pillar["console"]["url"]
    password = paths.state_path(plan.env) / "secrets" / shared_login.PASSWORD
    dashboard = url, f"the dashboard: log in as {shared_login.OPERATOR}, with the password in {password}"
    option = shared_login.option(plan.cluster)
    if option is not None or _is_local(plan.cluster):
        why = "in the folder of your application, or in an empty one: prepare its deployment"
        return [dashboard, (f"{utopia} init{option or ''}", why)]
    words = ["login", url, "--user", shared_login.OPERATOR, "--ca", str(shared_login.ca_file(plan.cluster))]
    words += [word for each in edges for word in ("--address", each)]
    return [
        dashboard,
        (f"{utopia} {shlex.join(words)} --password-stdin <{shlex.quote(str(password))}", "the same login"),
    ]


def _program(name: str, *, anywhere: bool = False) -> str:
    """Return how to call one of our programs: `make` calls `bootstrap` in a folder that PATH may lack."""
    called = Path(sys.argv[0])
    if called.name != "bootstrap" or shutil.which(name):
        return name
    path = called.with_name(name)
    return shlex.quote(str(path.absolute()) if anywhere else os.path.relpath(path))


def services(cluster: Cluster) -> list[str]:
    """Return the services that are restarted node by node."""
    return [service for role in cluster.roles.values() for service in role.beside_roles(cluster.roles).restart]
