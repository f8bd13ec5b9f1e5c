"""The part of `bootstrap backup` for environments with backups. The backup service does all but a rehearsal."""

from __future__ import annotations

import argparse
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import closing
from datetime import UTC, datetime
from functools import partial
from typing import Any

from bootstrap.backups import Backup, Proof, service
from bootstrap.base.board import clock
from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.events import amount
from bootstrap.base.report import Report
from bootstrap.cli.shared import fresh, guard
from bootstrap.health.older import without_login
from bootstrap.operations import LATEST, address
from bootstrap.phases import Context
from bootstrap.phases.execute import Outcome
from bootstrap.salt import whose_machines
from bootstrap.topology import backup, plan
from bootstrap.topology.model import Cluster
from utopia_lib.backups import manifest
from utopia_lib.backups.manifest import Manifest, Missing
from utopia_lib.base.sizes import byte_size
from utopia_lib.model.names import some

_SHOWN = 20  # differences of one part; --json has all
Call = Callable[..., dict[str, Any]]
Snapshots = Callable[[], tuple[list[Backup], list[str]]]


def run(
    cluster: Cluster, args: argparse.Namespace, report: Report, of_index: Snapshots = lambda: ([], [])
) -> ExitStatus:
    """Run the command. Return status 18 if the newest or the verified backup is incomplete, or one is damaged.

    `of_index` takes the log index's own snapshots, and returns them and the names of the deleted ones.
    """
    for name in (args.remove, None if args.verify == LATEST else args.verify):
        if name is not None and not manifest.is_name(name):
            raise UsageError(f"{name!r} is not the name of a backup", next_step="bootstrap backup --list")
    if args.remove:
        action = f"removes the backup {args.remove} for good"
        guard.confirm(cluster.env, production=cluster.production, action=action, given=args.yes)
    without_login.log_in_or_go_direct(cluster)
    address.follow(cluster)
    fresh.ensure(cluster, report)
    whose_machines.refuse(cluster)
    with closing(Context(plan.make(cluster), report.progress)) as context:
        call = partial(service.call, context, progress=partial(report.progress, backup.ROLE))
        if args.list:
            return _list(call("list"), report)
        if args.repair:
            return _repair(call, report)
        if args.verify:
            return _verify(call, args.verify, cluster.env, report)
        return _remove(call, args.remove, report) if args.remove else _take(call, report, of_index)


def rehearse(real: Cluster, args: argparse.Namespace, report: Report) -> ExitStatus:
    """Return status 18 if the backup is incomplete, cannot be loaded, or differs from what was restored."""
    from bootstrap.operations.rehearsal import start

    if args.only:
        raise UsageError("a rehearsal restores the whole backup", next_step="leave out --only")
    return _show_rehearsal(real.env, *start.run(real, report), report)


def _show_rehearsal(
    env: str, chosen: Manifest, differences: Mapping[str, Sequence[str]], outcome: Outcome, report: Report
) -> ExitStatus:
    sizes = {part: sum(stream.bytes for stream in chosen.of(part)) for part in differences}
    count = sum(map(len, differences.values()))
    status = ExitStatus.BACKUP if count or chosen.missing else ExitStatus.OK
    if report.as_json:
        parts = {part: {"bytes": sizes[part], "differences": found} for part, found in differences.items()}
        missing = [{"part": gap.part, "key": gap.key, "reason": gap.reason} for gap in chosen.missing]
        facts = {"env": env, "status": int(status), "backup": chosen.name, "parts": parts, "missing": missing}
        report.json(outcome.as_json() | facts)
    rows = [(part, len(chosen.of(part)), byte_size(sizes[part]), len(found)) for part, found in differences.items()]
    report.table(["part", "streams", "size", "differences"], rows)
    lines = [f"{part}: {line}" for part, found in differences.items() for line in found[:_SHOWN]]
    for line in (*lines, *(f"{chosen.name} lacks {gap}" for gap in chosen.missing)):
        report.warning("".join(each if each.isprintable() else " " for each in line))
    verdict = f"has {amount(count, 'difference')}" if count else "equals the backup"
    lacks = ", which is NOT COMPLETE" if chosen.missing else ""
    report.heading(f"{env}: restored {chosen.name} in {clock(outcome.seconds)}; the result {verdict}{lacks}")
    return status


def _take(call: Call, report: Report, of_index: Snapshots) -> ExitStatus:
    result = call("take", "--by=operator")
    taken = manifest.from_json(result)
    damaged = [{"name": "", "error": text}] if (text := result.get("destination_damage")) else []
    snapshots, deleted = of_index()
    deleted += result["removed"]
    if report.as_json:
        backups = [*(each.as_json() for each in snapshots), _judged(result)]
        report.json({"backups": backups, "deleted": deleted, "damaged": damaged})
    for each in snapshots:
        report.line(f"{each.role}: snapshot {each.name}")
    _table([result], report)
    _gaps(taken, report)
    for name in deleted:
        report.line(f"deleted: {name}")
    if damaged:
        return _damage(damaged, report)
    if result["retention"]:
        report.warning(f"{taken.name} was taken, but older backups were not removed: {result['retention']}")
    if uncopied := result.get("second_copy"):
        report.warning(f"{taken.name} was taken, but {uncopied}")
    return ExitStatus.BACKUP if taken.missing or result["retention"] or uncopied else ExitStatus.OK


def _list(result: Mapping[str, Any], report: Report) -> ExitStatus:
    found = result["backups"]
    if report.as_json:
        report.json({"backups": [_judged(each) for each in found], "damaged": result["damaged"]})
    _table(found, report)
    unsafe = {each["name"] for each in found if each.get("damage")}
    status = judge_newest([manifest.from_json(each) for each in found], report, unsafe)
    return _damage(result["damaged"], report) if result["damaged"] else status


def _repair(call: Call, report: Report) -> ExitStatus:
    status = _list(call("repair"), report)
    if status == ExitStatus.OK:
        report.line("The destination is repaired, and the newest backup is verified. Alerts can take minutes to end.")
    return status


def _damage(damaged: Sequence[Mapping[str, str]], report: Report) -> ExitStatus:
    for each in damaged:
        report.warning(each["error"])
    if any(not each["name"] for each in damaged):  # one with a name may only have a newer format
        report.line("next: bootstrap backup --repair")
    return ExitStatus.BACKUP


def judge_newest(found: Sequence[Manifest], report: Report, damaged: Collection[str] = ()) -> ExitStatus:
    """Print the gaps of the backup that a restore would use, and name the last whole one."""
    platform = [each for each in found if each.kind == manifest.PLATFORM]
    if not platform or not (platform[-1].missing or platform[-1].name in damaged):
        return ExitStatus.OK
    _gaps(platform[-1], report)
    whole = [each.name for each in platform if not each.missing and each.lineage == platform[-1].lineage]
    whole = [name for name in whole if name not in damaged]
    none = "no backup is known to be whole" if damaged else "no backup is whole"
    report.warning(f"the last whole backup is {whole[-1]}" if whole else none)
    return ExitStatus.BACKUP


def _verify(call: Call, name: str, env: str, report: Report) -> ExitStatus:
    started = datetime.now(UTC)
    found = manifest.from_json(call("verify", *([] if name == LATEST else [name])))
    seconds, facts = (datetime.now(UTC) - started).total_seconds(), _as_json(found)
    if report.as_json:
        proof = Proof(found.kind, found.name, 1, len(facts["indices"]), "", 0, seconds).as_json()
        report.json({"env": env, "verified": [proof | {key: facts[key] for key in ("bytes", "complete", "missing")}]})
    read = f"{amount(len(found.streams), 'stream')} with {byte_size(facts['bytes'])}"
    lacks = ", but it is NOT COMPLETE" if found.missing else ""
    report.line(f"{found.name}: read {read}; all checksums are right{lacks} ({seconds:.1f} s)")
    _gaps(found, report)
    return ExitStatus.BACKUP if found.missing else ExitStatus.OK


def _remove(call: Call, name: str, report: Report) -> ExitStatus:
    call("remove", name)
    if report.as_json:
        report.json({"deleted": [name]})
    report.line(f"deleted: {name}")
    return ExitStatus.OK


def _as_json(found: Manifest) -> dict[str, Any]:
    """Return the keys that a snapshot of the log index has, and ours. No facts: they may have a team's output."""
    sums, indices = found.as_json(), tuple(stream.key for stream in found.of("logs"))
    taken = f"{datetime.fromtimestamp(found.taken, UTC):%Y-%m-%dT%H:%M:%SZ}"
    sizes = sums["bytes"], sums["bytes_added"]
    return Backup(found.kind, found.name, taken, indices, *sizes, found.seconds, not found.missing).as_json() | {
        "application": found.application,
        "by": found.by,
        "elsewhere": list(found.elsewhere),
        "lineage": found.lineage,
        "release": found.release,
        "streams": [{"part": s.part, "key": s.key, "bytes": s.bytes, "backup": s.backup} for s in found.streams],
        "missing": [{"part": gap.part, "key": gap.key, "reason": gap.reason} for gap in found.missing],
    }


def _judged(document: Mapping[str, Any]) -> dict[str, Any]:
    damage = document.get("damage", "")
    return _as_json(manifest.from_json(document)) | {"damage": damage} | ({"complete": False} if damage else {})


def _table(found: Sequence[Mapping[str, Any]], report: Report) -> None:
    def row(each: Manifest, facts: Mapping[str, Any]) -> Sequence[str]:
        parts = " ".join(dict.fromkeys(stream.part for stream in each.streams))
        sizes = byte_size(facts["bytes"]), byte_size(facts["bytes_added"])
        state = facts.get("damage", "").upper() or ("NOT COMPLETE" if each.missing else "whole")
        return each.name, each.application or each.kind, *sizes, f"{each.seconds:.1f}", state, parts

    rows = [row(manifest.from_json(each), each) for each in found]
    report.table(["name", "of", "size", "new", "seconds", "state", "parts"], rows)


def _gaps(found: Manifest, report: Report) -> None:
    for gap in found.missing:
        earlier = found.stand_ins(gap)
        instead = f"; a restore uses that of {', '.join(earlier)}" if earlier else ""
        report.warning("".join(c if c.isprintable() else " " for c in f"{found.name} lacks {gap}{instead}"))
    for step in list(dict.fromkeys(_remedy(found, gap) for gap in found.missing))[:3]:
        report.line(f"next: {step}; then bootstrap backup")
    if found.elsewhere:
        report.line(f"not saved, because other registries have them: {some([repr(each) for each in found.elsewhere])}")


def _remedy(found: Manifest, gap: Missing) -> str:
    if gap.part == "data" and gap.key:
        return f"check `utopia data list -a {gap.key}` and `utopia data backups -a {gap.key}`"
    if gap.part == "images" and gap.key:
        again = "deploy the application again"
        return f"run `bootstrap restore --part images`, or {again}" if found.stand_ins(gap) else again
    return "repair what the warning and `bootstrap status` name"
