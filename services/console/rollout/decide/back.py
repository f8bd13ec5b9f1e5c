"""Return all parts of a failed or stopped change to their state before it."""

from __future__ import annotations

from services.console.records import canaries, documents, newer_secrets, progress, steps
from services.console.releases import ends
from services.console.rollout.decide import ending, parts, patience, removal, routing, stalled
from services.console.rollout.decide.turn import Turn


def revert(turn: Turn) -> None:
    """Ask the scheduler to undo what was sent."""
    if not turn.journal.replaced and _notes_outage(turn):
        turn.again = True
        return
    for part in turn.parts(*parts.PROCESSES):
        parts.revert(turn, part)
    if turn.job.canary:
        parts.store_canary(turn, stage=canaries.STOPPING)
    turn.go(steps.BACK, progress={})


def _notes_outage(turn: Turn) -> bool:
    """Store that the old instances are gone, and return whether they are. After the rollback, nothing shows this."""
    app = turn.main.app
    if app is None or app.version != turn.journal.version or turn.job.kind.scales:
        return False
    if not (turn.main.had_instances and app.wanted) or any(each.version < app.config_version for each in app.instances):
        return False
    settings = parts.settings(turn, app)
    stops_first = app.wanted == 1 and (bool(settings.data) or not settings.update.extra)
    turn.store(replaced=True, outage=stops_first or not any(progress.serves(app, each) for each in app.instances))
    return True


def follow(turn: Turn) -> None:
    """Wait until everything is as before."""
    is_retired = parts.retire_canary(turn)
    if on_the_way := [part for part in turn.parts(*parts.PROCESSES) if parts.revert(turn, part)]:
        stalled.free(turn)
        patience.wait(turn, on_the_way[0], "the rollback")
    elif turn.job.kind.removes and turn.main.app is None:  # the stop came too late
        removal.watch(turn)
    elif is_retired:
        routing.restore(turn)
        _end(turn)


def _end(turn: Turn) -> None:
    job, journal, app = turn.job, turn.journal, turn.main.app
    failure, outage = journal.failure, turn.now - job.at if journal.outage else 0.0
    if failure is None:
        end = ends.stopped(job, replaced=journal.replaced, outage=outage)
        ending.end(turn, documents.STOPPED, ends.with_shortfall(end, app))
    elif job.kind.restarts and job.secrets and _has_new_instances(turn):
        ending.end(turn, documents.FAILED, ends.half_restarted(job, failure["cause"]))
    else:
        replaced = journal.replaced or bool(failure.get("replaced"))
        end = ends.rolled_back(job, failure["cause"], failure["advice"], replaced=replaced, outage=outage)
        ending.end(turn, documents.ROLLED_BACK, ends.with_shortfall(end, app))


def _has_new_instances(turn: Turn) -> bool:
    return any(at > turn.job.at for at in newer_secrets.launches(part.app for part in turn.parts(*parts.PROCESSES)))
