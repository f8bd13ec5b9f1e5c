"""Bring the state folder up to date for a command that only reads. With old passwords, every service looks broken."""

from __future__ import annotations

from contextlib import closing
from typing import TYPE_CHECKING

from bootstrap.base.errors import BusyError

if TYPE_CHECKING:
    from bootstrap.base.report import Report
    from bootstrap.topology.model import Cluster

_SECONDS = 1.0  # a healthy admin node answers within hundredths of a second


def ensure(cluster: Cluster, report: Report) -> None:
    """Update a folder that is out of date or incomplete, or raise why that failed. Only then does this need root."""
    from bootstrap.drivers import routes

    routes.use(cluster)
    if not _is_behind(cluster):
        return
    from bootstrap.base import paths
    from bootstrap.phases import Context, state_copy
    from bootstrap.phases.execute import exclusive
    from bootstrap.state import state_folder
    from bootstrap.topology import plan

    state_folder.check(cluster)
    try:
        with exclusive(paths.state_dir(cluster.env)), closing(Context(plan.make(cluster), report.progress)) as context:
            true = state_copy.read(context)
            for message in state_copy.reconcile(context, true) if true else ():
                report.warning(message)
    except BusyError:
        return  # a run uses this folder, so the folder is as new as the environment


def _is_behind(cluster: Cluster) -> bool:
    """Compare the folder with the revision that the admin node publishes. No answer proves nothing."""
    from bootstrap.base import paths
    from bootstrap.health.net import UnansweredError, get
    from bootstrap.state import shared_files
    from bootstrap.topology.model import ADMIN_ROLE

    seen, ca = shared_files.base(cluster.env), paths.state_path(cluster.env) / shared_files.CA
    if not ca.is_file():
        return bool(seen.revision)
    address = str(cluster.with_role(ADMIN_ROLE)[0].address)
    try:
        answer = get(address, cluster.port(ADMIN_ROLE, "artifacts"), "/state-revision", ca=ca, seconds=_SECONDS)
    except UnansweredError as error:
        return bool(seen.revision) and "certificate" in str(error).lower()  # the CA may have been rotated
    if answer.status == 200 and answer.text.strip() not in seen.history:
        return True
    return bool(shared_files.compare(shared_files.sums(shared_files.read(cluster.env)), seen, seen).write)
