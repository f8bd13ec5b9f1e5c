"""Find the roles that get another provider, and say what that changes before any node does.

A package of the phases `salt` and `role`, not a phase.
"""

from __future__ import annotations

from bootstrap.base import paths
from bootstrap.base.errors import OperatorError, RefusedError
from bootstrap.phases import Context
from bootstrap.topology.sites import INGRESS

ROLES = (INGRESS,)  # each has two providers, with units of their names


def begin(context: Context) -> list[str]:
    """Return what the accepted switches change. Raise RefusedError if one is not accepted."""
    found = {role: old for role in ROLES if (old := _leaving(context, role))}
    if not found:
        return []
    from bootstrap.phases.switch import edges  # it loads the router's code

    lines = [f"{role}: {line}" for role, old in found.items() for line in edges.changes(context, old)]
    if not found.keys() <= set(context.accept_switch):
        roles = context.cluster.roles
        switches = " and ".join(f"{role} from {old} to {roles[role].provider}" for role, old in found.items())
        raise RefusedError(
            f"this run would switch {switches}; no node was changed",
            where=f"providers of environment {context.cluster.env}",
            lines=lines,
            next_step=f"read the lines and {paths.doc('providers.md')}; "
            f"to go on: bootstrap cluster --accept-switch {','.join(found)}",
        )
    return lines


def _leaving(context: Context, role: str) -> str:
    """Return the other provider if a node has it in use, else "". Releases up to 0.2.0 left both enabled."""
    row = context.cluster.roles[role]
    (other,) = (each.name for each in row.providers if each.name != row.provider)
    command = (
        f"if systemctl is-active --quiet {other} || {{ systemctl is-enabled --quiet {other} && "
        f"! systemctl is-enabled --quiet {row.provider}; }} 2>/dev/null; then echo {other}; fi"
    )
    nodes = context.present(node.name for node in context.cluster.with_role(role))
    for result in context.hosts.run_all(command, nodes, sudo=True).values():
        if isinstance(result, OperatorError):
            raise result
        if other in result.out.split():
            return other
    return ""
