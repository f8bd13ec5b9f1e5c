"""Stop an old instance where the original Marathon would wait forever.

A roll without extra instances must stop an old one first. Marathon 1.11 does that only if Mesos reports it as healthy
(computeRestartStrategy in TaskReplaceActor.scala), which it never does for HTTP and TCP checks.
"""

from __future__ import annotations

from services.console.platform.marathon import App
from services.console.records.progress import serves
from services.console.rollout import effects
from services.console.rollout.decide import parts
from services.console.rollout.decide.turn import Turn

SECONDS = 5.0  # for Marathon's own move, or two instances might stop at once


def blocker(app: App) -> str:
    """Return the old task that must stop before the roll can go on, or ""."""
    has_extra = app.definition.get("upgradeStrategy", {}).get("maximumOverCapacity") != 0
    if has_extra or not app.deployments or app.stopping or len(app.instances) < app.wanted:
        return ""
    old = [each for each in app.instances if each.version < app.config_version]
    if not old or not all(each.version and (each in old or serves(app, each)) for each in app.instances):
        return ""
    return min(old, key=lambda each: (serves(app, each), each.id)).id


def free(turn: Turn) -> None:
    """Stop the blocker of each process, if it has lasted."""
    if turn.snapshot.is_original and not turn.job.kind.scales:
        for part in turn.parts(*parts.PROCESSES):
            task = blocker(part.app) if part.app else ""
            if turn.waited(f"blocker of {part.id}", task) >= SECONDS and task:
                turn.do(effects.Kill(part.id, task))
