"""Phases `offer`, `switch` and `retire`: change the state folder, and let the Salt master serve it."""

from __future__ import annotations

from bootstrap.operations.rotation import key_rotation, table
from bootstrap.operations.rotation.check import RotationPhase
from bootstrap.phases import Context, PhaseResult
from bootstrap.salt import keys as salt_keys
from bootstrap.state import rotation


def run(context: Context, phase: RotationPhase) -> PhaseResult:
    """Enter the stage. The phases of roles that follow bring it to the services."""
    env = context.cluster.env
    if not rotation.read(env).stage:
        alternating = [name for name, row in table.TABLE.items() if row.alternates]
        rotation.begin(env, phase.asked, phase.names, alternating, context.authority)
        context.share_state()  # else the next run could take back the edits of `enter`, and keep its new record
    rotation.enter(env, phase.name, lambda: salt_keys.renew(env, phase.nodes))
    context.forget_salt()  # its password and its CA may have changed
    return key_rotation.serve(context, phase)
