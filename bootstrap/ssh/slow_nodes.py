"""Find an environment's slow machines over SSH while a run lasts: see `base/pace.py`."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from functools import partial

from bootstrap.base import paths
from bootstrap.base.pace_watch import AT_ONCE, PROGRAM, Watch
from bootstrap.base.process import Progress
from bootstrap.state import slowness
from bootstrap.topology.model import Cluster

# A shared connection would outlive a reboot. A slow sshd greets late, and nothing waits for this login.
_OPTIONS = ("-oBatchMode=yes", "-oControlPath=none", "-oConnectTimeout=120")
_watches: dict[str, Watch] = {}  # by environment


@contextmanager
def watching(cluster: Cluster, say: Progress, absent: Iterable[str] = ()) -> Iterator[Watch]:
    """Follow the slow nodes inside the block. Of many agents, only the first and the late ones are measured."""
    if cluster.env in _watches:
        yield _watches[cluster.env]
        return
    servers_first, absent = sorted(cluster.nodes, key=lambda node: "mesos-agent" in node.roles), set(absent)
    addresses = {node.name: str(node.address) for node in servers_first if node.name not in absent}
    with closing(Watch(addresses, partial(_command, cluster.env), say)) as watch:
        _watches[cluster.env] = watch
        try:
            watch.measure(list(addresses)[:AT_ONCE])
            yield watch
        finally:
            del _watches[cluster.env]
            slowness.remember(cluster.env, watch.measured())


def note_start(env: str) -> None:
    """Measure the machines that a run has just created or started."""
    if watch := _watches.get(env):
        watch.try_again()


def note_late(env: str, nodes: Iterable[str]) -> None:
    """Measure nodes whose answer is late. They may have become slow during the run."""
    if watch := _watches.get(env):
        watch.measure(nodes)


def _command(env: str, node: str) -> list[str]:
    config = paths.state_path(env) / "ssh" / "config"
    if not config.is_file() or f"\nHost {node}\n".encode() not in config.read_bytes():
        return []  # no machine yet: ssh would look the name up
    return ["ssh", "-F", str(config), *_OPTIONS, node, shlex.join(PROGRAM)]
