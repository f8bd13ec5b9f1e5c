"""Encrypt the traffic between the nodes. README.md in this folder explains the steps."""

from __future__ import annotations

from bootstrap.base.errors import RefusedError
from bootstrap.phases import Context, PhaseResult
from bootstrap.phases.wireguard import members
from bootstrap.phases.wireguard.mesh import Mesh
from bootstrap.state import rotation
from bootstrap.topology import wireguard
from bootstrap.topology.plan import Phase


def prepare(context: Context, phase: Phase) -> PhaseResult:
    """Let Salt reach all nodes: repair tunnels, forget machines that are gone, or switch encryption off."""
    wanted = wireguard.is_on(context.cluster)
    if not wanted and not members.read(context.cluster.env):
        return PhaseResult()
    mesh = Mesh(context, phase)
    if wanted:
        mesh.encrypt(mesh.generation)
    else:
        context.progress(phase.name, "switching the encryption between the nodes off")
        mesh.dissolve()
    return mesh.result


def join(context: Context, phase: Phase) -> PhaseResult:
    """Return when the nodes of the phase, which have the packages, exchange only encrypted packets with the others."""
    first = not members.read(context.cluster.env)
    mesh = Mesh(context, phase, frozenset(phase.nodes))
    if first:
        rotation.note(context.cluster.env, rotation.WIREGUARD_KEYS)
    mesh.encrypt(mesh.generation)
    return mesh.result


def rotate(context: Context, phase: Phase) -> PhaseResult:
    """Replace the keys of all nodes, after completing an interrupted change."""
    if not members.read(context.cluster.env):
        raise RefusedError("no node has a key for WireGuard yet", next_step="bootstrap cluster")
    mesh = Mesh(context, phase)
    mesh.encrypt(mesh.generation)
    mesh.encrypt(mesh.generation + 1)
    rotation.note(context.cluster.env, rotation.WIREGUARD_KEYS)
    return mesh.result
