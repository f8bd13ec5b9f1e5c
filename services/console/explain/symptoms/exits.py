"""Recognise a program that exits with status 0 again and again. The scheduler records no failure for that."""

from __future__ import annotations

from services.console.explain import restarts
from services.console.explain.problem import Problem
from services.console.explain.symptoms.finding import Finding
from services.console.explain.why import Situation
from services.console.phrases import duration
from services.console.platform import metrics
from services.console.platform.context import Console
from services.console.records import autoscaled

REPEATS = "Its instances end without an error, and are started again."
_STARTS = 'sum(increase(utopia_app_started_total{{app="{app}"}}[{seconds}s]))'
_ENOUGH = 3  # starts for each instance. A drain causes one
_SCRAPE = 30.0  # s until the starts of a deployment are counted


async def find(console: Console, situation: Situation, since: float, logs_command: str) -> list[Finding]:
    """Return the finding, if any. `since`: the end of the last change."""
    app = situation.app
    if restarts.to_explain(app, situation.now):
        return []
    # Only an instance that ended by itself delays the next start.
    delay = (situation.queue or {}).get("delay", {}).get("timeLeftSeconds", 0)
    seconds = int(min(restarts.SECONDS, situation.now - since - _SCRAPE))
    if delay > 0:
        fact = "restart", f"next attempt in {duration(delay)}"
    elif seconds > 0 and not autoscaled.has_setting(app):
        starts = round(await metrics.value(console, _STARTS.format(app=app.id, seconds=seconds)) or 0)
        if starts < _ENOUGH * app.wanted:
            return []
        fact = "starts", f"{starts} in the last {duration(seconds)}"
    else:
        return []
    steps = [
        "let its command stay in the foreground. Work that ends belongs in `release` or `jobs`",
        f"{logs_command}    show what it logs",
    ]
    return [Finding("ends again and again", Problem(REPEATS, facts=[fact], next=steps))]
