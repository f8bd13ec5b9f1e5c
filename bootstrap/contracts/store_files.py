"""Let a node read the files of a store. A service answers from its memory, and an agent's pull from Docker's cache."""

from __future__ import annotations

import json
import time
import warnings

from testinfra.host import Host

from bootstrap.contracts.failed_units import OwnersWarning
from bootstrap.contracts.settling import PATIENCE
from bootstrap.health.stores import described
from bootstrap.topology import stores
from bootstrap.topology.model import Cluster

_SECONDS = 15  # for the content of large files. Each node reads all of it once a day
_OVERDUE = 2 * 86400


def check(cluster: Cluster, store: str, host: Host) -> None:
    """Fail if the store is damaged."""
    command = stores.command(cluster, store, "look", f"--seconds={_SECONDS}")
    done = host.run(f"[ ! -e {stores.PROGRAM} ] || {command}" if cluster.upgrade_from else command)
    assert not done.rc, f"its files were not read: {''.join(done.stderr.splitlines()[-1:])}"
    if cluster.upgrade_from and not done.stdout:  # the node still has an older release
        return
    findings = json.loads(done.stdout)
    fail_for(described(store, findings))
    if findings["read_at"] < time.time() - _OVERDUE:
        text = f"the store of {store} was read only in part; `bootstrap recovery --store {store} --plan` reads it all"
        warnings.warn(text, OwnersWarning, stacklevel=1)


def fail_for(damage: str) -> None:
    """Fail if there is a text. Then no other check waits, because damage does not settle."""
    if damage:
        PATIENCE.end()
    assert not damage, damage
