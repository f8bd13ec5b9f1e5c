"""Phase `machines`: create missing machines, compare the release, and record the ZooKeeper ids."""

from __future__ import annotations

from bootstrap.phases import Context, PhaseResult, upgrade
from bootstrap.topology import config
from bootstrap.topology.plan import Phase


def run(context: Context, phase: Phase) -> PhaseResult:
    """Return when every node has a machine that answers on its SSH port."""
    created = context.driver.create(context.progress_of(phase.name))
    context.machines = created.machines
    context.hosts.write_ssh_config()
    upgrade.compare(context)
    config.remember_ids(context.cluster)
    return PhaseResult(changes=created.changes)
