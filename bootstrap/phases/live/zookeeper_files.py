"""Find out whether ZooKeeper's data would survive a restart. Members with damaged files keep serving from memory."""

from __future__ import annotations

import json
from collections.abc import Collection

from bootstrap.base.errors import OperatorError
from bootstrap.health.stores import damaged, way_back
from bootstrap.phases import Context
from bootstrap.topology import stores
from bootstrap.topology.stores import ZOOKEEPER

_LOOK_SECONDS = 120.0  # a node takes 11 s to confirm that a file is missing, and may be busy
_OLDER = f"test -e {stores.PROGRAM} || exec echo '{{\"damage\": {{}}}}'"  # up to 0.5.0, nodes cannot read their files


def risks(context: Context, serving: Collection[str]) -> list[str]:
    """Return why no member may stop, or nothing if a majority has intact files. An unread member is not intact."""
    harmed, unread = findings(context, serving)
    intact = len(serving) - len(harmed) - len(unread)
    if intact > len(stores.nodes(context.cluster, ZOOKEEPER)) // 2:
        return []
    lines = [f"cannot tell whether the store of {ZOOKEEPER} is intact on {node}: {why}" for node, why in unread.items()]
    if harmed:
        lines.append(
            f"{damaged(ZOOKEEPER)} on {', '.join(harmed)}, and its memory may have the only intact copy: "
            f"first run {way_back(ZOOKEEPER)}"
        )
    return lines


def findings(context: Context, nodes: Collection[str]) -> tuple[list[str], dict[str, str]]:
    """Let the nodes check names and sizes now. Return those with damage, and why others have not reported."""
    command = f"{_OLDER}; {stores.command(context.cluster, ZOOKEEPER, 'look', '--seconds=0')}"
    harmed, unread = [], {}
    for node, ran in sorted(context.hosts.run_all(command, nodes, sudo=True, timeout=_LOOK_SECONDS).items()):
        if isinstance(ran, OperatorError):
            unread[node] = ran.what
        elif not ran.ok:
            unread[node] = f"its check ended with status {ran.status}. Run bootstrap cluster --only base --node {node}"
        elif json.loads(ran.out.splitlines()[-1])["damage"]:  # a login script may print before it
            harmed.append(node)
    return harmed, unread
