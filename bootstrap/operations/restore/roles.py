"""Load the data folders of the site's roles, while their services are stopped."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from bootstrap.base.errors import BackupError, UsageError, all_or_raise
from bootstrap.phases import Context
from bootstrap.phases.live import members, waiting
from bootstrap.topology.model import Cluster

T = TypeVar("T")
PART = "roles"
_SECONDS = 600
_AGAIN = "then run the same command again"


def chosen(cluster: Cluster, only: Sequence[str] = ()) -> list[str]:
    """Return ROLE/NODE for all saved data, or for what `only` names as ROLE or ROLE/NODE. Raise UsageError."""
    every = [
        (role.name, node.name) for role in cluster.own_roles if role.saved for node in cluster.with_role(role.name)
    ]
    names = {f"{role}/{node}": {role, f"{role}/{node}"} for role, node in every}
    if unknown := [each for each in only if not any(each in known for known in names.values())]:
        step = f"choose from {', '.join(names) or 'no role'}"
        raise UsageError(f"{cluster.env} saves no data of {', '.join(unknown)}; nothing was changed", next_step=step)
    return [name for name, known in names.items() if not only or known & set(only)]


def place_of(key: str) -> str:
    """Return ROLE/NODE for the key of a stream."""
    return "/".join(key.split("/")[:2])


def nodes(places: Sequence[str]) -> tuple[str, ...]:
    """Return the nodes of ROLE/NODE."""
    return tuple(dict.fromkeys(each.partition("/")[2] for each in places))


def while_stopped(context: Context, phase: str, places: Sequence[str], load: Callable[[], T]) -> T:
    """Stop the services of ROLE/NODE, load, and wait until they serve. After a failure, they stay stopped.

    All stop together: a member that kept running would overwrite the restored data of the others.
    """
    by_role: dict[str, list[str]] = {}
    for role, _, node in (each.partition("/") for each in places):
        by_role.setdefault(role, []).append(node)
    all_or_raise(context.hosts.run_all("true", nodes(places)))  # stop nothing while a node is away
    for role, names in by_role.items():
        _systemctl(context, "stop", role, names)
    try:
        result = load()
    except BackupError as error:
        error.next_step = (
            f"{error.next_step or 'correct that'}; {_AGAIN}. Until then, {', '.join(by_role)} stays stopped"
        )
        raise
    for role, names in by_role.items():
        _systemctl(context, "start --no-block", role, names)  # one role may wait for another
    for role, names in by_role.items():
        waiting.until_nothing(
            partial(_not_serving, context, role, names),
            partial(context.progress, phase),
            seconds=_SECONDS,
            what=f"{role} does not serve with its restored data",
            next_step=f"read the journal of {', '.join(context.cluster.roles[role].restart)}, {_AGAIN}",
        )
    return result


def _not_serving(context: Context, role: str, names: Sequence[str]) -> list[str]:
    serving = members.serving(context, role)
    return [f"{role} does not serve on {name}" for name in names if name not in serving]


def _systemctl(context: Context, verb: str, role: str, names: Sequence[str]) -> None:
    command = f"systemctl {verb} {shlex.join(f'{unit}.service' for unit in context.cluster.roles[role].restart)}"
    for node, ran in all_or_raise(context.hosts.run_all(command, names, sudo=True, timeout=_SECONDS)).items():
        if not ran.ok:
            step = f"correct what the lines report (a new machine needs `bootstrap cluster`), {_AGAIN}"
            raise BackupError(f"`{command}` failed", where=f"node {node}", lines=ran.tail(3), next_step=step)
