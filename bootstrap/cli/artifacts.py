"""`bootstrap artifacts`: list, download and check files for the nodes, and mirror them."""

from __future__ import annotations

import argparse
import datetime
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bootstrap.base import paths
from bootstrap.base.errors import ArtifactError, ExitStatus, UsageError
from bootstrap.base.report import Report

if TYPE_CHECKING:
    from bootstrap.artifacts.store import Store
    from bootstrap.topology.catalogue import Entry
    from bootstrap.topology.plan import Plan

HELP = "List, fetch or verify the files that nodes receive. Create or import a mirror for a closed network"
_COLUMNS = ("name", "version", "state", "size", "licence", "end_of_life", "file")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the action and its options."""
    parser.add_argument(
        "action",
        choices=["list", "fetch", "verify", "mirror", "import", "tools"],
        help="list: what --env needs; fetch: download or build missing files; verify: check all stored files, or "
        "a mirror; mirror: pack everything that --env needs, signed; import: unpack a mirror for --env; "
        "tools: write the wheels of bootstrap, utopia and their locked dependencies",
    )
    parser.add_argument(
        "names",
        nargs="*",
        metavar="NAME",
        help="artifacts (list and fetch without names: what --env needs), or the mirror to verify or import",
    )
    parser.add_argument("--to", type=Path, metavar="DIR|TAR", help="the mirror, or the folder of tools, to create")
    parser.add_argument("--key", default="", metavar="FINGERPRINT", help="the key that must have signed the mirror")


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Run the action. `verify` returns status 9 if a file is damaged; missing files are fine."""
    if args.action == "mirror":
        return _mirror(args, report)
    if args.action == "tools":
        return _tools(args, report)
    if args.action == "import" or (args.action == "verify" and any("/" in name for name in args.names)):
        return _take(args, report)
    return _store(args, report)


def _store(args: argparse.Namespace, report: Report) -> ExitStatus:
    from bootstrap.artifacts.store import Store
    from bootstrap.base import engine
    from bootstrap.topology import catalogue

    store, on_admin = Store(), None
    if args.action != "verify" and not args.names:
        from bootstrap.topology import config, plan

        made = plan.make(config.load(args.env))
        args.names, on_admin = list(made.artifacts), made if plan.builds_on_admin(made.cluster) else None
        store = Store(entries=catalogue.chosen(store.entries, made.cluster.versions))
    if args.action == "fetch" and on_admin and not engine.can_build(store.programs(args.names)):
        store = _fill_admin(on_admin, report)
        entries = catalogue.pick(store.entries, args.names)
    elif args.action == "fetch":
        engine.install(store.programs(args.names), _progress(report, "artifacts"), why="the files are made with it")
        found = store.ensure(args.names, _progress(report, "artifacts"))
        entries = catalogue.pick(store.entries, list(found))
    else:
        entries = catalogue.pick(store.entries, args.names or sorted(store.entries))
    rows = [_row(store, entry, read=args.action == "verify") for entry in entries]
    report.table(
        [column.replace("_", " ") for column in _COLUMNS], [[row[key] or "-" for key in _COLUMNS] for row in rows]
    )
    for line in _remarks(rows):
        report.line(line)
    if on_admin and args.action == "list":
        report.line("these states are of this computer's cache; a run also uses what the admin node has built")
    damaged = [row["name"] for row in rows if row["state"] == "damaged"]
    if not damaged:
        if report.as_json:
            report.json({"artifacts": rows})
        return ExitStatus.OK
    raise ArtifactError(
        f"damaged in the store: {', '.join(damaged)}",
        where=str(store.folder),
        cause="a file does not match its checksum: the disk is bad, or the file was changed",
        next_step=f"bootstrap artifacts fetch {' '.join(damaged)}",
    )


def _mirror(args: argparse.Namespace, report: Report) -> ExitStatus:
    from bootstrap.artifacts import mirror, tools
    from bootstrap.topology import config, plan

    if args.to is None or args.names:
        raise UsageError("a mirror needs a place", next_step="bootstrap artifacts mirror --env ENV --to DIR|FILE.tar")
    made = mirror.make(plan.make(config.load(args.env)), args.to, _progress(report, "mirror"))
    _show(made, args.to, report)
    if not report.as_json:
        report.line(f"Install bootstrap from the mirror's folder: {tools.install_command(Path(mirror.TOOLS))}")
    return ExitStatus.OK


def _tools(args: argparse.Namespace, report: Report) -> ExitStatus:
    from bootstrap.artifacts import tools

    if args.to is None or args.names:
        raise UsageError("the tools need a folder", next_step="bootstrap artifacts tools --to DIR")
    tools.write(args.to, _progress(report, "tools"))
    if report.as_json:
        report.json({"place": str(args.to), "files": sorted(path.name for path in args.to.iterdir())})
    else:
        report.line(f"Install bootstrap and utopia: {tools.install_command(args.to)}")
    return ExitStatus.OK


def _take(args: argparse.Namespace, report: Report) -> ExitStatus:
    from bootstrap.artifacts import mirror
    from bootstrap.topology import config

    if len(args.names) != 1:
        raise UsageError("one mirror is wanted", next_step=f"bootstrap artifacts {args.action} DIR|TAR --env ENV")
    source = Path(args.names[0])
    with mirror.opened(source) as folder:
        report.progress("mirror", f"reading every file of {source}")
        manifest = mirror.verify(folder, args.key)
        remarks = mirror.take(folder, manifest, config.load(args.env).env) if args.action == "import" else []
    _show(manifest, source, report, remarks)
    return ExitStatus.OK


def _show(manifest: dict[str, Any], place: Path, report: Report, remarks: list[str] | None = None) -> None:
    files = manifest["files"].values()
    size = sum(row["size"] for row in files)
    if report.as_json:
        report.json({**manifest, "place": str(place), "size": size, "remarks": remarks or []})
        return
    for remark in remarks or []:
        report.line(f"note: {remark}")
    report.line(f"signed with {manifest['key']}")
    report.line(
        f"{place}: {len(files)} files, {size >> 20} MiB: {manifest['packages']} packages, "
        f"{len(manifest['artifacts'])} artifacts, Salt's wheels; every checksum is right"
    )


def _fill_admin(made: Plan, report: Report) -> Store:
    """Run the first phases of `cluster`, for a computer that cannot build. Return what the admin node has then."""
    from contextlib import closing

    from bootstrap.artifacts.admin_store import AdminStore
    from bootstrap.operations.run import run_operation
    from bootstrap.phases import Context
    from bootstrap.phases.execute import select

    phases = select(made, only=("machines", "preflight", "artifacts"))
    if errors := run_operation(Context(made, report.progress), phases, report, sets_up=True).errors:
        raise errors[0]
    with closing(Context(made, report.progress)) as context:
        return AdminStore(made.cluster, context.hosts, _progress(report, "artifacts")).listing()


def _row(store: Store, entry: Entry, *, read: bool) -> dict[str, Any]:
    from bootstrap.artifacts.operator_files import lack

    found = store.find(entry.name)
    if read:
        state = store.verify(entry.name)
    elif found is not None:
        state = "present"
    elif entry.sha256 == "":
        state = "no checksum"
    elif lack(entry, store):
        state = "to supply"
    else:
        state = "to build" if entry.sources[0].kind == "build" else "to download"
    return {
        "name": entry.name,
        "version": entry.version,
        "state": state,
        "size": found.size if found else entry.size,
        "licence": entry.licence,
        "end_of_life": entry.end_of_life and entry.end_of_life.isoformat(),
        "file": entry.file,
        "sha256": found.sha256 if found else entry.sha256,
        "sources": [str(source) for source in entry.sources],
    }


def _remarks(rows: list[dict[str, Any]]) -> list[str]:
    """Return remarks: files that the next run gets, those that the operator must supply, and old releases."""
    today = datetime.datetime.now(datetime.UTC).date().isoformat()
    guide = paths.doc("operate/providers.md#files-to-supply")
    lists = {
        "downloaded or built by the next run": [r["name"] for r in rows if r["state"] in ("to build", "to download")],
        f"to be supplied by you, see {guide}": [r["name"] for r in rows if r["state"] in ("no checksum", "to supply")],
        "past its end of life": [r["name"] for r in rows if r["end_of_life"] and r["end_of_life"] < today],
    }
    return [f"{what}: {', '.join(names)}" for what, names in lists.items() if names]


def _progress(report: Report, phase: str) -> Callable[[str, str], None]:
    """Return a function that prints the steps of artifacts. Unlike those of nodes, they are shown in a pipe too."""
    return lambda name, text: report.progress(phase, f"{name}: {text}" if name else text)
