"""Stop the services of roles that a node has lost, and delete their secrets. Its other roles are not disturbed."""

from __future__ import annotations

import shlex
from collections.abc import Collection
from dataclasses import replace

from bootstrap.base import paths
from bootstrap.base.errors import MachinesError
from bootstrap.health.mesos import AGENT
from bootstrap.operations.node import wiping
from bootstrap.phases import Context, PhaseResult
from bootstrap.phases.live import services
from bootstrap.preflight import needs
from bootstrap.salt import sleep
from bootstrap.state import placement
from bootstrap.topology.located import located
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, Cluster, Node
from bootstrap.topology.plan import Phase
from bootstrap.topology.stages import with_added
from utopia_lib.base.sizes import byte_size

_SECONDS = 600.0
_KINDS = ("timer", "socket", "path", "service")  # those that start services come first
# A failed run must not bring back the files of before the move, such as a smaller quorum.
_DISABLE = """\
for unit in {units}; do
    if systemctl cat "$unit" >/dev/null 2>&1; then
        systemctl --quiet disable --now "$unit"
        if systemctl --quiet is-failed "$unit"; then systemctl reset-failed "$unit"; fi
    fi
    rm -f "/var/lib/utopia/restart-needed/${{unit%.service}}" "/var/lib/utopia/last-ready/${{unit%.service}}".*
done
"""


def stop(context: Context, name: str, roles: Collection[str]) -> None:
    """Stop the services of `roles` on a node gently. They do not return with a reboot. Raise MachinesError."""
    cluster, node = context.cluster, _node(context.cluster, name)
    lost = _lost(cluster, node, roles)
    folders = [paths.SALT / component / "files" for component in sorted(_components(cluster, node, lost))]
    units = [file.name for kind in _KINDS for folder in folders for file in sorted(folder.glob(f"*[!@].{kind}"))]
    units += cluster.roles[ADMIN_ROLE].units if ADMIN_ROLE in lost else ()
    units += [f"{unit}.service" for role in cluster.own_roles if role.name in lost for unit in role.restart]
    script = services.leaving(cluster, replace(node, roles=lost), for_good=True)
    script += sleep.END if ADMIN_ROLE in lost else ""
    script += _DISABLE.format(units=shlex.join(units))
    script += wiping.stop_tasks("remove these containers with `docker rm -v`") if AGENT in lost else ""
    _run(context, name, script, f"cannot stop {', '.join(roles)}")


def retire(context: Context, phase: Phase, *, only_own: bool = False) -> PhaseResult:
    """Remove the former roles of all nodes that answer. One of ours that no node has now keeps its files."""
    cluster, settings, changes = context.cluster, context.plan.pillar["settings"], {}
    warnings: list[str] = []
    for name, roles in placement.surplus(cluster, only_own=only_own).items():
        if name in context.absent:
            continue
        context.progress(phase.name, f"removing {', '.join(roles)}", node=name)
        stop(context, name, roles)
        node = _node(cluster, name)
        moved = _lost(cluster, node, [role for role in roles if cluster.with_role(role) or cluster.roles[role].folder])
        files = set(wiping.doomed(settings, _components(cluster, node, moved), cluster.own_roles))
        files -= set(wiping.doomed(settings, context.plan.node_pillar[name]["components"], cluster.own_roles))
        files |= set(wiping.OF_ADMIN if ADMIN_ROLE in roles else ())
        _run(context, name, f"rm -rf --one-file-system -- {shlex.join(sorted(files))}", "cannot delete our secrets")
        placement.clear(cluster.env, name, roles)
        changes[name] = len(roles)
        warnings += _left_behind(context, name, moved)
    return PhaseResult(changes=changes, warnings=tuple(warnings))


def _lost(cluster: Cluster, node: Node, roles: Collection[str]) -> tuple[str, ...]:
    """Return `roles`, and those that leave with them. A former admin node may have the second backup service now."""
    kept = node.roles if set(roles).isdisjoint(node.roles) else ()
    return tuple(role for role in with_added(cluster, roles) if role not in kept)


def _left_behind(context: Context, name: str, moved: Collection[str]) -> list[str]:
    """Return a warning for each folder that stays on the former node of its role."""
    settings, roles = context.plan.pillar["settings"], context.cluster.roles
    carried = [
        (component, path) for role in moved for component, listed in roles[role].carry.items() for path in listed
    ]
    folders = [located(settings, *each) for each in carried]
    data = (path for role in moved if roles[role].folder for path in roles[role].requires.data)
    folders += [needs.resolve(context.cluster, path) for path in data]
    if not folders:
        return []
    # Its status is 1 for a folder that was wiped.
    done = context.hosts.run(name, f"du -sxB1 -- {shlex.join(folders)}", sudo=True, stdin="", timeout=_SECONDS)
    sizes = {path: size for size, _, path in (line.partition("\t") for line in done.out.splitlines())}
    return [
        f"{name} still has {byte_size(int(sizes[folder]))} of a former role in {folder}; "
        f"to delete it: bootstrap ssh {name} -- sudo rm -r {shlex.quote(shlex.quote(folder))}"  # for two shells
        for folder in folders
        if folder in sizes
    ]


def _components(cluster: Cluster, node: Node, lost: Collection[str]) -> set[str]:
    """Return the components that a node needs only for the roles `lost`."""

    def of(roles: set[str]) -> set[str]:
        return {component for role in roles for component in cluster.roles[role].beside_roles(roles).components}

    every = {BASE_ROLE, *node.roles, *lost}
    return of(every) - of(every - set(lost))


def _node(cluster: Cluster, name: str) -> Node:
    return next(node for node in cluster.nodes if node.name == name)


def _run(context: Context, name: str, script: str, what: str) -> None:
    done = context.hosts.run(name, f"set -e\n{script}", sudo=True, stdin="", timeout=_SECONDS)
    done.require(MachinesError, what, where=f"node {name}")
