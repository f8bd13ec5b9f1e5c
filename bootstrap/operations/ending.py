"""Make a state folder ready for a new setup, after its environment has ended."""

from __future__ import annotations

from bootstrap.state import handover, lineage, node_records, state_folder, unfinished_restore
from bootstrap.topology import config


def forget(env: str) -> None:
    """Forget what the nodes had. Keys, passwords and the CA stay."""
    config.forget_ids(env)
    node_records.forget(env)
    lineage.forget(env)
    handover.forget(env)
    unfinished_restore.forget(env)
    state_folder.release(env)
